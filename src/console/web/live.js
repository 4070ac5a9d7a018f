// SPDX-License-Identifier: Apache-2.0
// Connects the parts of a page to the application: redraws, refreshes, actions and their notices, and the address.

import {h, part, render} from './dom.js';
import {icon} from './icons.js';
import {Problem, Unreachable} from './text.js';

/**
 * A part of a page. `load` reads from the server, every few seconds; `view` describes what was read.
 * @typedef {{load: () => Promise<void>, view: () => import('./dom.js').Child}} Part
 * A page is not viewed before its first load has succeeded. `section` is its entry in the navigation.
 * @typedef {Part & {title: string, section: string, refreshMs?: number}} Page
 */

const NOTICE_MS = 8000;
const NOTICES_MAX = 3;

/** app.js sets the functions. `draw` shows a change that needs nothing from the server, and `reopen` starts the page afresh.
 * `hasFailed` means that the last refresh did not get through. */
export const live = {draw: () => {}, refresh: async () => {}, reopen: () => {}, logIn: () => {}, isPaused: false, hasFailed: false};

let actionCount = 0;
/** @type {{key: number, text: string, tone: 'good' | 'warn' | 'bad', isOfOutage: boolean}[]} */
let notices = [];
let noticeCount = 0;

/** The message of an error for the user. @param {unknown} error */
export function messageOf(error) {
  if (error instanceof Problem) return error.message;
  console.error(error);
  return `Internal error in the console: ${error}. Reload the page, and please report the error if it happens again.`;
}

/** @param {typeof notices} list */
function showNotices(list) {
  notices = list;
  render(
    part('notices'),
    notices.map(({key, text, tone}) =>
      h(
        'p',
        {key, class: tone},
        icon(tone === 'good' ? 'check' : 'alert'),
        h('span', {}, text),
        h('button', {'aria-label': 'Dismiss', onclick: () => dismiss(key)}, icon('close')),
      ),
    ),
  );
}

/** @param {number} key */
const dismiss = (key) => showNotices(notices.filter((each) => each.key !== key));

/** @param {string} text @param {(typeof notices)[number]['tone']} tone @param {boolean} [isOfOutage] */
function addNotice(text, tone, isOfOutage = false) {
  const key = ++noticeCount;
  showNotices([...notices.filter((each) => each.text !== text), {key, text, tone, isOfOutage}].slice(-NOTICES_MAX));
  if (tone === 'good') setTimeout(() => dismiss(key), NOTICE_MS);
}

/** Shows a sentence for some seconds; an error until it is dismissed. @param {string} text @param {boolean} [isError] */
export const notice = (text, isError = false) => addNotice(text, isError ? 'bad' : 'good');
/** Shows a reservation about a success until it is dismissed. @param {string} text */
export const warn = (text) => addNotice(text, 'warn');

/** The result of an action. Only a complete success gets the green notice; anything else stays as a warning.
 * @param {string} text @param {boolean} isComplete */
export function outcome(text, isComplete) {
  if (isComplete) return text;
  warn(text);
  return '';
}

/** Ends an action that has changed nothing, and whose user has turned to something else. */
export class Abandoned extends Error {}

/** @param {unknown} error */
export const needsLogIn = (error) => error instanceof Problem && error.status === 401;

/** Shows why an action has failed. @param {unknown} error */
export function showFailure(error) {
  if (needsLogIn(error)) live.logIn();
  else if (!(error instanceof Abandoned)) addNotice(messageOf(error), 'bad', error instanceof Unreachable);
}

/** Replaces the notices that say that the server cannot be reached. Their actions have still failed, as far as the page knows. */
export function noteServerIsBack() {
  if (!notices.some((each) => each.isOfOutage)) return;
  showNotices(notices.filter((each) => !each.isOfOutage));
  warn('The server is back. Your last action got no response, so check whether it took effect.');
}

export const clearNotices = () => showNotices([]);

/** Runs a button's action and shows its result. @param {() => Promise<string | void>} action */
export async function act(action) {
  const {hash} = location;
  try {
    const text = await action();
    if (text) notice(text);
  } catch (error) {
    showFailure(error);
  }
  actionCount += 1;
  if (location.hash === hash) await live.refresh(); // otherwise the next page is about to open
}

/** Keeps a response that is costly or changes slowly: for `ageMs`, while its key is the same, and until the next action.
 * @template T @param {number} ageMs @returns {(key: string, read: () => Promise<T>) => Promise<T>} */
export function cache(ageMs) {
  /** @type {{key: string, actionCount: number, time: number, value: T} | undefined} */
  let kept;
  return async (key, read) => {
    if (kept?.key !== key || kept.actionCount !== actionCount || performance.now() - kept.time >= ageMs) {
      kept = {key, actionCount, time: performance.now(), value: await read()};
    }
    return kept.value;
  };
}

/** The address of a page. @param {string} page @param {Record<string, string>} [parameters] */
export function address(page, parameters = {}) {
  const search = String(new URLSearchParams(Object.entries(parameters).filter(([, value]) => value)));
  return `#/${page}${search && '?'}${search}`;
}

/** @param {string} page @param {Record<string, string>} [parameters] */
export function go(page, parameters) {
  location.hash = address(page, parameters);
}

/** The parts of the current address. */
export function here() {
  const [, page, search] = /** @type {string[]} */ (location.hash.match(/^#?\/?([^?]*)\??(.*)$/));
  return {page, parameters: Object.fromEntries(new URLSearchParams(search))};
}

/** @param {string} name */
export const parameter = (name) => here().parameters[name] ?? '';

/** Records a choice in the address, so that links and the Back button keep it. @param {Record<string, string>} changes */
export function remember(changes) {
  const {page, parameters} = here();
  history.replaceState(history.state, '', address(page, {...parameters, ...changes}));
}
