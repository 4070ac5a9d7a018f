// SPDX-License-Identifier: Apache-2.0
// Queue: its tasks, why each waits, and what can be done about it.

import {call, CallError, explain, pathOf, post, task} from './api.js';
import {choice, OpenRows, Pager} from './controls.js';
import {ask, confirm} from './dialogs.js';
import {facts, fill, h, link, Table} from './dom.js';
import {attemptList, reasons, requestFields, requestOf} from './requests.js';
import {between, count, idOf, parseDuration, rate, relative, sentence, shortName, span, waitOf} from './text.js';

/** @typedef {import('./api.js').Json} Json */

/** @param {string} name @param {boolean} isRunning */
export async function setState(name, isRunning) {
  await task(name, isRunning ? ':resume' : ':pause');
  return `${idOf(name)} ${isRunning ? 'is running' : 'is paused'}.`;
}

/** The status of the last attempt. @param {Json} row @param {string} now */
function lastResponse(row, now) {
  const past = row.attempts.at(-1);
  if (past) return `${past.http_status ?? 'no response'} after ${span(past.latency_seconds)}`;
  const last = row.last_attempt;
  if (!last) return '–';
  return last.response_time ? `${last.response_status.message} after ${span(between(last.dispatch_time, last.response_time))}`
    : `sent ${relative(last.dispatch_time, now)}`;
}

/** @param {string} name */
async function changeRate(name) {
  const queue = await call('GET', `/v2/${pathOf(name)}`);
  const limits = queue.rateLimits;
  const values = await ask({title: `Rate of ${idOf(name)}`, action: 'Change', fields: [
    {name: 'rate', label: 'Maximum attempts per second', type: 'number', value: String(limits.maxDispatchesPerSecond), required: true},
    {name: 'concurrent', label: 'Maximum concurrent attempts', type: 'number', value: String(limits.maxConcurrentDispatches), required: true}]});
  if (!values) return;
  await call('PATCH', `/v2/${pathOf(name)}?updateMask=rateLimits.maxDispatchesPerSecond,rateLimits.maxConcurrentDispatches`,
    {name, rateLimits: {maxDispatchesPerSecond: Number(values.rate), maxConcurrentDispatches: Number(values.concurrent)}});
  return `${idOf(name)} sends at most ${values.rate} per second.`;
}

/** @param {string} name */
async function createTask(name) {
  const values = await ask({title: `New task in ${idOf(name)}`, action: 'Create', fields: [...requestFields(),
    {name: 'delay', label: 'Delay, such as 30s, 5m or 2d', value: '0s'}]});
  if (!values) return;
  const delay = parseDuration(values.delay);
  if (delay === null) throw new CallError(400, `"${values.delay}" is not a duration such as 30s, 5m or 2d.`);
  const created = await task(name, '/tasks', {task: {httpRequest: requestOf(values),
    ...(delay > 0 ? {scheduleTime: new Date(Date.now() + delay * 1000).toISOString()} : {})}});
  return `Task ${idOf(created.name)} is created.`;
}

/** @param {string} name */
async function purge(name) {
  const {tasks} = await explain(name);
  if (!await confirm(`Purge ${idOf(name)}?`, `This permanently deletes ${count(tasks)} tasks. Dead letters are kept.`,
    `Delete ${count(tasks)} tasks`, true)) return;
  await task(name, ':purge');
  return `${count(tasks)} tasks are deleted.`;
}

const NO_TASK = 'No such task here.';
const COLUMNS = [{title: 'Waits for', class: 'wait'}, {title: 'Task', class: 'name'}, {title: 'Due', class: 'n'},
  {title: 'Attempts', class: 'n'}, {title: 'Last response'}, {title: 'Target', class: 'name'},
  {title: 'Action', class: 'act', hidden: true}];

