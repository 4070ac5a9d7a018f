// SPDX-License-Identifier: Apache-2.0
// Overview: queues and subscriptions, what each waits for, and the activity of the last hours.

import {call, pathOf, post} from './api.js';
import {charts} from './charts.js';
import {choice} from './controls.js';
import {facts, fill, h, link, Table} from './dom.js';
import {setState} from './queue.js';
import {between, count, idOf, rate, relative, shortName, waitOf} from './text.js';

/** @typedef {import('./api.js').Json} Json */
const PAGE_SIZE = 50;
const TOPIC_PROJECTS_MAX = 5;
const HISTORY_MS = 10000;

const QUEUES = {kind: 'queues', title: 'Queues', empty: 'No queue.',
  sum: (/** @type {Json} */ found) => `${count(found.tasks)} tasks`,
  columns: [{title: 'Waits for', class: 'wait'}, {title: 'Queue', class: 'name'}, {title: 'Tasks', class: 'n'},
    {title: 'In flight', class: 'n'}, {title: 'Sent per second', class: 'n'}, {title: 'Next due', class: 'n'},
    {title: 'Dead letters', class: 'n'}, {title: 'Action', class: 'act', hidden: true}],
  orders: {name: 'name', backlog: 'most tasks', oldest: 'due first', rate: 'busiest', dead_letters: 'most dead letters'}};
const SUBSCRIPTIONS = {kind: 'subscriptions', title: 'Subscriptions', empty: 'No subscription.',
  sum: (/** @type {Json} */ found) => `${count(found.backlog)} messages to deliver`,
  columns: [{title: 'Waits for', class: 'wait'}, {title: 'Subscription', class: 'name'}, {title: 'Topic', class: 'name'},
    {title: 'Backlog', class: 'n'}, {title: 'Leased', class: 'n'}, {title: 'Receivers', class: 'n'},
    {title: 'Delivered per second', class: 'n'}, {title: 'Oldest', class: 'n'}],
  orders: {name: 'name', backlog: 'largest backlog', oldest: 'oldest message first'}};

/** A list of the overview call with its filter, order and pages. */
class ResourceList {
  /** @param {typeof QUEUES | typeof SUBSCRIPTIONS} what @param {(row: Json, now: string) => import('./dom.js').Row} draw
   * @param {() => void} refresh */
  constructor(what, draw, refresh) {
    this.what = what;
    this.draw = draw;
    this.offset = 0;
    /** @param {number} offset */
    const move = (offset) => {
      this.offset = offset;
      refresh();
    };
    this.filter = h('input', {type: 'search', oninput: () => move(0)});
    this.order = choice('Order', Object.entries(what.orders), () => move(0));
    this.head = h('small');
    this.earlier = h('button', {onclick: () => move(this.offset - PAGE_SIZE)}, 'Previous');
    this.later = h('button', {onclick: () => move(this.offset + PAGE_SIZE)}, 'Next');
    this.table = new Table(what.title, what.columns, what.empty);
    this.element = h('section', {}, h('h2', {}, what.title, this.head),
      h('div', {class: 'bar'}, h('label', {}, 'Find', this.filter), this.order.element, this.earlier, this.later), this.table.element);
  }

  /** @param {string} project */
  async update(project) {
    const {kind, sum} = this.what;
    const found = await post('/admin/v1/overview', {kind, project, filter: this.filter.value, order_by: this.order.select.value,
      page_size: PAGE_SIZE, page_token: String(this.offset)});
    this.head.textContent = `${count(found.count)}, with ${sum(found)}`;
    this.earlier.hidden = this.offset === 0;
    this.later.hidden = !found.next_page_token;
    this.table.update(found[kind].map((/** @type {Json} */ row) => this.draw(row, found.now)));
    return found;
  }
}

/** The first column of both lists. @param {Json} row @param {string} now */
function drawWait(row, now) {
  const wait = waitOf(/** @type {any} */ (row), now);
  return h('span', {class: wait.style, title: row.summary}, wait.text);
}

/** The server only counts deliveries: a rate is the difference between two updates. */
class DeliveryRates {
  /** @type {Map<string, {delivered: number, now: string}>} */
  last = new Map();

  /** @param {Json} row @param {string} now */
  of(row, now) {
    const {delivered} = row.since_start;
    const last = this.last.get(row.name);
    this.last.set(row.name, {delivered, now});
    const seconds = last ? between(last.now, now) : 0;
    return last && seconds > 0 && delivered >= last.delivered ? rate((delivered - last.delivered) / seconds) : '–';
  }
}

