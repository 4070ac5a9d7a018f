// SPDX-License-Identifier: Apache-2.0
// The page "Find a task": waiting and finished tasks with an id, in all queues that the viewer may read.

import {query, rows} from './api.js';
import {Search} from './controls.js';
import {errorView} from './dialogs.js';
import {h} from './dom.js';
import {live} from './live.js';
import {idOf, parentOf, sentence} from './text.js';
import {statusBadge} from './why.js';
import {empty, heading, link, nameCell, table} from './widgets.js';

const COLUMNS = [{title: 'Task', style: 'name'}, {title: 'Queue', style: 'name'}, {title: 'State'}, {title: 'Details', style: 'wide'}];

/** @returns {import('./live.js').Page} */
export function taskFinder() {
  const search = new Search('Task id', 'The exact id of a task', () => live.refresh());
  /** @type {Admin.FoundTasks} */
  let found;
  /** @param {Admin.Task} task */
  const rowOf = ({name, state, summary}) => ({
    key: name,
    cells: [link('task', name), nameCell('queue', parentOf(name)), statusBadge(state), sentence(summary, found.now)],
  });
  return {
    title: 'Find a task',
    section: 'queues',
    refreshMs: 10_000, // a search visits every queue
    async load() {
      const id = idOf(search.value);
      found = /^[\w-]{1,500}$/.test(id) ? await query('tasks:find', {id}) : {now: '', tasks: [], unavailable_shards: []};
    },
    view: () => [
      heading({title: 'Find a task', about: 'This searches the backlog and the history of all queues that you may read.'}),
      rows(found.unavailable_shards).map(({reason}) => errorView(`The search is incomplete: ${reason}.`)),
      h(
        'div',
        {class: 'card'},
        h('div', {class: 'head'}, search.view()),
        table('Tasks', COLUMNS, found.tasks.map(rowOf), empty('search', search.value ? 'No task has this id' : 'Enter the id of a task')),
      ),
    ],
  };
}
