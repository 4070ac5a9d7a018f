// SPDX-License-Identifier: Apache-2.0
// One list of settings for each kind of resource gives its forms, its requests and its tab "Settings".

import {get, optional} from './api.js';
import {h, lines} from './dom.js';
import {jsonView} from './payload.js';
import {secretsButton, shownResource} from './secrets.js';
import {durationText, fitsLine, fromBase64, inField, pairsText, parseDuration, parsePairs, Problem, toBase64} from './text.js';
import {card, facts, refused} from './widgets.js';

/**
 * @typedef {import('./api.js').Json} Json
 * @typedef {import('./dialogs.js').Values} Values
 * Converts between a value of the API and the text of a field.
 * With `edit`, the field is one part of the value, and other fields may have the other parts. `hidden` tells the user about
 * any part of a value that `show` leaves out.
 * @typedef {{show: (value: any) => string, parse: (text: string) => any, edit?: (value: any, text: string) => any,
 *   hidden?: (value: any) => string, type?: string, rows?: number}} Kind
 * `path`, or else `name`, is the path in the resource. `placeholder` says what applies without a value. If that depends on other
 * fields, `unset` takes its place on the tab.
 * @typedef {import('./dialogs.js').Field & {kind: Kind, path?: string, isFixed?: boolean, unset?: string}} Setting
 */

/** @type {Kind} */
export const TEXT = {show: String, parse: String};
/** @type {Kind} */
export const FLAG = {show: (value) => (value ? 'on' : ''), parse: Boolean, type: 'checkbox'};
/** @param {Record<string, string> | undefined} pairs */
const unfitPairs = (pairs) => Object.entries(pairs ?? {}).filter((pair) => !fitsLine(pair));
/** @type {Kind} */
export const PAIRS = {
  show: (pairs) => pairsText(Object.fromEntries(Object.entries(pairs).filter(fitsLine))),
  parse: parsePairs,
  edit: (pairs, text) => ({...Object.fromEntries(unfitPairs(pairs)), ...parsePairs(text, Object.keys(pairs ?? {}))}),
  hidden(pairs) {
    const names = unfitPairs(pairs).map(([name]) => `"${name}"`);
    return names.length ? `Kept, but not shown because of spaces or control characters: ${names.join(', ')}.` : '';
  },
  rows: 2,
};
/** @type {Kind} */
export const BYTES = {
  show: (value) => fromBase64(value) ?? '',
  parse: toBase64,
  hidden: (value) => (fromBase64(value) === null ? 'Kept, but not shown because it is binary. Text that you enter here replaces it.' : ''),
  rows: 3,
};
/** @type {Kind} */
export const DURATION = {show: (value) => durationText(parseFloat(value)), parse: (text) => `${parseDuration(text).toFixed(6)}s`};
/** @type {Kind} */
export const NUMBER = {
  show: String,
  parse(text) {
    if (!/^-?\d*\.?\d+(e-?\d+)?$/.test(text) || !Number.isFinite(Number(text))) throw new Problem(`"${text}" is not a number.`);
    return Number(text);
  },
};
/** @param {number} n @param {string} problem if it is not whole */
function int32(n, problem) {
  if (!Number.isInteger(n)) throw new Problem(problem);
  if (Math.abs(n) >= 2 ** 31) throw new Problem('This is too large.');
  return n;
}
/** @type {Kind} */
export const WHOLE = {show: String, parse: (text) => int32(NUMBER.parse(text), `"${text}" is not a whole number.`)};
/** @type {Kind} */
export const SECONDS = {show: durationText, parse: (text) => int32(parseDuration(text), `"${text}" is not a whole number of seconds.`)};
/** For a setting whose API would take 0 for its default. @param {Kind} kind @returns {Kind} */
export const notZero = (kind) => ({
  ...kind,
  parse(text) {
    const value = kind.parse(text);
    if (parseFloat(value) === 0) throw new Problem('0 is not allowed. Leave the field empty for the default.');
    return value;
  },
});

/** @param {Setting} setting @param {Json} resource @param {'show' | 'hidden'} [part] */
function textOf(setting, resource, part = 'show') {
  const value = (setting.path ?? setting.name).split('.').reduce((parent, key) => parent?.[key], resource);
  return value === undefined ? '' : (setting.kind[part]?.(value) ?? '');
}

