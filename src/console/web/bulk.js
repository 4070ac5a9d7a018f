// SPDX-License-Identifier: Apache-2.0
// Bulk actions on the tasks of a queue. A form selects them by key and time, and a confirmation shows their number and then
// the progress. Only the tasks that were counted are changed.

import {command, query} from './api.js';
import {ask} from './dialogs.js';
import {outcome} from './live.js';
import {may} from './permissions.js';
import {count, counted, date, fieldProblem, inField, later, parseDuration, Problem} from './text.js';
import {action} from './widgets.js';

/**
 * @typedef {import('./dialogs.js').Values} Values
 * @typedef {import('./dialogs.js').Report} Report
 * @typedef {keyof typeof ACTIONS} Kind
 */

const ACTIONS = {
  replay: {
    permission: 'sluice.history.replay',
    verb: 'Replay',
    done: 'Replayed',
    noun: 'finished task',
    event: 'Ended',
    consequence: "This creates a new task with the same request for each one, oldest first. The queue's limits still apply.",
    skipped: 'that this replay id has already replayed',
  },
  redrive: {
    permission: 'sluice.deadLetters.redrive',
    verb: 'Redrive',
    done: 'Redrove',
    noun: 'dead letter',
    event: 'Ended',
    consequence: "Each task goes back into the queue and starts again with its first attempt. The queue's limits still apply.",
    skipped: 'that no longer existed, or whose name a waiting task has',
  },
  expedite: {
    permission: 'cloudtasks.tasks.run',
    verb: 'Expedite',
    done: 'Expedited',
    noun: 'delayed task',
    event: 'Created',
    consequence: "Each task becomes due now, even if it was scheduled for later or is waiting to retry. The queue's limits still apply.",
    skipped: 'that had ended in the meantime',
  },
  delete: {
    permission: 'cloudtasks.tasks.delete',
    verb: 'Delete',
    done: 'Deleted',
    noun: 'waiting task',
    event: 'Created',
    consequence: 'This permanently deletes these tasks, whether they are scheduled, due or waiting to retry. They will not be sent.',
    skipped: 'that had ended in the meantime',
  },
};

const COUNTS = /** @type {const} */ (['will_be_skipped', 'without_request', 'earlier_replays', 'failed', 'never_attempted', 'redriven', 'dead_letters_left_out']);

export const OUTCOMES = {COMPLETED: 'Completed', EXHAUSTED: 'Failed', EXPIRED: 'Expired', DELETED: 'Deleted'};

/** @param {string} event @param {Values} values @returns {import('./dialogs.js').Field[]} */
export const rangeFields = (event, {from, before}) => [
  {name: 'from', label: `${event} from`, value: from, placeholder: 'The beginning', hint: 'An age such as 2h, or a time today such as 10:00.', isHalf: true},
  {name: 'before', label: `${event} before`, value: before, placeholder: 'Now', hint: 'Or a date such as 2030-01-31 10:00. Times are local.', isHalf: true},
];

/** The values of `rangeFields` in RFC 3339. Ages go by the server's clock. @param {string} queue @param {Values} values */
export async function rangeOf(queue, {from, before}) {
  const {now} = await query('tasks:history', {queue, page_size: 1});
  const today = later(now, -60 * new Date(now).getTimezoneOffset()).slice(0, 10);
  /** @param {string} typed */
  const timeOf = (typed) => {
    const text = typed.replace(/^\d\d?:/, (hour) => `${today} ${hour.padStart(3, '0')}`);
    if (!/^\d{4}-/.test(text)) return text && later(now, -parseDuration(text));
    const time = new Date(text.includes(':') ? text.replace(' ', 'T') : `${text}T00:00`);
    const day = text.slice(0, 10); // Date reads 31 February as a day in March
    if (Number.isNaN(time.getTime()) || !new Date(day).toJSON()?.startsWith(day)) throw new Problem(`"${typed}" is not a time such as 10:00 or 2030-01-31 10:00.`);
    return time.toISOString();
  };
  const range = {from: inField('from', () => timeOf(from)), before: inField('before', () => timeOf(before))};
  if (range.before && range.from > range.before) throw fieldProblem('before', 'The end of the time range is before its start. Swap the two times.');
  return range;
}

/** What a selection leaves out, or includes although the user may not expect it.
 * @param {Kind} kind @param {Record<(typeof COUNTS)[number], number>} sums @param {string} [keptSince] */
function notesOf(kind, sums, keptSince) {
  const skipped = kind === 'replay' ? 'already replayed with this replay id' : 'whose name a waiting task has';
  /** @param {number} n @param {string} which @param {string} [noun] */
  const leftOut = (n, which, noun = 'task') => (n ? `This leaves out ${counted(n, noun)} ${which}.` : '');
  return [
    leftOut(sums.will_be_skipped, skipped, ACTIONS[kind].noun),
    leftOut(sums.without_request, "whose request was not kept, because the queue's history was not set to full, or had no space"),
    leftOut(sums.earlier_replays, 'that a replay created'),
    leftOut(sums.failed, 'that failed or expired. To send those again, redrive their dead letters'),
    leftOut(sums.redriven, 'already redriven, or created again under the same name'),
    leftOut(sums.dead_letters_left_out, 'still among the dead letters, which only a redrive sends'),
    keptSince ? `The history only goes back to ${date(keptSince)}, so earlier tasks are left out.` : '',
    sums.never_attempted
      ? `This includes ${counted(sums.never_attempted, 'task')} scheduled for later. To send only the tasks that have failed, open the key and press Retry.`
      : '',
  ].filter(Boolean);
}

