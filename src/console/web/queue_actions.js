// SPDX-License-Identifier: Apache-2.0
// What can be done with queues and their tasks. Each action returns the notice of its result.

import {call, command, explainQueue, explainTask, get, getAgain, mayHaveArrived, optional, pathOf, post, tasksPath} from './api.js';
import {ask, askIfInDoubt, goAfterDialog, prepare} from './dialogs.js';
import {warn} from './live.js';
import {QUEUE_OPTIONS} from './queue_options.js';
import {presetField} from './queue_presets.js';
import {defaultProject} from './session.js';
import {applyChanges, checkId, DURATION, fieldsOf, idField, LOCATION_FIELD, notZero, NUMBER, projectField, SECONDS, WHOLE} from './settings.js';
import {checkHeaders, counted, fieldProblem, idOf, later, originalId, pairsText, parentOf, parseDuration, parsePairs, placeOf, Problem, titleOf, toBase64} from './text.js';

/** @type {import('./settings.js').Setting[]} */
export const QUEUE_SETTINGS = [
  {name: 'rateLimits.maxDispatchesPerSecond', label: 'Attempts per second', kind: notZero(NUMBER), placeholder: '500', group: 'Limits'},
  {name: 'rateLimits.maxConcurrentDispatches', label: 'Concurrent attempts', kind: notZero(WHOLE), placeholder: '1000'},
  {
    name: 'retryConfig.maxAttempts',
    label: 'Maximum attempts',
    kind: notZero(WHOLE),
    placeholder: '100',
    group: 'Retries',
    hint: 'After this many attempts, a task becomes a dead letter. Enter -1 for no limit.',
  },
  {
    name: 'retryConfig.maxRetryDuration',
    label: 'Retry duration',
    kind: {...DURATION, parse: (text) => `${SECONDS.parse(text)}s`}, // the API would cut off a fraction
    placeholder: 'None',
    hint: 'If set, a task is retried for at least this long, even beyond the maximum attempts.',
  },
  {name: 'retryConfig.minBackoff', label: 'Minimum backoff', kind: notZero(DURATION), placeholder: '100ms'},
  {name: 'retryConfig.maxBackoff', label: 'Maximum backoff', kind: notZero(DURATION), placeholder: '1h'},
  {name: 'retryConfig.maxDoublings', label: 'Doublings of the backoff', kind: notZero(WHOLE), placeholder: '16'},
  ...QUEUE_OPTIONS,
];
const METHODS = ['POST', 'GET', 'PUT', 'PATCH', 'DELETE', 'HEAD', 'OPTIONS'];

export const createQueue = async () =>
  ask({
    title: 'Create a queue',
    action: 'Create queue',
    fields: [
      idField('webhooks'),
      projectField(defaultProject()),
      LOCATION_FIELD,
      await prepare(presetField(QUEUE_SETTINGS)),
      ...fieldsOf(QUEUE_SETTINGS),
    ],
    async submit(values) {
      const parent = `projects/${values.project}/locations/${values.location}`;
      const queue = await post(`${tasksPath(parent)}/queues`, {
        ...applyChanges(QUEUE_SETTINGS, values).resource,
        name: `${parent}/queues/${values.id}`,
      });
      goAfterDialog('queue', {name: queue.name});
      return `Created the queue ${values.id}.`;
    },
  });

/** Whether a queue has the burst size that follows from its rate, as in DerivedBurst of src/core/tasks/commands/queue_config.cc.
 * The console cannot read `limits.derived_burst_span`, so on a server that changes it, a derived size counts as chosen.
 * @param {import('./api.js').Json} queue */
const hasDerivedBurst = ({rateLimits: {maxBurstSize, maxDispatchesPerSecond: rate}}) => maxBurstSize === Math.max(10, Math.floor(rate * 0.2 + 1e-9));