/** The fields of a form that creates a resource, or edits `resource`. @param {Setting[]} settings @param {Json} [resource] */
export const fieldsOf = (settings, resource) =>
  settings
    .filter((each) => !(resource && each.isFixed))
    .map((each) => {
      const value = textOf(each, resource ?? {});
      return {
        isHalf: !each.kind.rows,
        type: each.kind.type,
        rows: each.kind.rows ?? (/[\r\n]/.test(value) ? 2 : undefined),
        ...each,
        value,
        hint: [each.hint, textOf(each, resource ?? {}, 'hidden')].filter(Boolean).join(' '),
      };
    });

/** Applies the fields that the user has changed, so that other settings stay exactly as they are.
 * @param {Setting[]} settings @param {Values} values @param {Json} [before] what the form has shown
 * @param {Json} [current] the resource, if it may have changed since */
export function applyChanges(settings, values, before = {}, current = before) {
  const resource = structuredClone(current);
  const changed = settings.filter((each) => each.name in values && values[each.name] !== textOf(each, before));
  for (const {name, path: fullPath = name, kind} of changed) {
    const path = fullPath.split('.');
    const last = /** @type {string} */ (path.pop());
    const parent = path.reduce((outer, key) => (outer[key] ??= {}), resource);
    inField(name, () => {
      if (kind.edit) parent[last] = kind.edit(parent[last], values[name]);
      else if (values[name]) parent[last] = kind.parse(values[name]);
      else delete parent[last];
    });
  }
  return {resource, paths: [...new Set(changed.map((each) => each.path ?? each.name))]};
}

/** @param {Setting[]} settings @param {Json} original */
function settingsView(settings, original) {
  const resource = shownResource(original);
  /** @type {{title: string, list: [string, import('./dom.js').Child][]}[]} */
  const groups = [];
  for (const each of settings) {
    if (each.group || !groups.length) groups.push({title: each.group ?? 'General', list: []});
    const text = [textOf(each, resource), textOf(each, resource, 'hidden')].filter(Boolean).join('\n');
    groups[groups.length - 1].list.push([
      each.label,
      each.kind.type === 'checkbox' ? (text ? 'Yes' : 'No') : (each.choices?.[text] ?? (text ? lines(text) : (each.unset ?? each.placeholder ?? 'None'))),
    ]);
  }
  return h(
    'div',
    {class: 'columns'},
    h(
      'div',
      {class: 'stack'},
      groups.map(({title, list}) => card(title, null, facts(list))),
    ),
    card('As the API returns it', secretsButton(original, resource), h('div', {class: 'body'}, jsonView(resource))),
  );
}

/** @param {Setting[]} settings @param {() => string} path of the resource @returns {import('./live.js').Part} */
export function settingsTab(settings, path) {
  /** @type {Json} */
  let resource;
  return {
    async load() {
      resource = await optional(get(path()));
    },
    view: () => (resource.refusal ? refused(resource) : settingsView(settings, resource)),
  };
}

/** A slash would make a call's path name something else. @param {string} text */
function checkSegment(text) {
  if (text.includes('/')) throw new Problem('This cannot contain a slash.');
}
/** At the end of a path, so would a colon. @param {string} id */
export function checkId(id) {
  checkSegment(id);
  if (id.includes(':')) throw new Problem('This cannot contain a colon.');
}
/** An id, or the full name of a resource in a project. @param {string} text */
export const checkName = (text) => checkId(text.replace(/^projects\/[^/]+\/(topics|snapshots)\//, ''));

/** The field for the id of a new resource. @param {string} example @returns {import('./dialogs.js').Field} */
export const idField = (example) => ({name: 'id', apiName: 'name', label: 'Name', required: true, placeholder: example, check: checkId});
/** @param {string} value @returns {import('./dialogs.js').Field} */
export const projectField = (value) => ({name: 'project', label: 'Project', required: true, value, isHalf: true, check: checkSegment});
/** @type {import('./dialogs.js').Field} */
export const LOCATION_FIELD = {name: 'location', label: 'Location', value: 'local', required: true, isHalf: true, check: checkSegment};
