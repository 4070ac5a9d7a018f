// SPDX-License-Identifier: Apache-2.0
// The page "Find a task": waiting tasks, dead letters and finished tasks with an id, and their copies, in all
// queues that the viewer may read.

import {notLoaded, query, rows} from './api.js';
import {Search} from './controls.js';
import {errorView} from './dialogs.js';
import {h} from './dom.js';
import {live} from './live.js';
import {dateAndAge, idOf, parentOf, sentence} from './text.js';
import {statusBadge} from './why.js';
import {empty, heading, keyLink, link, nameCell, table} from './widgets.js';

const COLUMNS = [{title: 'Task', style: 'name'}, {title: 'Queue', style: 'name'}, {title: 'Key', style: 'key'}, {title: 'State'}, {title: 'Details', style: 'wide'}];

/** In each queue, the task is followed by its copies. @param {Admin.FoundTasks} found */
function rowsOf({tasks, copies, now}) {
  const all = [...rows(tasks), ...rows(copies)];
  const queues = [...new Set(all.map(({name}) => parentOf(name)))];
  return queues.flatMap((queue) =>
    all
      .filter(({name}) => parentOf(name) === queue)
      .map((task) => ({
        key: task.name,
        cells: [
          [link('task', task.name), !tasks.includes(task) && h('small', {}, 'A later copy')],
          nameCell('queue', queue),
          task.key ? keyLink(queue, task.key) : '–',
          statusBadge(task.state),
          h('div', {}, sentence(task.summary, now), task.webhook_id && h('small', {}, `webhook-id ${task.webhook_id}`)),
        ],
      })),
  );
}

/** @param {Admin.FoundTasks} found */
const extentOf = ({kept_since: since, history_enabled: isEnabled = true, now}) =>
  since
    ? `This search covered waiting tasks, dead letters, and the history since ${dateAndAge(since, now)}.`
    : `This search covered waiting tasks and dead letters. The history is ${isEnabled ? 'empty' : 'turned off'}.`;

/** @returns {import('./live.js').Page} */
export function taskFinder() {
  const search = new Search('Task id', 'The exact id of a task', () => live.refresh());
  /** @type {Admin.FoundTasks} */
  let found;
  return {
    title: 'Find a task',
    section: 'queues',
    refreshMs: 10_000, // a search visits every queue
    async load() {
      const id = idOf(search.value);
      found = /^[\w-]{1,500}$/.test(id) ? await query('tasks:find', {id}) : notLoaded();
    },
    view: () => [
      heading({title: 'Find a task', about: 'This searches the backlog, the dead letters and the history of all queues that you may read.'}),
      rows(found.unavailable_shards).map(({reason}) => errorView(`The search is incomplete: ${reason}.`)),
      h(
        'div',
        {class: 'card'},
        h('div', {class: 'head'}, search.view()),
        table('Tasks', COLUMNS, rowsOf(found), empty('search', search.value ? 'No task has this id' : 'Enter the id of a task')),
        found.now && h('div', {class: 'foot'}, extentOf(found)),
      ),
    ],
  };
}
