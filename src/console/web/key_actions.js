// SPDX-License-Identifier: Apache-2.0
// What can be done with one key of a queue. Each action returns the notice of its result.

import {command, query} from './api.js';
import {ask, goAfterDialog, prepare} from './dialogs.js';
import {outcome, warn} from './live.js';
import {applyChanges, fieldsOf, TEXT} from './settings.js';
import {count, counted, fieldProblem, idOf, sentence} from './text.js';
import {waitOf} from './why.js';

const COUNTS = /** @type {const} */ ([
  'made_due', 'redriven', 'erased_tasks', 'erased_dead_letters', 'erased_history', 'name_taken', 'already_replayed', 'unattributed',
]);

const INHERITED = "The tasks' or the queue's";

/** @type {import('./settings.js').Setting[]} */
const SETTINGS = [
  {
    name: 'url',
    label: 'URL',
    kind: TEXT,
    isHalf: false,
    placeholder: "Each task's own",
    hint: "Replaces the URL of every task with this key, also of future ones, until you clear it. If the host differs, a task's credentials, such as Authorization, are not sent.",
  },
  {
    name: 'sign',
    label: 'Signing secret',
    kind: TEXT,
    placeholder: "Each task's own",
    hint: 'Name a secret from the file on the server, such as hooks/acme. To rotate it, enter the new and the old name, with a space between them.',
  },
  {name: 'rate', label: 'Rate', kind: TEXT, placeholder: INHERITED, hint: 'Such as 5/s, 100/m or 20/h.'},
  {name: 'burst', label: 'Burst', kind: TEXT, placeholder: INHERITED, hint: 'How many attempts can start at once after the key has been idle.'},
  {name: 'concurrency', label: 'Concurrency', kind: TEXT, placeholder: INHERITED, hint: 'How many requests can be in flight at a time.'},
];

/** @param {string} queue @param {string} key @returns {Promise<Admin.Key | undefined>} */
export const readKey = async (queue, key) => (await query('keys:list', {queue, idle: true, key})).keys[0];

/** What an action has left out, and what else the server notes. @param {Admin.KeyChanged} change */
const remarksOf = ({now, notes, already_replayed: replayed, name_taken: taken, unattributed}) =>
  [
    ...notes.map((note) => sentence(note, now)),
    replayed && `This left out ${counted(replayed, 'dead letter')} that a replay has already copied.`,
    taken && `This left out ${counted(taken, 'dead letter')} whose name a waiting task has.`,
    unattributed && `This does not affect ${counted(unattributed, 'task')} whose key the server cannot tell.`,
  ].filter(Boolean);

/** Whether an action has left nothing out. @param {Admin.KeyChanged} change */
const isComplete = (change) => !(change.already_replayed || change.name_taken || change.unattributed);

/** Why the tasks that an action has made due are not sent yet, if that is so. @param {Admin.KeyChanged} change */
function holdOf({key}) {
  if (key.settings.paused) return 'The key is paused, so nothing is sent until you resume it.';
  const wait = key.waits.find(({reason}) => ['QUEUE_PAUSED', 'QUEUE_DISABLED', 'HELD'].includes(reason));
  return wait ? `${waitOf({waits: [wait]}, '')}, so nothing is sent yet.` : '';
}

/** Repeats the call until the action is complete, and adds up the counts. After an error, it can be run again.
 * @param {'update' | 'pause' | 'resume' | 'retry' | 'erase'} verb @param {import('./api.js').Json} request
 * @param {import('./dialogs.js').Report} [report] */
async function changeKey(verb, request, report) {
  const total = await command(`keys:${verb}`, request);
  while (total.next_page_token) {
    report?.(`${count(total.made_due + total.redriven + total.erased_tasks + total.erased_dead_letters + total.erased_history)} done.`);
    const more = await command(`keys:${verb}`, {...request, page_token: total.next_page_token});
    for (const name of COUNTS) total[name] += more[name];
    total.key = more.key;
    total.next_page_token = more.next_page_token;
  }
  const remarks = remarksOf(total);
  if (remarks.length) warn(remarks.join(' '));
  return total;
}

/** @param {string} queue @param {string} key */
export async function editKey(queue, key) {
  const before = (await prepare(readKey(queue, key)))?.settings ?? {};
  return ask({
    title: `Edit the key ${key}`,
    action: 'Save',
    text: 'These settings also apply to waiting tasks. After you change the URL or the secret, failed tasks are retried at once. To clear a setting, empty its field.',
    fields: fieldsOf(SETTINGS, before),
    async submit(values, report) {
      const {paths} = applyChanges(SETTINGS, values, before);
      if (!paths.length) return 'Nothing was changed.';
      const changes = Object.fromEntries(paths.map((name) => [name, values[name]]));
      const done = await changeKey('update', {queue, key, ...changes, clear: paths.filter((name) => !values[name])}, report);
      return (
        `Saved the settings of ${key}.` +
        (done.made_due && !holdOf(done) ? ` Retrying ${counted(done.made_due, 'failed task')} now.` : '') +
        (done.key.dead_letters ? ' To send its dead letters too, press Retry.' : '')
      );
    },
  });
}

/** @param {string} queue @param {string} key @param {boolean} isPaused */
export async function setKeyPaused(queue, key, isPaused) {
  await changeKey(isPaused ? 'pause' : 'resume', {queue, key});
  return `${isPaused ? 'Paused' : 'Resumed'} the key ${key}.`;
}

/** @param {string} queue @param {string} key */
export async function retryKey(queue, key) {
  const letters = (await prepare(readKey(queue, key)))?.dead_letters ?? 0;
  return ask({
    title: `Retry the failed tasks of ${key}?`,
    action: 'Retry',
    text:
      `This sends all of the key's dead letters (now ${count(letters)}) and all tasks that are waiting to retry, as fast as the key's limits allow. ` +
      'It does not send tasks that are scheduled for later or were already delivered.',
    async submit(_values, report) {
      const done = await changeKey('retry', {queue, key}, report);
      if (!done.redriven && !done.made_due) return outcome('Nothing was retried.', false);
      const what = `${counted(done.redriven, 'dead letter')} and ${counted(done.made_due, 'waiting task')}`;
      const hold = holdOf(done);
      return outcome(hold ? `${what} are ready to be retried. ${hold}` : `Retrying ${what} now.`, !hold && isComplete(done));
    },
  });
}

/** @param {string} queue @param {string} key */
export async function eraseKey(queue, key) {
  const found = await prepare(readKey(queue, key));
  return ask({
    title: `Erase this key from ${idOf(queue)}?`,
    action: 'Erase key',
    isDangerous: true,
    text:
      `This permanently deletes its settings, its history, and all its tasks and dead letters, now ${counted(found?.tasks ?? 0, 'task')} and ` +
      `${counted(found?.dead_letters ?? 0, 'dead letter')}. Backups keep their copies, and new tasks with this key are still accepted.`,
    quote: key,
    fields: [{name: 'key', label: 'Type the key to confirm', required: true}],
    async submit(values, report) {
      if (values.key !== key.trim()) throw fieldProblem('key', 'What you typed does not match the key, so nothing was erased.');
      const done = await changeKey('erase', {queue, key}, report);
      goAfterDialog('queue', {name: queue, tab: 'keys'});
      return outcome(
        `Erased the key ${key} with ${counted(done.erased_tasks, 'task')}, ${counted(done.erased_dead_letters, 'dead letter')} ` +
          `and ${counted(done.erased_history, 'finished task')}.`,
        isComplete(done),
      );
    },
  });
}