/** @param {Json} row @param {string} now @param {DeliveryRates} rates @returns {import('./dom.js').Row} */
const drawSubscription = (row, now, rates) => ({key: row.name, cells: [drawWait(row, now),
  link('subscription', row.name, shortName(row.name)), link('topic', row.topic, idOf(row.topic)), count(row.backlog),
  count(row.leased), count(row.receiver_count), rates.of(row, now), relative(row.oldest_unacked_time, now)]});

class Overview {
  /** @param {import('./app.js').Context} context */
  constructor(context) {
    this.context = context;
    const {project} = context;
    this.project = choice('Project', project ? [[project, project], ['', 'all']] : [['', 'all']], context.refresh);
    this.sums = h('div');
    this.topics = h('p');
    this.topicProjects = '';
    this.activity = h('div');
    this.activityTime = 0;
    this.queues = new ResourceList(QUEUES, (row, now) => this.drawQueue(row, now), context.refresh);
    const rates = new DeliveryRates();
    this.subscriptions = new ResourceList(SUBSCRIPTIONS, (row, now) => drawSubscription(row, now, rates), context.refresh);
    this.title = 'Overview';
    this.elements = [h('h1', {}, 'Overview'), this.sums, h('div', {class: 'bar'}, this.project.element), this.queues.element,
      this.subscriptions.element, h('h2', {}, 'Topics'), this.topics, this.activity];
  }

  async update() {
    const project = this.project.select.value;
    const [tasks, messages] = await Promise.all([this.queues.update(project), this.subscriptions.update(project)]);
    fill(this.sums, facts(['tasks', count(tasks.tasks)], ['attempts in flight', count(tasks.in_flight)],
      ['sent in the last minute', count(tasks.executed_last_minute)], ['messages to deliver', count(messages.backlog)],
      ['dead letters', tasks.dead_letters ? h('a', {href: '#/dead-letters', 'data-key': 'dead-letters'}, count(tasks.dead_letters)) : '0']));
    const projects = [...new Set([...tasks.projects, ...messages.projects])].sort();
    const known = new Set([...this.project.select.options].map((option) => option.value));
    this.project.select.append(...projects.filter((each) => !known.has(each)).map((each) => h('option', {value: each}, each)));
    await this.showTopics(project ? [project] : projects);
    if (Date.now() - this.activityTime < HISTORY_MS) return;
    this.activityTime = Date.now();
    fill(this.activity, await call('GET', '/admin/v1/history').then(charts, (error) => {
      if (error.status !== 403) throw error;
      return error.message;
    }));
  }

  /** Topics change rarely: they are asked for once for each choice of projects. @param {string[]} projects */
  async showTopics(projects) {
    const wanted = projects.slice(0, TOPIC_PROJECTS_MAX);
    if (wanted.join() === this.topicProjects) return;
    const lists = await Promise.all(wanted.map((each) => call('GET', `/v1/projects/${pathOf(each)}/topics?pageSize=100`)));
    const names = lists.flatMap((list) => (list.topics ?? []).map((/** @type {Json} */ each) => each.name));
    fill(this.topics, names.length ? names.flatMap((name) => [link('topic', name, shortName(name)), ' ']) : 'No topic.');
    this.topicProjects = wanted.join();
  }

  /** @param {Json} row @param {string} now @returns {import('./dom.js').Row} */
  drawQueue(row, now) {
    const isPaused = row.state !== 'RUNNING';
    const verb = isPaused ? 'Resume' : 'Pause';
    return {key: row.name, cells: [drawWait(row, now), link('queue', row.name, shortName(row.name)), count(row.tasks),
      count(row.in_flight), `${rate(row.executed_last_minute / 60)} of ${rate(row.max_dispatches_per_second)}`,
      row.tasks ? relative(row.next_schedule_time, now) : '–',
      row.dead_letters ? link('dead-letters', row.name, count(row.dead_letters)) : '0',
      this.context.hasActions && h('button', {'aria-label': `${verb} ${row.name}`, 'data-key': row.name,
        onclick: () => this.context.act(() => setState(row.name, isPaused))}, verb)]};
  }
}

/** @param {import('./app.js').Context} context @returns {import('./app.js').Page} */
export const overview = (context) => new Overview(context);
