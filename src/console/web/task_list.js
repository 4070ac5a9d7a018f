// SPDX-License-Identifier: Apache-2.0
// The tasks of a queue, or of one of its keys, by state, and why each waits.

import {notLoaded, optional, query, rows} from './api.js';
import {httpBadge, KEY_COLUMN, keyCell, responseCell, targetLine} from './attempts.js';
import {Choice, Pager} from './controls.js';
import {h} from './dom.js';
import {address, cache, here} from './live.js';
import {commandView} from './payload.js';
import {deleteTask, runTask} from './queue_actions.js';
import {count, latency, titleOf} from './text.js';
import {taskCommand} from './welcome.js';
import {statusBadge, waitOf} from './why.js';
import {action, ago, button, empty, link, refused, table} from './widgets.js';

const STATES = {
  '': 'Backlog',
  'SCHEDULED': 'Scheduled',
  'DUE': 'Due',
  'RETRYING': 'Retrying',
  'IN_FLIGHT': 'In flight',
  'COMPLETED': 'Completed',
};

/** The history shows completed tasks better, so only a server without one offers that state. */
const {COMPLETED: _, ...WAITING_STATES} = STATES;
const HISTORY_MS = 60_000;

/** @param {Admin.Task[]} tasks @param {string} now @param {boolean} showsKey @param {import('./dom.js').Child} otherwise */
function backlogTable(tasks, now, showsKey, otherwise) {
  return table(
    'Tasks',
    [
      {title: 'Task', style: 'name'},
      ...(showsKey ? [KEY_COLUMN] : []),
      {title: 'State', style: 'wide'},
      {title: 'Attempts', style: 'n'},
      {title: 'Last response', style: 'wide'},
      {title: 'Actions', style: 'tools'},
    ],
    tasks.map((row) => ({
      key: row.name,
      cells: [
        [link('task', row.name, titleOf(row)), targetLine(row)],
        ...(showsKey ? [keyCell(row)] : []),
        h('div', {}, statusBadge(row.state), h('small', {}, waitOf(row, now))),
        count(row.dispatch_count),
        responseCell(row.attempts.at(-1)),
        [
          action(['cloudtasks.tasks.run', row.name], '', () => runTask(row), {icon: 'play', style: 'quiet', label: `Run ${titleOf(row)}`}),
          action(['cloudtasks.tasks.delete', row.name], '', () => deleteTask(row), {icon: 'trash', style: 'quiet', label: `Delete ${titleOf(row)}`}),
        ],
      ],
    })),
    otherwise,
  );
}

/** @param {Admin.Task[]} tasks @param {string} now @param {import('./dom.js').Child} otherwise */
const completedTable = (tasks, now, otherwise) =>
  table(
    'Completed tasks',
    [
      {title: 'Task', style: 'name'},
      {title: 'Response', style: 'wide'},
      {title: 'Attempts', style: 'n'},
      {title: 'Latency', style: 'n'},
      {title: 'Completed', style: 'n'},
    ],
    tasks.map((row) => ({
      key: `${row.name} ${row.end_time}`,
      cells: [
        [link('task', row.name), targetLine(row)],
        httpBadge(row.http_status, true),
        count(row.dispatch_count),
        latency(row.latency_seconds),
        ago(row.end_time, now),
      ],
    })),
    otherwise,
  );

export class TaskList {
  pager = new Pager();
  state = new Choice('State', STATES, this.pager.restart);
  /** @type {import('./api.js').Optional<Admin.TaskPage> & {state: string, page_token: string}} */
  found = notLoaded();
  hasHistory = false;
  /** @type {ReturnType<typeof cache<import('./api.js').Optional<Admin.TaskHistory>>>} */
  cachedHistory = cache(HISTORY_MS);

  /** @param {string} queue @param {() => boolean} hasRun whether the queue has sent anything lately
   * @param {string} [key] */
  constructor(queue, hasRun, key = '') {
    this.queue = queue;
    this.key = key;
    this.hasRun = hasRun;
  }

  /** The chosen state, as its button names it. */
  get filterText() {
    return this.state.value && this.state.options[this.state.value];
  }

  get historyAddress() {
    return address(this.key ? 'key' : 'queue', {name: this.queue, key: this.key, tab: 'history'});
  }

  async load() {
    const {queue, key} = this;
    this.hasHistory = Boolean((await this.cachedHistory('', () => optional(query('tasks:history', {queue, page_size: 1})))).enabled);
    this.state.options = this.hasHistory ? WAITING_STATES : STATES;
    // A bookmark may still name the completed tasks.
    if (this.hasHistory && here().parameters.state === 'COMPLETED') return location.replace(this.historyAddress);
    const request = {queue, key, state: this.state.value, page_token: this.pager.token};
    const list = await optional(query('tasks:list', request));
    if (request.state !== this.state.value) return; // the next refresh has the new request
    this.pager.loaded(request.page_token, list.next_page_token);
    this.found = {...list, ...request};
  }

  noCompletedTask() {
    const about = "This server keeps no history, so it remembers only the queue's last 100 completed tasks.";
    return this.key
      ? empty('search', 'No completed task matches', about)
      : empty('check', 'No task has completed since the server started', about);
  }

  nothing() {
    const {found} = this;
    if (found.refusal) return refused(found);
    if (found.state === 'COMPLETED') return this.noCompletedTask();
    if (found.next_page_token) return empty('search', 'No task matches so far');
    if (found.page_token) return empty('search', 'No more tasks');
    if (found.state) return empty('search', 'No waiting task matches');
    return this.hasRun()
      ? empty(
          'check',
          'The backlog is empty',
          null,
          this.hasHistory
            ? h('a', {class: 'button', href: this.historyAddress}, 'Show finished tasks')
            : button('Show completed tasks', () => this.state.choose('COMPLETED')),
        )
      : empty(
          'queue',
          'No tasks',
          'Create one on this page, with a client library, or in a terminal:',
          commandView(taskCommand(this.queue)),
        );
  }

  view() {
    const {now, state} = this.found;
    const tasks = rows(this.found.tasks);
    return h(
      'div',
      {class: 'card'},
      h('div', {class: 'head'}, this.state.buttons()),
      state === 'COMPLETED' ? completedTable(tasks, now, this.nothing()) : backlogTable(tasks, now, !this.key, this.nothing()),
      this.pager.view(
        state === 'COMPLETED' && tasks.length > 0 && "This list has only the queue's last 100 completed tasks since the server started.",
        !tasks.length,
      ),
    );
  }
}
