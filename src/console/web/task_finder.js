// SPDX-License-Identifier: Apache-2.0
// The page "Find a task". In one queue, it searches for any text. In all queues, it looks up an id and its copies, which is
// instant. The parameter `name` is the queue, and `key` restricts the search to one of its keys. Without a name, the page
// chooses the only queue, unless the parameter `all` is set. It also lists the keys whose names contain the text.

import {notLoaded, optional, query, queryOverview, rows} from './api.js';
import {KEY_COLUMN, keyCell, taskLink} from './attempts.js';
import {Portions, Search} from './controls.js';
import {errorView} from './dialogs.js';
import {h} from './dom.js';
import {icon} from './icons.js';
import {KeySearch} from './key_search.js';
import {listAll} from './lists.js';
import {cache, live, parameter, remember} from './live.js';
import {mayHere} from './permissions.js';
import {shownUrl} from './secrets.js';
import {session} from './session.js';
import {LOOKUP_MS, TaskSearch} from './task_search.js';
import {capitalised, clock, count, counted, dateAndAge, idOf, originalId, parentOf, placeOf, relative, sentence} from './text.js';
import {statusBadge} from './why.js';
import {ago, button, card, clipped, empty, heading, keyLink, nameCell, table} from './widgets.js';

const TEXT_BYTES_MAX = 1000;
/** The busiest ones. The page of any other queue has a link that searches it. */
const QUEUES_LISTED = 100;
const QUEUES_SUGGESTED = 4;
const QUEUES_MS = 60_000;
const KEYS_SHOWN = 10;

/** @type {Record<string, string>} */
const MATCHES = {
  ID: 'The task has this id',
  HASHED_ID: 'The sink named the task after this id',
  WEBHOOK_ID: 'The task has this webhook-id',
  NAME: 'Part of the name',
  URL: 'Part of the URL',
  BODY: 'Part of the body',
};

/** @param {Admin.Task} task */
function matchCell({match, url, sent_url: sentUrl}) {
  const text = match.excerpt ?? (match.field === 'URL' && [...new Set([url, sentUrl])].filter(Boolean).map(shownUrl).join(' '));
  const label = MATCHES[match.field] ?? match.field;
  return h('div', {}, text ? [h('code', {}, text), h('small', {}, label)] : label);
}

/** @param {TaskSearch} search */
function searchView(search) {
  const {tasks, now, isRunning, isDone} = search;
  if (search.refusal) return empty('alert', 'The server refused this search', capitalised(search.refusal));
  const columns = [
    {title: 'Task', style: 'name'},
    KEY_COLUMN,
    {title: 'State'},
    {title: 'Match', style: 'wide'},
    {title: 'Attempts', style: 'n'},
    {title: 'Created', style: 'n'},
  ];
  const list = tasks.map((task, i) => ({
    key: String(i),
    cells: [
      [taskLink(task), originalId(task.name) !== task.name && h('small', {}, 'A later copy')],
      keyCell(task),
      statusBadge(task.state),
      matchCell(task),
      task.dispatch_count,
      ago(task.create_time, now),
    ],
  }));
  return [
    search.time && !isRunning && h('p', {class: 'note searched'}, icon('clock'), `Searched at ${clock(search.time)} (${relative(search.time, now)}). These results are not refreshed.`),
    table('Tasks', columns, list, empty('search', isRunning ? 'Searching…' : isDone ? 'No task matches' : 'No task matches so far')),
    h(
      'div',
      {class: 'foot'},
      h('span', {role: 'status'}, tasks.length > 0 && `Found ${counted(tasks.length, 'task')}${isDone ? '' : ' so far'}. `, search.extent && sentence(search.extent, now)),
      isRunning ? h('span', {class: 'pulse info'}, 'Searching') : !isDone && button('Search further', search.portions.add),
    ),
  ];
}

/** In each queue, the task is followed by its copies. @param {Admin.FoundTasks} found @param {import('./dom.js').Child} otherwise */
function lookupTable({tasks, copies, now}, otherwise) {
  const all = [...rows(tasks), ...rows(copies)];
  const queues = [...new Set(all.map(({name}) => parentOf(name)))];
  const columns = [{title: 'Task', style: 'name'}, {title: 'Queue', style: 'name'}, KEY_COLUMN, {title: 'State'}, {title: 'Details', style: 'wide'}];
  const list = queues.flatMap((queue) =>
    all
      .filter(({name}) => parentOf(name) === queue)
      .map((task) => ({
        key: task.name,
        cells: [
          [taskLink(task), !tasks.includes(task) && h('small', {}, 'A later copy')],
          nameCell('queue', queue),
          keyCell(task),
          statusBadge(task.state),
          h('div', {}, sentence(task.summary, now), task.webhook_id && h('small', {}, clipped(`webhook-id ${task.webhook_id}`))),
        ],
      })),
  );
  return table('Tasks', columns, list, otherwise);
}

/** @param {Admin.FoundTasks} found */
const lookupExtent = ({kept_since: since, history_enabled: isEnabled = true, now}) =>
  since
    ? `This search covered the ids of waiting tasks, dead letters, and the history since ${dateAndAge(since, now)}.`
    : `This search covered the ids of waiting tasks and dead letters. The history is ${isEnabled ? 'empty' : 'turned off'}.`;

