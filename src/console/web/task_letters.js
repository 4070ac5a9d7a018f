// SPDX-License-Identifier: Apache-2.0
// Dead letters of a queue (docs/reference/admin-api.md).

import {call, command, explainQueue, mayHaveArrived, query, rows} from './api.js';
import {KEY_COLUMN, keyCell, responseCell, targetLine} from './attempts.js';
import {ask, prepare} from './dialogs.js';
import {address, warn} from './live.js';
import {checkMove, moveFields} from './moved_target.js';
import {requestFields} from './queue_actions.js';
import {count, fromBase64, idOf, parsePairs, Problem, titleOf, toBase64} from './text.js';
import {ago} from './widgets.js';

const PAGE_SIZE = 50;
const GONE = 'This dead letter no longer exists. Someone may have redriven or deleted it.';
const NAME_TAKEN = 'A waiting task has the same name.';
const COPIED = 'A replay has already copied this task.';
/** The server sets these headers itself, so the form leaves them out. */
const OWN_HEADER = /^(user-agent|content-length)$/i;

/** @param {string} queue @param {string} id */
async function readLetter(queue, id) {
  const [letter] = (await query('dead-letters:list', {queue, ids: [id], view: 'FULL'})).dead_letters;
  if (!letter) throw new Problem(GONE);
  return letter;
}

/** The members of a redrive for what the user has changed, and for nothing else.
 * @param {import('./dialogs.js').Field[]} fields @param {import('./dialogs.js').Values} values */
function changesOf(fields, values) {
  /** @type {import('./api.js').Json} */
  const changes = {};
  for (const {name, value: initial = ''} of fields) {
    const value = values[name];
    if (value === initial) continue;
    if (name === 'headers') {
      const [before, after] = [initial, value].map((text) => new Map(Object.entries(parsePairs(text))));
      changes.headers = Object.fromEntries([...after].filter(([header, text]) => before.get(header) !== text));
      changes.remove_headers = [...before.keys()].filter((header) => !after.has(header));
    } else {
      changes[name] = name === 'body' ? toBase64(value) : value;
    }
  }
  return changes;
}

/** @param {string} queue @param {string} id @param {(successor?: string) => void} [then] */
async function edit(queue, id, then) {
  const letter = await prepare(readLetter(queue, id));
  const text = fromBase64(letter.body ?? '');
  const headers = Object.fromEntries(Object.entries(letter.headers ?? {}).filter(([name]) => !OWN_HEADER.test(name)));
  // An input for URLs would trim the URL, and refuse the path of an App Engine task.
  const fields = requestFields({method: letter.method, url: letter.url, headers, text: text ?? ''})
    .filter(({name}) => name !== 'body' || text !== null)
    .map((field) => ({...field, type: undefined, apiName: field.name}));
  const oidcToken = letter.has_token ? {serviceAccountEmail: "the task's service account"} : undefined;
  const before = {url: letter.url.startsWith('/') ? '' : letter.url, headers, oidcToken};
  let isResponseLost = false;
  return ask({
    title: `Edit and redrive ${titleOf(letter)}`,
    action: 'Redrive',
    text: 'This puts the task back into its queue. Whatever you do not change stays as it is, including its webhook-id.',
    notes: [
      text === null ? 'The body is not text, so this form cannot show it. It stays as it is.' : '',
      text?.includes('\r') ? 'The body has CR or CRLF line ends, which this form does not show. They are kept.' : '',
      Object.values(headers).some((value) => value !== value.trim()) ? 'The spaces around the value of a header are kept, unless you edit that value.' : '',
    ].filter(Boolean),
    fields: [...fields, ...moveFields(before)],
    async submit(values) {
      checkMove('url', values, before, {url: values.url, headers: parsePairs(values.headers), oidcToken}, '`sluice tasks create` instead of this edit');
      // `command` would leave out a body that has been emptied.
      /** @type {Admin.DeadLettersRedriven} */
      const done = await call('POST', '/admin/v1/dead-letters:redrive', {queue, ids: [id], ...changesOf(fields, values)}).catch((error) => {
        isResponseLost ||= mayHaveArrived(error);
        throw error;
      });
      if (done.name_taken.length) throw new Problem(NAME_TAKEN);
      if (done.already_replayed) throw new Problem(COPIED);
      if (!done.redriven && !isResponseLost) throw new Problem(GONE);
      const name = done.tasks[0]?.name;
      then?.(name);
      if (name) return `Redrove ${idOf(letter.name)}${name === letter.name ? '' : ` as the task ${idOf(name)}`}.`;
      warn('The dead letter is gone, most likely because the first submission had arrived. Later changes to the form were not applied.');
      return '';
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
    const [taken, copied] = [done.name_taken.length, done.already_replayed?.length ?? 0];
    if (done.redriven) then?.(done.tasks[0].name);
    return {count: done.redriven, refused: taken + copied, why: [taken && NAME_TAKEN, copied && COPIED].filter(Boolean).join(' ')};
  },
  async remove(which) {
    const done = await command('dead-letters:delete', {queue, ...which});
    then?.();
    return {count: done.deleted, only: done.deleted === 1 ? idOf(done.deleted_tasks[0]) : ''};
  },
  edit: (id) => edit(queue, id, then),
  editNeeds: ['sluice.deadLetters.redrive', 'cloudtasks.tasks.create'],
});
