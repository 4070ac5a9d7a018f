// SPDX-License-Identifier: Apache-2.0
// What can be done with recurring jobs. Each action returns the notice of its result.

import {call, command, explainJob, get, jobPath, post, query} from './api.js';
import {ask, askIfInDoubt, goAfterDialog, prepare} from './dialogs.js';
import {h} from './dom.js';
import {icon} from './icons.js';
import {checkMove, moveFields} from './moved_target.js';
import {mayExplain} from './permissions.js';
import {defaultProject} from './session.js';
import {applyChanges, BYTES, checkName, DURATION, fieldsOf, idField, LOCATION_FIELD, notZero, PAIRS, projectField, TEXT, WHOLE} from './settings.js';
import {capitalised, checkHeaders, idOf, placeOf, Problem, projectOf} from './text.js';

/** @typedef {import('./settings.js').Setting} Setting */

/** @param {string} text @param {string} initial */
const checkJobHeaders = (text, initial) => checkHeaders(text, initial, /^x-cloudscheduler(-jobname|-scheduletime)?$/i);
const METHODS = Object.fromEntries(['POST', 'GET', 'PUT', 'PATCH', 'DELETE', 'HEAD', 'OPTIONS'].map((each) => [each, each]));

/** @type {Setting[]} */
const SCHEDULE = [
  {name: 'description', label: 'Description', kind: TEXT, placeholder: 'None', isHalf: false},
  {name: 'schedule', label: 'Schedule', kind: TEXT, required: true, placeholder: '30 6 * * 1-5', hint: 'Or in English: every 5 minutes.'},
  {name: 'timeZone', label: 'Time zone', kind: TEXT, placeholder: 'UTC', suggestions: Intl.supportedValuesOf('timeZone')},
];

/** @param {string} target @returns {Setting[]} */
const requestSettings = (target) => [
  {name: `${target}.httpMethod`, label: 'Method', kind: TEXT, choices: METHODS},
  {name: 'attemptDeadline', label: 'Attempt deadline', kind: notZero(DURATION), placeholder: target === 'httpTarget' ? '3m' : '10m'},
  {name: `${target}.headers`, label: 'Headers', kind: PAIRS, hint: 'One name: value per line.', check: checkJobHeaders},
  {name: `${target}.body`, label: 'Body', kind: BYTES},
];

/** By the field of the job that has the target. @type {Record<string, Setting[]>} */
const TARGETS = {
  httpTarget: [
    {name: 'httpTarget.uri', label: 'URL', kind: TEXT, type: 'url', required: true, isHalf: false, group: 'Request'},
    ...requestSettings('httpTarget'),
  ],
  appEngineHttpTarget: [
    {name: 'appEngineHttpTarget.relativeUri', label: 'Path', kind: TEXT, placeholder: '/', group: 'Request to App Engine'},
    {name: 'appEngineHttpTarget.appEngineRouting.service', label: 'Service', kind: TEXT, placeholder: 'default'},
    ...requestSettings('appEngineHttpTarget'),
  ],
  pubsubTarget: [
    {name: 'pubsubTarget.topicName', label: 'Topic', kind: TEXT, required: true, isHalf: false, group: 'Message', check: checkName},
    {name: 'pubsubTarget.data', label: 'Data', kind: BYTES},
    {name: 'pubsubTarget.attributes', label: 'Attributes', kind: PAIRS, hint: 'One name: value per line.'},
  ],
};

/** @type {Setting[]} */
const RETRIES = [
  {name: 'retryConfig.retryCount', label: 'Retries of a run', kind: WHOLE, placeholder: '0', hint: 'At most 5.', group: 'Retries'},
  {name: 'retryConfig.maxRetryDuration', label: 'Retry duration', kind: DURATION, placeholder: 'None'},
  {name: 'retryConfig.minBackoffDuration', label: 'Minimum backoff', kind: notZero(DURATION), placeholder: '5s'},
  {name: 'retryConfig.maxBackoffDuration', label: 'Maximum backoff', kind: notZero(DURATION), placeholder: '1h'},
  {name: 'retryConfig.maxDoublings', label: 'Doublings of the backoff', kind: notZero(WHOLE), placeholder: '5'},
];

/** @param {string} target */
const settingsOf = (target) => [...SCHEDULE, ...TARGETS[target], ...RETRIES];

/** A time of the admin API, in the zone of its job. @param {string} time */
export const localTime = (time) => time.slice(0, 16).replace('T', ' ');

