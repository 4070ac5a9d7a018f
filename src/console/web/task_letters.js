// SPDX-License-Identifier: Apache-2.0
// Dead letters of a queue (docs/reference/admin-api.md).

import {command, explainQueue, get, optional, query, rows, tasksPath} from './api.js';
import {KEY_COLUMN, keyCell, responseCell, targetLine} from './attempts.js';
import {ask, prepare} from './dialogs.js';
import {readKey} from './key_actions.js';
import {address} from './live.js';
import {checkMove, moveFields} from './moved_target.js';
import {requestFields, requestOf, TaskCreation} from './queue_actions.js';
import {count, fieldProblem, fromBase64, idOf, Problem, titleOf} from './text.js';
import {ago} from './widgets.js';

const PAGE_SIZE = 50;
/** Leaves room for the mark of a copy within the length of a task id. */
const ORIGINAL_ID_MAX = 400;

/** @param {string} queue @param {string} id */
async function readLetter(queue, id) {
  const [letter] = (await query('dead-letters:list', {queue, ids: [id], view: 'FULL'})).dead_letters;
  if (!letter) throw new Problem('This dead letter no longer exists. Someone may have redriven or deleted it.');
  return letter;
}

/** Creates the task that replaces a dead letter, under the same name. A generated id cannot be used again, so that task gets an
 * id which the server links to the original.
 * @param {TaskCreation} creation @param {Admin.DeadLetter} letter @param {import('./api.js').Json} httpRequest */
async function createSuccessor(creation, letter, httpRequest) {
  const {queue} = creation;
  /** @param {string} name */
  const create = (name) => creation.create({name, httpRequest, dispatchDeadline: letter.dispatch_deadline});
  const createIfFree = () =>
    create(letter.name).catch((error) => {
      if (error.status !== 409) throw error;
    });
  // If someone has deleted the dead letter while the form was open, its name is free and would not stop us.
  await readLetter(queue, letter.id);
  // The first try has the server check the request, so that a refused form leaves the name reserved.
  const created = await createIfFree();
  if (created) return created;
  await command('dead-letters:unlock', {queue, id: letter.id});
  const from = letter.redriven_from && letter.redriven_from !== letter.name ? `-sluice-from-${idOf(letter.redriven_from)}` : '';
  return (await createIfFree()) ?? create(`${queue}/tasks/${idOf(letter.name).slice(0, ORIGINAL_ID_MAX)}-sluice-edit${from}-${letter.id}`);
}

/** Refuses an edit of the URL or method that would have no effect, because the key or the queue replaces what was edited.
 * @param {string} queue @param {Admin.DeadLetter} letter @param {import('./dialogs.js').Values} values */
async function refuseOverridden(queue, letter, {url, method}) {
  if (letter.key && url !== letter.url && (await optional(readKey(queue, letter.key)))?.settings?.url) {
    throw fieldProblem('url', `The key ${letter.key} has a URL, which replaces this one. Change it on the key's page.`);
  }
  const {httpMethod, uriOverride: uri} = (await optional(get(tasksPath(queue)))).httpTarget ?? {};
  /** @param {string} field @param {string} part */
  const problem = (field, part) => fieldProblem(field, `The queue replaces the ${part} of every task. Change the queue's HTTP target instead.`);
  if (httpMethod && method !== letter.method && method !== httpMethod) throw problem('method', 'method');
  if (!uri || uri.uriOverrideEnforceMode === 'IF_NOT_EXISTS' || !URL.canParse(letter.url)) return;
  const [before, after] = [new URL(letter.url), new URL(url)];
  if (uri.scheme && after.protocol !== before.protocol) throw problem('url', 'scheme');
  if (uri.host && after.hostname !== before.hostname) throw problem('url', 'host');
  if (uri.port && after.port !== before.port) throw problem('url', 'port');
  if (uri.pathOverride?.path && after.pathname !== before.pathname) throw problem('url', 'path');
  if (uri.queryOverride?.queryParams && after.search !== before.search) throw problem('url', 'query');
}