class Queue {
  /** @param {import('./app.js').Context} context */
  constructor(context) {
    this.context = context;
    this.name = context.parameters.get('name') ?? '';
    this.why = h('p', {class: 'why'});
    this.figures = h('div');
    this.actions = h('div', {class: 'bar'});
    this.open = new OpenRows(context.refresh);
    this.pager = new Pager(context.refresh);
    const restart = () => {
      this.pager.restart();
      context.refresh();
    };
    this.filter = h('input', {type: 'search', oninput: restart});
    this.state = choice('State', [['', 'all'], ['SCHEDULED', 'scheduled'], ['DUE', 'due'], ['RETRYING', 'retrying'],
      ['IN_FLIGHT', 'in flight']], restart);
    this.table = new Table('Tasks', COLUMNS, NO_TASK);
    this.title = idOf(this.name);
    this.elements = [h('h1', {}, shortName(this.name), h('small', {}, 'queue')), this.why, this.figures, this.actions,
      h('h2', {}, 'Tasks'), h('div', {class: 'bar'}, h('label', {}, 'Find', this.filter), this.state.element, this.pager.elements),
      this.table.element];
  }

  request() {
    return {queue: this.name, filter: this.filter.value, state: this.state.select.value, page_token: this.pager.token};
  }

  async update() {
    const request = this.request();
    const [queue, list] = await Promise.all([explain(this.name), post('/admin/v1/tasks:list', request)]);
    if (JSON.stringify(request) !== JSON.stringify(this.request())) return;  // the next update handles the new request
    fill(this.why, sentence(queue.tasks ? `Waits: ${queue.summary}` : queue.summary));
    fill(this.figures, facts(['state', queue.state.toLowerCase()], ['tasks', count(queue.tasks)],
      ['in flight', `${count(queue.in_flight)} of ${count(queue.max_concurrent_dispatches)}`],
      ['sent per second', `${rate(queue.executed_last_minute / 60)} of ${rate(queue.max_dispatches_per_second)}`],
      ['dead letters', queue.dead_letters ? link('dead-letters', this.name, count(queue.dead_letters)) : '0']));
    if (this.context.hasActions) fill(this.actions, this.drawActions(queue.state !== 'RUNNING'));
    // One call reads a part of the queue. A part without the text is never read again; states change, so it would have to be.
    const isSearching = list.tasks.length === 0 && list.next_page_token && request.filter && !request.state;
    if (isSearching) {
      this.pager.skip(list.next_page_token);
      this.context.refresh();
    }
    this.pager.update(isSearching ? '' : list.next_page_token, list.tasks.length === 0);
    this.table.empty = isSearching ? 'Searching…' : NO_TASK;
    this.table.update(list.tasks.map((/** @type {Json} */ task) => this.drawTask(task, list.now)));
  }

  /** @param {boolean} isPaused */
  drawActions(isPaused) {
    const {name} = this;
    /** @param {string} text @param {() => Promise<string | void>} action @param {string} [style] */
    const button = (text, action, style) => h('button', {class: style, 'data-key': text, onclick: () => this.context.act(action)}, text);
    return [button(isPaused ? 'Resume' : 'Pause', () => setState(name, isPaused), isPaused ? 'main' : undefined),
      button('Change rate', () => changeRate(name)), button('Create task', () => createTask(name)),
      button('Purge', () => purge(name), 'danger')];
  }

  /** @param {Json} row @param {string} now @returns {import('./dom.js').Row} */
  drawTask(row, now) {
    const wait = waitOf(/** @type {any} */ (row), now);
    const id = idOf(row.name);
    return {key: row.name, cells: [h('span', {class: wait.style}, wait.text), this.open.button(row.name, id),
      relative(row.schedule_time, now), count(row.dispatch_count), lastResponse(row, now), `${row.method} ${row.url}`,
      this.context.hasActions && this.drawButtons(row.name, id)],
    more: this.open.has(row.name) ? [h('h3', {}, `Why ${id} has not run`), reasons(row), attemptList(row.attempts, now)] : undefined};
  }

  /** @param {string} name @param {string} id */
  drawButtons(name, id) {
    /** @param {string} text @param {() => Promise<string | void>} action */
    const button = (text, action) => h('button', {'aria-label': `${text} ${id}`, 'data-key': `${text} ${name}`,
      onclick: () => this.context.act(action)}, text);
    return [button('Run', async () => {
      await task(name, ':run');
      return `An attempt of ${id} starts now.`;
    }), button('Delete', async () => {
      if (!await confirm(`Delete ${id}?`, 'This permanently deletes 1 task.', 'Delete 1 task', true)) return;
      await call('DELETE', `/v2/${pathOf(name)}`);
      return `${id} is deleted.`;
    })];
  }
}

/** @param {import('./app.js').Context} context @returns {import('./app.js').Page} */
export const queue = (context) => new Queue(context);
