// SPDX-License-Identifier: Apache-2.0
// The keys of a queue, failing ones first, each with its health, its backlog, its pace and the reason why it waits.

import {notLoaded, optional, query, rows} from './api.js';
import {Pager, Search} from './controls.js';
import {h} from './dom.js';
import {between, count, rateLimit, sentence, span} from './text.js';
import {statusBadge, waitOf} from './why.js';
import {clipped, empty, keyLink, refused, table} from './widgets.js';

/** A page token of this list is one of these marks, followed by a token of the API. */
const AMONG_FAILING = 'f';
const AMONG_OTHERS = 'o';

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
  current < limit ? `${rateLimit(current)} of ${rateLimit(limit)}` : rateLimit(limit);

/** @param {string} queue @param {Admin.Key} key @param {string} now */
const cellsOf = (queue, key, now) => [
  keyLink(queue, key.key),
  statusBadge(key.status),
  count(key.tasks),
  `${count(key.in_flight)} of ${count(key.concurrency)}`,
  keyRate(key),
  count(key.dead_letters),
  [
    h('span', {title: key.waits.length > 0 && sentence(key.waits[0].text, now)}, keyHeadline(key, now)),
    key.health.failing_since && key.health.last_error && clipped(key.health.last_error.text),
  ],
];

/** The API lists the failing keys or all keys, each by name. The last page of the former is joined with the first of the latter.
 * @param {string} queue @param {string} token @returns {Promise<Admin.KeyPage>} */
async function failingFirst(queue, token) {
  const isPastFailing = token.startsWith(AMONG_OTHERS);
  /** @type {Admin.Key[]} */
  let failing = [];
  if (!isPastFailing) {
    const page = await query('keys:list', {queue, failing: true, page_token: token.slice(1)});
    if (page.next_page_token) return {...page, next_page_token: AMONG_FAILING + page.next_page_token};
    failing = page.keys;
  }
  const page = await query('keys:list', {queue, idle: true, page_token: isPastFailing ? token.slice(1) : ''});
  const others = page.keys.filter(({key, health}) => !health.failing && !failing.some((each) => each.key === key));
  return {...page, keys: [...failing, ...others], next_page_token: page.next_page_token && AMONG_OTHERS + page.next_page_token};
}

export class KeyList {
  pager = new Pager();
  search = new Search('Find a key', 'Find by exact key', this.pager.restart);
  /** @type {import('./api.js').Optional<Admin.KeyPage>} */
  found = notLoaded();

  /** @param {string} queue */
  constructor(queue) {
    this.queue = queue;
  }

  async load() {
    const {queue} = this;
    const {token} = this.pager;
    const key = this.search.value;
    const page = await optional(key ? query('keys:list', {queue, idle: true, key}) : failingFirst(queue, token));
    if (key !== this.search.value) return; // the next refresh has the new request
    this.pager.loaded(token, page.next_page_token);
    this.found = page;
  }

  nothing() {
    if (this.found.refusal) return refused(this.found);
    const key = this.search.value;
    if (key) return empty('search', 'This key has no tasks, dead letters or settings', keyLink(this.queue, key, 'Open its page'));
    if (this.pager.token || this.pager.next) return empty('search', 'No other key is on this page');
    return empty('queue', 'No key has tasks or settings', "A task's key is its Sluice-Key header, or else the host and port of its URL.");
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
          {title: 'Why', style: 'wide'},
        ],
        keys.map((key) => ({key: key.key, cells: cellsOf(this.queue, key, this.found.now)})),
        this.nothing(),
      ),
      this.pager.view(isShared && "This queue does not limit its keys separately, so only the queue's own limits apply.", !keys.length),
    );
  }
}