/** @param {Kind} kind @param {string} queue @param {Values} values @param {Report} report */
async function select(kind, queue, values, report) {
  // Without an outcome, a replay selects the completed tasks and also counts the failed ones.
  const ended = values.outcome === 'COMPLETED' ? '' : values.outcome;
  const request = {queue, action: kind, key: values.key, outcome: ended, replay_id: values.replay_id, ...(await rangeOf(queue, values))};
  /** @type {string[][]} */
  const batches = [];
  const sums = {will_be_skipped: 0, without_request: 0, earlier_replays: 0, failed: 0, never_attempted: 0, redriven: 0, dead_letters_left_out: 0};
  let [total, token, keptSince] = [0, '', ''];
  do {
    const page = await query('tasks:select', {...request, page_token: token});
    if (page.ids.length) batches.push(page.ids);
    total += page.ids.length - (page.will_be_skipped ?? 0);
    for (const name of COUNTS) sums[name] += page[name] ?? 0;
    keptSince = page.kept_since ?? '';
    token = page.next_page_token ?? '';
    report(`Counted ${count(total)} so far.`);
  } while (token);
  if (kind === 'replay') batches.reverse(); // the history is newest first
  const notes = notesOf(kind, sums, keptSince);
  if (!total) throw new Problem([`No ${ACTIONS[kind].noun} matches.`, ...notes].join(' '));
  return {batches, total, notes, key: values.key, replayId: values.replay_id};
}

/** @param {Kind} kind @param {{queue: string, ids: string[], replay_id?: string}} request @returns {Promise<Admin.TasksChanged>} */
async function applyBatch(kind, request) {
  if (kind !== 'redrive') return command(`tasks:${kind}`, request);
  const {redriven} = await command('dead-letters:redrive', request);
  return {changed: redriven, skipped: request.ids.length - redriven, missing: 0};
}

/** @param {Kind} kind @param {string} queue @param {Awaited<ReturnType<typeof select>>} selection */
function confirmAndApply(kind, queue, {batches, total, notes, key, replayId}) {
  const words = ACTIONS[kind];
  const title = `${words.verb} ${counted(total, words.noun)}`;
  let [changed, skipped, missing] = [0, 0, 0];
  return ask({
    title: `${title} of ${key || 'all keys'}?`,
    action: title,
    isDangerous: kind === 'delete',
    text: words.consequence,
    notes,
    // After an error, submitting again continues with the batch that failed.
    async submit(_values, report) {
      for (; batches.length; batches.shift()) {
        report(`${count(changed)} of ${count(total)} done.`);
        const result = await applyBatch(kind, {queue, ids: batches[0], replay_id: replayId});
        changed += result.changed;
        skipped += result.skipped;
        missing += result.missing;
      }
      return outcome(
        `${words.done} ${counted(changed, words.noun)}.` +
          (skipped ? ` Skipped ${counted(skipped, words.noun)} ${words.skipped}.` : '') +
          (missing ? ` Skipped ${counted(missing, 'task')} that the history no longer has.` : ''),
        changed >= total,
      );
    },
  });
}

/** @param {Kind} kind @param {string} queue @param {Values} preset @param {string} key */
async function runBulkAction(kind, queue, preset, key) {
  const {verb, noun, event} = ACTIONS[kind];
  const {DELETED: _, ...notDeleted} = OUTCOMES;
  const outcomes = may(['cloudtasks.tasks.create', queue]) ? OUTCOMES : notDeleted;
  /** @type {import('./dialogs.js').Field[]} */
  const replayFields = [
    {name: 'outcome', label: 'Outcome', choices: outcomes, value: preset.outcome in outcomes ? preset.outcome : 'COMPLETED', isHalf: true},
    {name: 'replay_id', label: 'Replay id', value: '1', required: true, hint: 'Tasks already replayed with this id are skipped. Choose a new id to send them again.', isHalf: true},
  ];
  const notes = preset.ignored ? [`This ignores the list's filter "${preset.ignored}", and selects ${noun}s only by key and time.`] : [];
  /** @type {Awaited<ReturnType<typeof select>> | undefined} */
  let selection;
  const result = await ask({
    title: `${verb} ${noun}s${key && ` of ${key}`}`,
    action: 'Count',
    onlyReads: true,
    notes,
    fields: [
      ...(key ? [] : [{name: 'key', label: 'Key', value: preset.key, placeholder: 'All keys', hint: "A task's Sluice-Key header or, without one, the host and port of its URL."}]),
      ...rangeFields(event, preset),
      ...(kind === 'replay' ? replayFields : []),
    ],
    async submit(values, report) {
      selection = await select(kind, queue, {key, ...values}, report);
      return '';
    },
  });
  return result === undefined ? undefined : selection && confirmAndApply(kind, queue, {...selection, notes: [...notes, ...selection.notes]});
}

/** @param {Kind} kind @param {string} queue @param {Values} preset the initial values of the form, and as `ignored` any
 * filter of the list that the action cannot apply
 * @param {string} [key] the only key that the action may touch */
export const bulkButton = (kind, queue, preset, key = '') =>
  action([ACTIONS[kind].permission, queue], `${ACTIONS[kind].verb} by ${key ? '' : 'key or '}time`, () => runBulkAction(kind, queue, preset, key));