/** The names of the queues that the page offers. */
async function listQueues() {
  const queues = mayHere('sluice.resources.overview')
    ? (await optional(queryOverview({project: session.project, order_by: 'rate', page_size: QUEUES_LISTED}))).queues
    : (await optional(listAll('queue'))).resources;
  return rows(/** @type {{name: string}[]} */ (queues)).slice(0, QUEUES_LISTED).map(({name}) => name);
}

class TaskFinder {
  title = 'Find a task';
  section = 'queues';
  refreshMs = LOOKUP_MS;
  queue = parameter('name');
  /** @type {string[]} */
  queues = [];
  /** @type {ReturnType<typeof cache<string[]>>} */
  cachedQueues = cache(QUEUES_MS);
  /** @type {TaskSearch | null} */
  search = null;
  /** @type {Admin.FoundTasks} */
  found = notLoaded();
  portions = new Portions();
  /** @type {KeySearch | null} */
  keys = null;

  restart = () => {
    this.portions.set(1);
    this.search = null;
    this.found = notLoaded();
    live.draw();
    live.refresh();
  };

  text = new Search('Text to find', '', this.restart);
  key = new Search('Key', 'Only this key (optional)', this.restart, 'key');

  get isTooLong() {
    return new TextEncoder().encode(this.text.value).length > TEXT_BYTES_MAX;
  }

  /** @param {string} queue */
  choose(queue) {
    this.queue = queue;
    this.keys?.portions.set(1);
    this.keys = null;
    remember({name: queue, all: queue ? '' : '1'});
    this.restart();
  }

  async load() {
    this.queues = await this.cachedQueues('', listQueues);
    if (!this.queue && this.queues.length === 1 && !parameter('all')) this.queue = this.queues[0];
    // People paste full names, too.
    const text = this.text.value.replace(/^projects\/\S+\/tasks\//, '');
    if (!text || this.isTooLong) return;
    this.keys ??= new KeySearch(this.queue ? [this.queue] : this.queues);
    await Promise.all([this.keys.load(this.key.value || text), this.findTasks(text)]);
  }

  /** @param {string} text */
  async findTasks(text) {
    if (this.queue) {
      this.search ??= new TaskSearch({queue: this.queue, text, key: this.key.value}, this.portions);
      await this.search.load();
    } else {
      this.found = await query('tasks:find', {id: text});
    }
  }

  queueList() {
    const names = [...new Set([...this.queues, this.queue])].filter(Boolean).sort((a, b) => idOf(a).localeCompare(idOf(b)));
    const hasOnePlace = new Set(names.map(placeOf)).size === 1;
    return h(
      'select',
      {'aria-label': 'Queue', value: this.queue, onchange: (/** @type {any} */ event) => this.choose(event.target.value)},
      h('option', {value: ''}, 'All queues, by exact id'),
      names.map((name) => h('option', {key: name, value: name}, idOf(name), !hasOnePlace && ` in ${placeOf(name)}`)),
    );
  }

  keysCard() {
    const {keys} = this;
    const text = this.text.value;
    if (!keys || !text || this.key.value) return null;
    const matches = keys.matches(text);
    const list = matches.slice(0, KEYS_SHOWN).map(({queue, key}) => ({key: `${queue} ${key}`, cells: [keyLink(queue, key), nameCell('queue', queue)]}));
    const lacksQueues = !this.queue && this.queues.length >= QUEUES_LISTED;
    if (!list.length && !keys.rest() && !lacksQueues) return null;
    return card(
      list.length ? 'Matching keys' : 'No key matches so far',
      matches.length > list.length && h('span', {class: 'soft'}, `Showing ${list.length} of ${count(matches.length)}`),
      table('Matching keys', [{title: 'Key', style: 'name'}, {title: 'Queue', style: 'wide'}], list, null),
      keys.rest() || (lacksQueues && h('div', {class: 'foot'}, `Searched the keys of only ${QUEUES_LISTED} queues. For another queue, use its Keys tab.`)),
    );
  }

  results() {
    const {found, search} = this;
    if (!this.text.value) return empty('search', this.queue ? 'Enter the text to find' : 'Enter the id of a task, or choose a queue to search for any text');
    if (this.isTooLong) return empty('alert', 'This text is too long', 'Enter a part of it, with at most 1,000 bytes.');
    if (search) return searchView(search);
    if (!found.now) return empty('search', 'Searching…');
    const suggestions = this.queues.slice(0, QUEUES_SUGGESTED).map((name) => button(`Search ${idOf(name)}`, () => this.choose(name), {icon: 'search'}));
    return [
      lookupTable(found, empty('search', 'No task has this id', 'To find this text in names, URLs and bodies, choose a queue.', suggestions)),
      h('div', {class: 'foot'}, lookupExtent(found)),
    ];
  }

  view() {
    const hint = this.queue ? 'An order number, an id, or other text' : 'The id of a task, or part of a key';
    return [
      heading({
        title: this.title,
        about: 'Searches keys, waiting tasks, dead letters and the history. In one queue, it also finds part of a name, URL or body. Exact matches come first.',
      }),
      rows(this.found.unavailable_shards).map(({reason}) => errorView(`The search is incomplete: ${reason}.`)),
      h(
        'div',
        {class: 'card'},
        h(
          'div',
          {class: 'head finder'},
          this.text.view(hint),
          this.queueList(),
          this.queue && [this.key.view(), button('', this.restart, {icon: 'redrive', label: 'Search again'})],
        ),
        this.queue && this.keys?.suggestions(this.key),
        this.results(),
      ),
      this.keysCard(),
    ];
  }
}

/** @returns {import('./live.js').Page} */
export const taskFinder = () => new TaskFinder();
