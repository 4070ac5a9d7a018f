// SPDX-License-Identifier: Apache-2.0
// Finds keys by any part of their names, ignoring case. The server has no index for that, so this reads the names in bounded
// portions. It keeps them, so neither typing nor a refresh reads them again.

import {optional, query, rows} from './api.js';
import {Portions} from './controls.js';
import {h} from './dom.js';
import {may} from './permissions.js';
import {counted} from './text.js';
import {button} from './widgets.js';

/** Together, these lists of the API have every key. */
const LISTS = [{idle: true}, {recent: true}];
const PAGE_SIZE = 1000;
/** The search waits for the viewer after this many keys. A call counts as at least CALL_KEYS of them. */
const KEYS_AT_ONCE = 10_000;
const CALL_KEYS = 200;
/** If one portion had all names, they are read again after this time. */
const NAMES_MS = 60_000;
const SUGGESTIONS_MAX = 5;

/** @typedef {{queue: string, key: string}} KeyName */

export class KeySearch {
  portions = new Portions('more-keys');
  /** @type {Map<string, KeyName>} */
  names = new Map();
  /** The requests for the pages that have not been read. @type {{queue: string, page_token?: string}[]} */
  unread = [];
  cost = 0;
  startTime = -Infinity;

  /** @param {string[]} queues */
  constructor(queues) {
    this.queues = queues.filter((queue) => may(['sluice.keys.list', queue]));
  }

  start() {
    this.names = new Map();
    this.unread = this.queues.flatMap((queue) => LISTS.map((list) => ({queue, ...list})));
    this.cost = 0;
    this.startTime = performance.now();
  }

  /** @param {string} text */
  async load(text) {
    if (!/^[ -~]{1,256}$/.test(text)) return; // no key is longer, or has other characters
    if (!this.unread.length && this.cost <= KEYS_AT_ONCE && performance.now() - this.startTime > NAMES_MS) this.start();
    while (this.unread.length && this.cost < this.portions.count * KEYS_AT_ONCE) {
      await this.read(this.unread[0]);
      this.unread.shift();
    }
    // An exact name is found however many keys there are.
    const [queue, ...others] = this.queues;
    if (this.unread.length && !others.length && !this.names.has(`${queue} ${text}`)) await this.read({queue, recent: true, key: text});
  }

  /** @param {{queue: string} & import('./api.js').Json} request */
  async read(request) {
    const page = await optional(query('keys:list', {...request, page_size: PAGE_SIZE}));
    const {queue} = request;
    for (const {key} of rows(page.keys)) this.names.set(`${queue} ${key}`, {queue, key});
    if (request.key) return;
    this.cost += Math.max(rows(page.keys).length, CALL_KEYS);
    if (page.next_page_token) this.unread.push({...request, page_token: page.next_page_token});
  }

  /** The keys that contain `text`, beginning with those that have just this name. @param {string} text */
  matches(text) {
    const wanted = text.toLowerCase();
    /** @param {KeyName} name */
    const rank = ({key}) => (key === text ? 0 : key.length === text.length ? 1 : 2);
    return [...this.names.values()].filter(({key}) => key.toLowerCase().includes(wanted)).sort((a, b) => rank(a) - rank(b));
  }

  /** Says so if some keys have not been searched. */
  rest() {
    return (
      this.unread.length > 0 &&
      h('div', {class: 'foot'}, `Searched only ${counted(this.names.size, 'key')} so far.`, button('Search more keys', this.portions.add))
    );
  }

  /** Offers matching keys for a field that needs an exact key, such as one that also selects tasks for an action.
   * @param {import('./controls.js').Search} field */
  suggestions(field) {
    const keys = field.value ? this.matches(field.value).map(({key}) => key) : [];
    if (!keys.length || keys[0] === field.value) return null;
    const buttons = keys.slice(0, SUGGESTIONS_MAX).map((key) => button(key, () => field.set(key)));
    return h('div', {class: 'body'}, h('div', {class: 'actions'}, 'No key has exactly this name. Did you mean:', buttons));
  }
}
