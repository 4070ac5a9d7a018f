// SPDX-License-Identifier: Apache-2.0
// The keys of a queue, each with its backlog, its pace and the reason why it waits.

import {notLoaded, optional, query, rows} from './api.js';
import {Pager, Search} from './controls.js';
import {h} from './dom.js';
import {count, rate, sentence} from './text.js';
import {waitOf} from './why.js';
import {empty, refused, table} from './widgets.js';

/** @param {Admin.Key} key @param {string} now */
const cellsOf = (key, now) => [
  h('code', {}, key.key),
  count(key.tasks),
  `${count(key.in_flight)} of ${count(key.concurrency)}`,
  key.effective_rate < key.configured_rate ? `${rate(key.effective_rate)} of ${rate(key.configured_rate)}` : rate(key.configured_rate),
  key.waits.length ? h('span', {title: sentence(key.waits[0].text, now)}, waitOf(key, now)) : 'No task is waiting',
];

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
    const request = {queue: this.queue, key: this.search.value, page_token: this.pager.token};
    const page = await optional(query('keys:list', request));
    if (request.key !== this.search.value) return; // the next refresh has the new request
    this.pager.loaded(request.page_token, page.next_page_token);
    this.found = page;
  }

  nothing() {
    if (this.found.refusal) return refused(this.found);
    if (this.search.value) return empty('search', 'No task has this key');
    return empty('queue', 'No key has tasks', "A task's key is its Sluice-Key header, or else the host and port of its URL.");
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
          {title: 'Tasks', style: 'n'},
          {title: 'In flight', style: 'n'},
          {title: 'Rate', style: 'n'},
          {title: 'Why', style: 'wide'},
        ],
        keys.map((key) => ({key: key.key, cells: cellsOf(key, this.found.now)})),
        this.nothing(),
      ),
      this.pager.view(isShared && "Flow control is not in use, so only the queue's limits apply.", !keys.length),
    );
  }
}
