// SPDX-License-Identifier: Apache-2.0
// The server's presets for queues, as a choice that fills in the form. The viewer can still change each value before saving.

import {get, optional, rows} from './api.js';
import {fieldsOf} from './settings.js';
import {capitalised} from './text.js';

/** @param {Admin.QueuePresets['presets'][number]} preset */
const queueOf = (preset) => ({
  retryConfig: {maxAttempts: preset.max_attempts, minBackoff: preset.min_backoff, maxBackoff: preset.max_backoff},
  httpTarget: {headerOverrides: Object.entries(preset.header_overrides).map(([key, value]) => ({header: {key, value}}))},
});

/** @param {import('./settings.js').Setting[]} settings of the form @returns {Promise<import('./dialogs.js').Field>} */
export async function presetField(settings) {
  /** @type {Admin.QueuePresets} */
  const found = await optional(get('/admin/v1/presets'));
  const presets = rows(found.presets);
  /** @param {(typeof presets)[number]} preset */
  const valuesOf = (preset) => Object.fromEntries(fieldsOf(settings, queueOf(preset)).flatMap(({name, value}) => (value ? [[name, value]] : [])));
  return {
    name: 'preset',
    label: 'Preset',
    choices: {'': 'None', ...Object.fromEntries(presets.map(({name}) => [name, capitalised(name)]))},
    fills: Object.fromEntries(presets.map((each) => [each.name, valuesOf(each)])),
    hint: ['A preset fills in the fields below.', ...presets.map(({name, description}) => `${capitalised(name)}: ${description}.`)].join(' '),
  };
}
