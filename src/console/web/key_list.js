// SPDX-License-Identifier: Apache-2.0
// The keys of a queue: first the failing ones, then those with tasks or settings, and then the others with a recent delivery. Each
// has its health, its backlog, its pace and the reason why it waits.

import {notLoaded, optional, query, rows} from './api.js';
import {Pager, Search} from './controls.js';
import {h} from './dom.js';
import {KeySearch} from './key_search.js';
import {cache} from './live.js';
import {between, count, date, rateLimit, sentence, span} from './text.js';
import {statusBadge, waitOf} from './why.js';
import {ago, clipped, empty, keyLink, refused, table} from './widgets.js';

/** The lists of the API that this one joins. A page token is an index of these, followed by a token of the API. */
const LISTS = [{failing: true}, {idle: true}, {recent: true}];
/** Each key that a search shows costs a call. */
const MATCHES_PAGE_SIZE = 20;
const MATCHES_MS = 10_000;

/** @param {Admin.KeyPage} page without the key that was asked for */
export const unknownKeyHeadline = ({kept_since: since}) => `Nothing is recorded for this key${since ? ` since ${date(since)}` : ''}`;
/** @param {Admin.KeyPage} page */
export function unknownKeyAdvice({history_enabled: hasHistory, unattributed}) {
  if (unattributed) return 'The queue does not count all of its tasks by key, so this key may still have some. Look at its Tasks tab.';
  return hasHistory
    ? 'It has no waiting tasks, dead letters, settings or successful deliveries. Check the spelling of the key.'
    : 'It has no waiting tasks, dead letters or settings. This server keeps no history, so it cannot tell whether earlier tasks were delivered.';
}

/** What matters most about a key, in a few words. @param {Admin.Key} key @param {string} now */
export function keyHeadline(key, now) {
  const {failing_since: failing, blocked_since: blocked} = key.health;
  if (key.status === 'PAUSED') return 'The key is paused';
  if (key.status === 'FAILING' && failing) return `Failing for ${span(between(failing, now))}`;
  if (key.status === 'BLOCKED' && blocked) return `Blocked for ${span(between(blocked, now))} by a failing task`;
  const [wait] = key.waits;
  if (key.status === 'ERRORS' && (!wait || wait.reason === 'SCHEDULED')) return 'The last attempt failed';
  if (wait) return waitOf(key, now);
  return key.in_flight ? 'Waiting for the response' : 'Nothing to send';
}

/** @param {Admin.Key} key */
export const keyRate = ({effective_rate: current, configured_rate: limit}) =>
  current < limit ? `${rateLimit(Number(current.toPrecision(2)))} of ${rateLimit(limit)}` : rateLimit(limit);

/** @param {string} queue @param {Admin.Key} key @param {string} now */
const cellsOf = (queue, key, now) => [
  keyLink(queue, key.key),
  statusBadge(key.status),
  count(key.tasks),
  `${count(key.in_flight)} of ${count(key.concurrency)}`,
  keyRate(key),
  count(key.dead_letters),
  ago(key.health.last_success, now),
  [
    h('span', {title: key.waits.length > 0 && sentence(key.waits[0].text, now)}, keyHeadline(key, now)),
    key.health.failing_since && key.health.last_error && clipped(key.health.last_error.text),
  ],
];

/** Reads one page. The last page of each of the LISTS is joined with the first page of the next.
 * @param {string} queue @param {string} token @returns {Promise<Admin.KeyPage>} */
async function readPage(queue, token) {
  /** @type {Map<string, Admin.Key>} */
  const keys = new Map();
  for (let list = Number(token.slice(0, 1)), rest = token.slice(1); ; list += 1, rest = '') {
    const page = await query('keys:list', {queue, ...LISTS[list], page_token: rest});
    // A later row of the same key keeps the earlier position, and adds the last success from the history.
    for (const key of page.keys.sort((a, b) => a.key.localeCompare(b.key))) keys.set(key.key, key);
    if (page.next_page_token || list === LISTS.length - 1) {
      return {...page, keys: [...keys.values()], next_page_token: page.next_page_token && `${list}${page.next_page_token}`};
    }
  }
}

/** @param {Admin.KeyPage} page */
const namesOf = (page) => rows(page.keys).map(({key}) => key);