const PREVIEW = {
  after: 'timeZone',
  /** @param {import('./dialogs.js').Values} values */
  async view({schedule, timeZone}) {
    if (!schedule) return h('p', {class: 'note'}, icon('clock'), 'The next runs appear here.');
    const {next_runs, warnings} = await query('jobs:preview', {schedule, time_zone: timeZone});
    return [
      h('p', {class: 'note'}, icon('clock'), `Next runs in ${timeZone || 'UTC'}: ${next_runs.map(localTime).join(', ')}`),
      warnings.map((text) => h('p', {class: 'note'}, icon('alert'), `${capitalised(text)}.`)),
    ];
  },
};

/** Completes a short name of the topic. @param {import('./api.js').Json} job @param {string} name */
function named(job, name) {
  const topic = job.pubsubTarget?.topicName;
  if (topic && !topic.includes('/')) job.pubsubTarget.topicName = `projects/${projectOf(name)}/topics/${topic}`;
  return {...job, name};
}

/** @param {'httpTarget' | 'pubsubTarget'} target */
export const createJob = (target) =>
  ask({
    title: target === 'httpTarget' ? 'Create a job that sends a request' : 'Create a job that publishes a message',
    action: 'Create job',
    fields: [
      idField('nightly-report'),
      projectField(defaultProject()),
      LOCATION_FIELD,
      ...fieldsOf(settingsOf(target)).map((field) => (field.choices ? {...field, value: 'POST'} : field)),
    ],
    preview: PREVIEW,
    async submit(values) {
      const parent = `projects/${values.project}/locations/${values.location}`;
      const {resource} = applyChanges(settingsOf(target), values);
      const job = await post(`${jobPath(parent)}/jobs`, named(resource, `${parent}/jobs/${values.id}`));
      goAfterDialog('job', {name: job.name});
      return `Created the job ${values.id}.`;
    },
  });

/** @param {import('./api.js').Json} job */
const requestOfJob = ({httpTarget}) => ({...httpTarget, url: httpTarget?.uri});

/** @param {string} name */
export async function editJob(name) {
  const before = await prepare(get(jobPath(name)));
  const target = Object.keys(TARGETS).find((each) => each in before) ?? 'httpTarget';
  return ask({
    title: `Edit ${idOf(name)}`,
    action: 'Save',
    fields: fieldsOf(settingsOf(target), before).flatMap((each) => (each.name === 'httpTarget.uri' ? [each, ...moveFields(before.httpTarget)] : [each])),
    preview: PREVIEW,
    async submit(values) {
      const current = await get(jobPath(name));
      if (!(target in current)) throw new Problem('Someone has changed the kind of this job in the meantime. Cancel, and edit it again.');
      const {resource, paths} = applyChanges(settingsOf(target), values, before, current);
      if (!paths.length) return 'Nothing was changed.';
      checkMove('httpTarget.uri', values, requestOfJob(current), requestOfJob(resource), `sluice jobs update ${name} --service-account ''`);
      await call('PATCH', `${jobPath(name)}?updateMask=${paths.join()}`, named(resource, name));
      return `Saved the settings of ${idOf(name)}.`;
    },
  });
}

/** A job's explanation or, if the viewer may not ask for that, its row in the list, which lacks the attempts. @param {string} name */
export async function readJob(name) {
  if (mayExplain(name)) return explainJob(name);
  const found = (await query('jobs:list', {project: projectOf(name), filter: name})).jobs.find((each) => each.name === name);
  if (!found) throw new Problem(`The job ${idOf(name)} does not exist.`, 404);
  return found;
}

/** @param {string} name */
export const runJob = (name) =>
  askIfInDoubt({
    title: `Run ${idOf(name)} now?`,
    action: 'Run job',
    async doubt() {
      const {status} = await readJob(name);
      return status === 'RUNNING' ? 'An attempt of this job is still in flight. If you run it now, the receiver gets a second request.' : '';
    },
    async submit() {
      await command('jobs:run', {job: name});
      return `Started a run of ${idOf(name)}.`;
    },
  });

/** @param {string} name @param {boolean} isPaused */
export async function setJobPaused(name, isPaused) {
  await post(`${jobPath(name)}:${isPaused ? 'pause' : 'resume'}`);
  return `${isPaused ? 'Paused' : 'Resumed'} ${idOf(name)}.`;
}

/** @param {string} name */
export const deleteJob = (name) =>
  ask({
    title: `Delete ${idOf(name)}?`,
    action: 'Delete job',
    isDangerous: true,
    text: `This permanently deletes the job ${idOf(name)} in ${placeOf(name)}, and cancels its retries.`,
    async submit() {
      await call('DELETE', jobPath(name));
      goAfterDialog('jobs');
      return `Deleted the job ${idOf(name)}.`;
    },
  });