/** @param {string} name */
export async function editQueue(name) {
  const [before, preset] = await prepare(Promise.all([get(tasksPath(name)), presetField(QUEUE_SETTINGS)]));
  return ask({
    title: `Edit ${idOf(name)}`,
    action: 'Save',
    fields: [preset, ...fieldsOf(QUEUE_SETTINGS, before)],
    async submit(values) {
      const current = await getAgain(tasksPath(name), before); // an update would create a queue that was deleted meanwhile
      const {
        resource: {rateLimits, retryConfig, httpTarget},
        paths,
      } = applyChanges(QUEUE_SETTINGS, values, before, current);
      if (!paths.length) return 'Nothing was changed.';
      // A new rate replaces the burst size, unless the update names that too, which only v2beta3 can.
      if (paths.includes('rateLimits.maxDispatchesPerSecond') && !hasDerivedBurst(current)) paths.push('rateLimits.maxBurstSize');
      await call('PATCH', `/v2beta3/${pathOf(name)}?updateMask=${paths.join()}`, {name, rateLimits, retryConfig, httpTarget});
      return `Saved the settings of ${idOf(name)}.`;
    },
  });
}

/** @param {string} name @param {boolean} isRunning */
export async function setRunning(name, isRunning) {
  await post(`${tasksPath(name)}:${isRunning ? 'resume' : 'pause'}`);
  return `${isRunning ? 'Resumed' : 'Paused'} ${idOf(name)}.`;
}

/** @param {string} name */
export async function purgeQueue(name) {
  const {tasks, in_flight} = await prepare(explainQueue(name));
  return ask({
    title: `Purge ${idOf(name)}?`,
    action: 'Purge queue',
    isDangerous: true,
    text: `This permanently deletes all tasks of ${idOf(name)} in ${placeOf(name)}. It now has ${counted(tasks, 'task')}. Dead letters are kept.`,
    fields: in_flight ? [{name: 'cancel', type: 'checkbox', label: `Also abort ${counted(in_flight, 'open request')}`}] : [],
    async submit({cancel}) {
      await (cancel ? command('queues:purge', {queue: name, cancel_attempts: true}) : post(`${tasksPath(name)}:purge`));
      return `Purged ${idOf(name)}.`;
    },
  });
}

/** @param {string} name */
export async function deleteQueue(name) {
  const queue = await prepare(explainQueue(name));
  return ask({
    title: `Delete ${idOf(name)}?`,
    action: 'Delete queue',
    isDangerous: true,
    text:
      `This permanently deletes the queue ${idOf(name)} in ${placeOf(name)}, with ${counted(queue.tasks, 'task')} and ` +
      `${counted(queue.dead_letters, 'dead letter')}. Its history and the settings of its keys are deleted too.`,
    async submit() {
      await call('DELETE', tasksPath(name));
      goAfterDialog('queues');
      return `Deleted the queue ${idOf(name)}.`;
    },
  });
}

/** @param {{method?: string, url?: string, headers?: Record<string, string>, text?: string}} request
 * @returns {import('./dialogs.js').Field[]} */
export const requestFields = (request) => [
  {name: 'url', label: 'URL', type: 'url', value: request.url, required: true, placeholder: 'https://example.com/hooks'},
  {
    name: 'method',
    apiName: 'httpMethod',
    label: 'Method',
    value: request.method ?? 'POST',
    choices: Object.fromEntries(METHODS.map((each) => [each, each])),
  },
  {name: 'headers', label: 'Headers', rows: 3, value: pairsText(request.headers), hint: 'Write one header per line, as Name: value.', check: checkHeaders},
  {name: 'body', label: 'Body', rows: 6, value: request.text},
];

/** @param {import('./dialogs.js').Values} values of requestFields */
export function requestOf({method, url, headers, body}) {
  if (body && !['POST', 'PUT', 'PATCH'].includes(method)) throw fieldProblem('body', `A ${method} request cannot have a body.`);
  return {httpMethod: method, url, headers: parsePairs(headers), body: toBase64(body)};
}

/** Creates the task of one form, which the user may submit again after a lost response. */
export class TaskCreation {
  /** The last request without a response, and when it was sent. @type {{name: string, time: string} | undefined} */
  lost;

  /** @param {string} queue */
  constructor(queue) {
    this.queue = queue;
  }

  /** The task that an earlier submission has created, if any. @returns {Promise<{name: string} | undefined>} */
  async earlier() {
    if (!this.lost) return undefined;
    const task = await optional(explainTask(this.lost.name));
    if (task.refusal || Date.parse(task.create_time) < Date.parse(this.lost.time)) return undefined;
    warn(`The first submission had already created ${idOf(task.name)}, so later changes to the form were not applied.`);
    return task;
  }