/** @param {string} queue @param {string} id @param {(successor?: string) => void} [then] */
async function edit(queue, id, then) {
  const letter = await prepare(readLetter(queue, id));
  const text = fromBase64(letter.body)?.replace(/\r\n?/g, '\n');
  if (!/^https?:/i.test(letter.url) || letter.has_token || text === undefined) {
    throw new Problem('The console cannot edit this task, because it has a binary body, a token or an App Engine target. You can still redrive it unchanged.');
  }
  /** Kept, so that submitting again after a failed deletion creates no second task. @type {import('./api.js').Json | undefined} */
  let created;
  const creation = new TaskCreation(queue);
  return ask({
    title: `Edit and redrive ${titleOf(letter)}`,
    action: 'Redrive',
    text: 'This replaces the dead letter with a new task. It keeps a name that its sender chose, and otherwise gets a new one.',
    fields: [...requestFields({...letter, text}), ...moveFields(letter)],
    async submit(values) {
      if (!created) await refuseOverridden(queue, letter, values);
      // A form changes line breaks, so a body that was not edited keeps its bytes.
      const httpRequest = {...requestOf(values), ...(values.body === text && {body: letter.body})};
      if (!created) checkMove('url', values, letter, httpRequest);
      // In this order, a failure in between leaves a duplicate rather than nothing.
      created ??= (await creation.earlier()) ?? (await createSuccessor(creation, letter, httpRequest));
      await command('dead-letters:delete', {queue, ids: [id], replaced: true});
      then?.(created.name);
      return `Redrove ${idOf(letter.name)}${created.name === letter.name ? '' : ` as the task ${idOf(created.name)}`}.`;
    },
  });
}

/** @param {string} queue @param {(successor?: string) => void} [then] called after a change, with the first new task
 * @param {string} [key] restricts `list`, but not the groups
 * @returns {import('./letter_list.js').Source} */
export const taskLetters = (queue, then, key = '') => ({
  name: queue,
  noun: 'task',
  hint: 'Find in name, URL, body or response',
  consequence: "Each task goes back into the queue and starts again with its first attempt. The queue's limits still apply.",
  columns: [
    {title: 'Task', style: 'name'},
    ...(key ? [] : [KEY_COLUMN]),
    {title: 'Last response', style: 'wide'},
    {title: 'Attempts', style: 'n'},
    {title: 'Failed', style: 'n'},
  ],
  async state() {
    const {dead_letters: total, now} = await explainQueue(queue);
    return {total, now};
  },
  async groups(filter) {
    const found = await query('dead-letters:groups', {queue, filter, allow_partial: true});
    return {...found, groups: rows(found.groups).map((group) => ({...group, key: group.cause, time: group.last_end_time}))};
  },
  async list(filter, cause, token, now) {
    const found = await query('dead-letters:list', {queue, key, filter, cause, page_size: PAGE_SIZE, page_token: token, allow_partial: true});
    return {
      next: found.next_page_token,
      letters: rows(found.dead_letters).map((letter) => ({
        id: letter.id,
        name: titleOf(letter),
        href: address('task', {name: letter.name, letter: letter.id}),
        detail: targetLine(letter),
        cells: [
          ...(key ? [] : [keyCell(letter)]),
          responseCell({message: letter.last_message, ...letter.attempts.at(-1)}),
          count(letter.dispatch_count),
          ago(letter.end_time, now),
        ],
      })),
    };
  },
  select: ({filter, through}, cause) => (through ? {filter, cause, through} : null),
  async redrive(which) {
    const done = await command('dead-letters:redrive', {queue, ...which});
    const left = done.name_taken.length;
    if (done.redriven) then?.(done.tasks[0].name);
    return {count: done.redriven, refused: left, why: 'A waiting task has the same name.'};
  },
  async remove(which) {
    const done = await command('dead-letters:delete', {queue, ...which});
    then?.();
    return {count: done.deleted, only: done.deleted === 1 ? idOf(done.deleted_tasks[0]) : ''};
  },
  edit: (id) => edit(queue, id, then),
  editNeeds: ['sluice.deadLetters.redrive', 'sluice.deadLetters.delete', 'cloudtasks.tasks.create'],
});
