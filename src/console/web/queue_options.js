// SPDX-License-Identifier: Apache-2.0
// Sluice's options of a queue as settings. They are stored in its header overrides, mostly as words of a value, and a change
// keeps all other words and overrides. src/config/header_options.cc has the same rules.

import {Problem} from './text.js';

/**
 * @typedef {{header?: {key?: string, value?: string}}} Override
 * @typedef {Pick<import('./settings.js').Setting, 'name' | 'path' | 'kind'>} Option
 */

const FLOW_CONTROL = 'Sluice-Flow-Control';
const QUEUE = 'Sluice-Queue';

/** Some words of a header. Of several overrides with its name, the last one applies.
 * @param {string} name @param {string} key of the header
 * @param {{owns: (word: string) => boolean, show: (words: string) => string, write: (text: string) => string, type?: string}} form
 * @returns {Option} */
function option(name, key, {owns, show, write, type}) {
  /** @param {Override} each */
  const isHeader = (each) => each.header?.key?.toLowerCase() === key.toLowerCase();
  /** @param {Override[]} all */
  const wordsIn = (all) => all.findLast(isHeader)?.header?.value?.match(/\S+/g) ?? [];
  /** @param {Override[] | undefined} stored @param {string} text */
  const edit = (stored, text) => {
    const all = stored ?? [];
    const before = wordsIn(all);
    const words = before.filter((word) => !owns(word));
    if (text) words.splice(before.some(owns) ? before.findIndex(owns) : words.length, 0, write(text));
    if (!words.length) return all.filter((each) => !isHeader(each));
    const changed = {header: {key: all.findLast(isHeader)?.header?.key ?? key, value: words.join(' ')}};
    return all.some(isHeader) ? all.with(all.findLastIndex(isHeader), changed) : [...all, changed];
  };
  return {
    name,
    path: 'httpTarget.headerOverrides',
    kind: {type, parse: String, edit, show: (all) => show(wordsIn(all).filter(owns).join(' '))},
  };
}

/** A word `name=value`. @param {string} key @param {string} name @param {string} [usual] the value that equals none */
const valued = (key, name, usual) =>
  option(name, key, {
    owns: (word) => word.split('=')[0] === name,
    show: (word) => (word === `${name}=${usual}` ? '' : word.slice(name.length + 1)),
    write(text) {
      const value = name === 'no-retry' ? text.replace(/[\s,]+/g, ',') : text;
      // What follows a space would be another option.
      if (/\s/.test(value)) throw new Problem('The value cannot contain spaces.');
      return `${name}=${value}`;
    },
  });

/** A word without a value. @param {string} key @param {string} name */
const switched = (key, name) =>
  option(name, key, {owns: (word) => word === name, show: (word) => word && 'on', write: () => name, type: 'checkbox'});

const EVENTS = {
  ...valued(QUEUE, 'events'),
  label: 'Topic for events',
  placeholder: 'None',
  hint: 'This topic gets a message when a key starts failing or a task becomes a dead letter.',
};
const RESULTS = {
  ...valued(QUEUE, 'results'),
  label: 'Topic for results',
  placeholder: 'None',
  hint: 'This topic gets the response of each task that succeeds. The queue waits while the topic has no subscription.',
};
/** An id, a full name, or nothing. @param {import('./api.js').Json} queue @param {'events' | 'results'} kind */
export const topicOf = (queue, kind) => (kind === 'events' ? EVENTS : RESULTS).kind.show(queue.httpTarget?.headerOverrides ?? []);

/** @type {import('./settings.js').Setting[]} */
export const QUEUE_OPTIONS = [
  {
    ...option('flow-control', FLOW_CONTROL, {owns: (word) => word === 'on' || word === 'off', show: String, write: String}),
    label: 'Flow control',
    group: 'Keys',
    choices: {'': 'Automatic', 'on': 'On', 'off': 'Off'},
    hint: 'If you choose Off, leave the other options for keys empty.',
  },
  {
    ...valued(FLOW_CONTROL, 'throttle', 'key'),
    label: 'An overloaded receiver slows down',
    choices: {'': 'Only its key', 'queue': 'The whole queue'},
  },
  {...valued(FLOW_CONTROL, 'rate'), label: 'Rate of each key', placeholder: "The queue's", hint: 'Such as 5/s, 100/m or 20/h.'},
  {...valued(FLOW_CONTROL, 'burst'), label: 'Burst of each key', placeholder: 'Automatic', hint: 'How many attempts can start at once after a key has been idle.'},
  {...valued(FLOW_CONTROL, 'concurrency'), label: 'Concurrency of each key', placeholder: "The queue's"},
  {...switched(FLOW_CONTROL, 'ordered'), label: 'Ordered', hint: 'Each key sends one task at a time, oldest first. You can turn this on only while the queue is empty.'},
  {
    ...valued(QUEUE, 'deadline'),
    label: 'Dispatch deadline',
    group: 'Requests',
    placeholder: '10m',
    hint: 'How long to wait for a response, from 15s to 30m. It applies to new tasks that set no deadline.',
  },
  {...valued(QUEUE, 'no-retry'), label: 'Statuses without a retry', placeholder: 'None', hint: 'Such as 410,422. A task that gets one of these becomes a dead letter at once.'},
  {...switched(QUEUE, 'jitter'), label: 'Jitter', hint: 'Shortens each backoff by up to 20%, to spread retries.'},
  {...valued(QUEUE, 'user-agent'), label: 'User agent', placeholder: 'Google-Cloud-Tasks'},
  {
    ...option('sign', 'Sluice-Sign', {owns: () => true, show: String, write: String}),
    apiName: 'Sluice-Sign',
    label: 'Signing secret',
    placeholder: "Each task's own",
    hint: 'Enter NAME or NAME/LABEL to sign all tasks of the queue with that secret.',
  },
  {
    ...valued(QUEUE, 'history', 'basic'),
    label: 'History',
    group: 'History and events',
    choices: {'': 'Basic', 'full': 'Full, with requests'},
    hint: 'Choose Full to replay finished tasks and to search their bodies.',
  },
  EVENTS,
  RESULTS,
];
