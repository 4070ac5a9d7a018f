// SPDX-License-Identifier: Apache-2.0
// The finished tasks of a queue by key, outcome and time, newest first.

import {notLoaded, optional, query, rows} from './api.js';
import {httpBadge, taskLink} from './attempts.js';
import {bulkButton, OUTCOMES, rangeFields, rangeOf} from './bulk.js';
import {Choice, Pager, Search, TimeRange} from './controls.js';
import {ask} from './dialogs.js';
import {h} from './dom.js';
import {KeySearch} from './key_search.js';
import {count, counted, date, latency, parentOf} from './text.js';
import {statusBadge} from './why.js';
import {ago, button, clipped, empty, keyLink, refused, table} from './widgets.js';

/** @param {boolean} showsKey */
const columnsOf = (showsKey) => [
  {title: 'Task', style: 'name'},
  {title: 'Outcome'},
  {title: showsKey ? 'Key' : 'Destination', style: 'wide'},
  {title: 'Response'},
  {title: 'Attempts', style: 'n'},
  {title: 'Latency', style: 'n'},
  {title: 'Ended', style: 'n'},
];

/** @param {Admin.Task} task @param {string} now @param {boolean} showsKey or else its destination */
const cellsOf = (task, now, showsKey) => [
  task.purged_tasks ? counted(task.purged_tasks, 'task') : taskLink(task),
  task.redriven ? h('div', {}, statusBadge(task.state), h('small', {}, 'Redriven')) : statusBadge(task.state),
  !task.key ? '–' : showsKey ? keyLink(parentOf(task.name), task.key) : clipped(task.destination ?? ''),
  task.latency_seconds === undefined ? '–' : httpBadge(task.http_status, task.state === 'COMPLETED'),
  task.purged_tasks ? '–' : count(task.dispatch_count),
  task.latency_seconds === undefined ? '–' : latency(task.latency_seconds),
  ago(task.end_time, now),
];

export class HistoryList {
  pager = new Pager();
  search = new Search('Filter by key', 'Filter by exact key', this.pager.restart);
  outcome = new Choice('Outcome', {'': 'All outcomes', ...OUTCOMES, 'PURGED': 'Purged'}, this.pager.restart);
  range = new TimeRange(this.pager.restart);
  /** @type {import('./api.js').Optional<Admin.TaskHistory>} */
  found = notLoaded();

  /** @param {string} queue @param {string} [key] restricts the list and its replays */
  constructor(queue, key = '') {
    this.queue = queue;
    this.key = key;
    this.keys = new KeySearch([queue]);
  }

  get filter() {
    return {key: this.key || this.search.value, outcome: this.outcome.value, ...this.range.value};
  }

  async load() {
    const {filter} = this;
    const {token} = this.pager;
    const page = await optional(query('tasks:history', {queue: this.queue, ...filter, page_token: token}));
    if (!rows(page.tasks).length && !page.next_page_token) await this.keys.load(this.search.value);
    if (JSON.stringify(filter) !== JSON.stringify(this.filter)) return; // the next refresh has the new filter
    this.pager.loaded(token, page.next_page_token);
    if (!rows(page.tasks).length) this.pager.skip();
    this.found = page;
  }

  askForRange = async () => {
    let range = this.range.value;
    const result = await ask({
      title: 'Filter by time',
      action: 'Apply',
      onlyReads: true,
      fields: rangeFields('Ended', range),
      submit: async (values) => {
        range = await rangeOf(this.queue, values);
        return '';
      },
    });
    if (result !== undefined) this.range.choose(range);
  };

  nothing() {
    const {found} = this;
    if (found.refusal) return refused(found);
    if (!found.enabled) return empty('info', 'This server keeps no history', 'The history is turned off. The Tasks tab lists the last 100 completed tasks.');
    if (found.next_page_token) return empty('search', 'Searching…');
    const isFiltered = Object.values({...this.filter, key: this.search.value}).some(Boolean);
    return isFiltered ? empty('search', 'No finished task matches') : empty('clock', 'No finished tasks');
  }

  view() {
    const {now, kept_since: since} = this.found;
    const {from, before} = this.range.value;
    const list = rows(this.found.tasks).map((task) => ({key: task.history_id, cells: cellsOf(task, now, !this.key)}));
    const range = [from && `from ${date(from)}`, before && `before ${date(before)}`].filter(Boolean).join(' and ');
    return h(
      'div',
      {class: 'card'},
      h(
        'div',
        {class: 'head'},
        this.key ? h('h2', {}, 'Finished tasks') : this.search.view(),
        h(
          'div',
          {class: 'actions'},
          this.outcome.list(),
          button(range ? 'Change time range' : 'Any time', this.askForRange, {icon: 'clock'}),
          bulkButton('replay', this.queue, this.filter, this.key),
        ),
      ),
      !list.length && this.keys.suggestions(this.search),
      table('Finished tasks', columnsOf(!this.key), list, this.nothing()),
      this.pager.view(since && [range && `Showing tasks that ended ${range}. `, `The history begins at ${date(since)}.`]),
    );
  }
}