  /** @param {{name: string} & import('./api.js').Json} task @param {number} [delay] in seconds @returns {Promise<{name: string}>} */
  async create(task, delay) {
    const {now} = await explainQueue(this.queue);
    try {
      await post(`${tasksPath(this.queue)}/tasks`, {task: {...task, scheduleTime: delay ? later(now, delay) : undefined}});
      return task;
    } catch (error) {
      if (mayHaveArrived(error)) this.lost = {name: task.name, time: now};
      throw error;
    }
  }
}

/** @param {string} queue */
export function createTask(queue) {
  const creation = new TaskCreation(queue);
  // An id that the server generated would be lost with its response.
  const generatedId = `console-${crypto.getRandomValues(new BigUint64Array(1))[0].toString(36)}`;
  return ask({
    title: `Create a task in ${idOf(queue)}`,
    action: 'Create task',
    fields: [
      ...requestFields({headers: {'Content-Type': 'application/json'}}),
      {name: 'id', apiName: 'name', label: 'Name', placeholder: 'Generated', isHalf: true, check: checkId},
      {name: 'delay', apiName: 'scheduleTime', label: 'Delay', placeholder: 'None', hint: 'Such as 30s, 5m or 2d.', isHalf: true, check: parseDuration},
    ],
    async submit(values) {
      const task = {name: `${queue}/tasks/${values.id || generatedId}`, httpRequest: requestOf(values)};
      const {name} = (await creation.earlier()) ?? (await creation.create(task, parseDuration(values.delay)));
      return `Created the task ${idOf(name)}.`;
    },
  });
}

/** Why the user may not want to run a task now, if there is a reason. @param {Admin.Task} task */
function doubtOf({state, dispatch_count: attempts}) {
  if (state === 'IN_FLIGHT') return 'An attempt of this task is still in flight. If you run it now, the receiver gets it a second time.';
  if (state !== 'SCHEDULED' || attempts) return '';
  return 'This task is scheduled for later. If you run it now, it will not be sent at that time, and a failed attempt is retried as usual.';
}

/** @param {Admin.Task} shown */
export const runTask = (shown) =>
  askIfInDoubt({
    title: `Run ${titleOf(shown)} now?`,
    action: 'Run task',
    async doubt() {
      const current = await optional(explainTask(shown.name));
      return doubtOf(current.refusal ? shown : current);
    },
    async submit() {
      await post(`${tasksPath(shown.name)}:run`);
      return `Started an attempt of ${idOf(shown.name)}.`;
    },
  });

/** Replays one finished task, and opens the search, which shows it with its copies.
 * @param {Admin.Task} task */
export function replayTask(task) {
  const {name, history_id: historyId = ''} = task;
  const id = titleOf(task);
  const warning = task.state === 'DELETED' ? 'Someone deleted this task so that it would not be sent. ' : '';
  // One id for the dialog, so that submitting it again after an error creates no second copy.
  const request = {queue: parentOf(name), ids: [historyId], replay_id: Date.now().toString(36)};
  return ask({
    title: `Replay ${id}?`,
    action: 'Replay task',
    text: `${warning}This sends the same request again, as a new task. The copy gets a new webhook-id unless the request sets its own, so the receiver may process it a second time.`,
    async submit() {
      const {missing} = await command('tasks:replay', request);
      if (missing) throw new Problem('The history no longer has this request, so it cannot be replayed.');
      goAfterDialog('find-task', {find: originalId(idOf(name)), all: '1'});
      return `Created a copy of ${id}.`;
    },
  });
}

/** @param {Admin.Task} task @param {() => void} [then] */
export const deleteTask = (task, then) =>
  ask({
    title: `Delete ${titleOf(task)}?`,
    action: 'Delete task',
    isDangerous: true,
    text: `This permanently deletes the task ${titleOf(task)}.`,
    async submit() {
      await call('DELETE', tasksPath(task.name));
      then?.();
      return `Deleted the task ${titleOf(task)}.`;
    },
  });