export class KeyList {
  pager = new Pager();
  search = new Search('Find a key', 'Find by name', this.pager.restart);
  /** @type {import('./api.js').Optional<Admin.KeyPage>} */
  found = notLoaded();
  /** The keys of each page up to this one, since the lists overlap. @type {string[][]} */
  shown = [];

  /** @type {ReturnType<typeof cache<import('./api.js').Optional<Admin.KeyPage>[]>>} */
  cachedMatches = cache(MATCHES_MS);

  /** @param {string} queue */
  constructor(queue) {
    this.queue = queue;
    this.names = new KeySearch([queue]);
  }

  /** The key that the form of a bulk action starts with. That form takes only an exact key, so it never selects several matches. */
  get chosenKey() {
    const text = this.search.value;
    const matches = text ? this.names.matches(text) : [];
    return matches.length === 1 ? matches[0].key : text;
  }

  /** A page of the keys that contain `text`. @param {string} text @param {number} first */
  async readMatches(text, first) {
    const {queue, names} = this;
    await names.load(text);
    const matches = names.matches(text).map(({key}) => key);
    const end = first + MATCHES_PAGE_SIZE;
    // Without a match, the response for the text itself says how far back the server knows its keys.
    const keys = first < matches.length ? matches.slice(first, end) : [text];
    const pages = await this.cachedMatches(keys.join('\n'), () =>
      Promise.all(keys.map((key) => optional(query('keys:list', {queue, recent: true, key})))),
    );
    return {...pages[0], keys: pages.flatMap((page) => rows(page.keys)), next_page_token: end < matches.length ? String(end) : ''};
  }

  /** A page of all keys, without those of earlier pages. @param {string[]} tokens of the pages up to this one */
  async readUnseen(tokens) {
    const earlier = this.shown.slice(0, tokens.length - 1);
    // After a reload, the keys of the earlier pages are not known yet.
    for (const token of tokens.slice(earlier.length, -1)) earlier.push(namesOf(await optional(readPage(this.queue, token))));
    const page = await optional(readPage(this.queue, tokens[tokens.length - 1]));
    const seen = new Set(earlier.flat());
    this.shown = [...earlier, namesOf(page)];
    return {...page, keys: rows(page.keys).filter(({key}) => !seen.has(key))};
  }

  async load() {
    const {token, tokens} = this.pager;
    const text = this.search.value;
    const page = await (text ? this.readMatches(text, Number(token)) : this.readUnseen(tokens));
    if (text !== this.search.value || token !== this.pager.token) return; // the next refresh has the new request
    this.pager.loaded(token, page.next_page_token);
    this.found = page;
    if (!page.keys.length) this.pager.skip();
  }

  nothing() {
    const {found} = this;
    if (found.refusal) return refused(found);
    const key = this.search.value;
    if (key && this.names.unread.length) return empty('search', 'No key matches so far');
    if (key) return empty('search', unknownKeyHeadline(found), unknownKeyAdvice(found), keyLink(this.queue, key, 'Open its page'));
    if (found.next_page_token) return empty('search', 'Searching…');
    if (this.pager.token) return empty('search', 'There are no more keys');
    return empty('queue', 'No keys yet', "A task's key is its Sluice-Key header or, without one, the host and port of its URL.");
  }

  view() {
    const keys = rows(this.found.keys);
    const isShared = keys.length > 0 && !this.found.flow_control;
    return h(
      'div',
      {class: 'card'},
      h('div', {class: 'head'}, this.search.view()),
      table(
        'Keys',
        [
          {title: 'Key', style: 'name'},
          {title: 'Status'},
          {title: 'Tasks', style: 'n'},
          {title: 'In flight', style: 'n'},
          {title: 'Rate', style: 'n'},
          {title: 'Dead letters', style: 'n'},
          {title: 'Last success', style: 'n'},
          {title: 'Why', style: 'wide'},
        ],
        keys.map((key) => ({key: key.key, cells: cellsOf(this.queue, key, this.found.now)})),
        this.nothing(),
      ),
      this.pager.view(isShared && "This queue does not limit its keys separately, so only the queue's own limits apply.", !keys.length),
      this.search.value && this.names.rest(),
    );
  }
}
