// SPDX-License-Identifier: Apache-2.0
// Chooses the page for the address, and keeps it up to date while it is visible.

import {call, CallError} from './api.js';
import {deadLetters} from './dead_letters.js';
import {fill, h, notice} from './dom.js';
import {overview} from './overview.js';
import {queue} from './queue.js';
import {subscription} from './subscription.js';
import {topic} from './topic.js';

/**
 * What a page gets: the parameters of its address, the project to show (empty: all), and whether it may offer actions.
 * @typedef {{parameters: URLSearchParams, project: string, hasActions: boolean, refresh: () => Promise<void>,
 *   act: (action: () => Promise<string | void>) => Promise<void>}} Context
 * A page returns its elements, and a function that updates them.
 * @typedef {{title: string, elements: Node[], update: () => Promise<void>}} Page
 */

/** @type {Record<string, (context: Context) => Page>} */
const PAGES = {'': overview, 'queue': queue, 'dead-letters': deadLetters, 'subscription': subscription, 'topic': topic};
/** Former addresses, for bookmarks. @type {Record<string, string>} */
const ALIASES = {'gave-up': 'dead-letters'};
const REFRESH_MS = 2000;
const PROJECT = 'sluice-project';

const main = /** @type {HTMLElement} */ (document.getElementById('main'));
const health = /** @type {HTMLElement} */ (document.getElementById('health'));
const problem = h('p', {class: 'bad', role: 'alert'});

/** @type {{version: string, is_read_only: boolean}} */
let settings;
/** @type {Page | null} */
let page = null;
/** @type {Promise<void> | null} The last update that began. */
let updating = null;
/** @type {Promise<void> | null} The update that waits for its end. */
let next = null;
let timer = 0;

/** @param {unknown} error */
function show(error) {
  const text = error instanceof CallError ? error.message : `Internal error in this page: ${error}`;
  if (problem.textContent !== text) fill(problem, text);
  if (!(error instanceof CallError)) console.error(error);
}

async function update() {
  const current = page;
  if (!current) return;
  try {
    await current.update();
    if (current !== page) return;
    if (problem.firstChild) fill(problem);
    health.textContent = settings.is_read_only ? `${settings.version}, read-only` : settings.version;
  } catch (error) {
    if (current === page) show(error);
  }
  main.dataset.updates = String(Number(main.dataset.updates ?? 0) + 1);
}

/** Requests made while an update runs share the next one. */
function refresh() {
  next ??= (async () => {
    await updating;
    next = null;
    clearTimeout(timer);
    updating = update();
    await updating;
    clearTimeout(timer);
    timer = setTimeout(tick, REFRESH_MS);
  })();
  return next;
}

/** Skips the refresh while a dialog is open. */
function tick() {
  if (document.hidden || document.querySelector('dialog')) timer = setTimeout(tick, REFRESH_MS);
  else refresh();
}

/** Runs a button's action and shows its result. @type {Context['act']} */
async function act(action) {
  try {
    const text = await action();
    if (text) notice(text);
    await refresh();
  } catch (error) {
    show(error);
    notice(error instanceof CallError ? error.message : String(error));
  }
}

function open() {
  const [address, query] = location.hash.replace(/^#\/?/, '').split('?');
  const path = ALIASES[address] ?? address;
  const make = PAGES[path] ?? overview;
  const parameters = new URLSearchParams(query);
  // People whose role is bound to one project name it once; the links of the pages do not.
  const project = parameters.get('project') ?? sessionStorage.getItem(PROJECT) ?? '';
  sessionStorage.setItem(PROJECT, project);
  const context = {parameters, project, hasActions: !settings.is_read_only, refresh, act};
  page = make(context);
  document.title = `${page.title} – Sluice`;
  fill(problem);
  /** @type {HTMLElement} */ (document.getElementById('notice')).replaceChildren();
  fill(main, problem, page.elements);
  for (const each of document.querySelectorAll('nav a')) {
    if (each.getAttribute('href') === `#/${path}`) each.setAttribute('aria-current', 'page');
    else each.removeAttribute('aria-current');
  }
  return refresh();
}

addEventListener('hashchange', () => {
  scrollTo(0, 0);
  main.focus();
  open();
});
document.addEventListener('visibilitychange', () => document.hidden || refresh());
try {
  settings = /** @type {typeof settings} */ (await call('GET', '/ui/settings.json'));
  await open();
} catch (error) {
  fill(main, problem);
  show(error);
}
