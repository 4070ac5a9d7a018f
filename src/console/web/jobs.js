// SPDX-License-Identifier: Apache-2.0
// The list of recurring jobs, and the page of one job.

import {notLoaded, query, rows} from './api.js';
import {attemptsView, requestLine} from './attempts.js';
import {Choice, Pager, Search} from './controls.js';
import {errorView} from './dialogs.js';
import {h} from './dom.js';
import {icon} from './icons.js';
import {createJob, deleteJob, editJob, localTime, readJob, runJob, setJobPaused} from './job_actions.js';
import {NO_MATCH} from './lists.js';
import {address, parameter} from './live.js';
import {mayExplain} from './permissions.js';
import {session} from './session.js';
import {capitalised, count, idOf, latency, placeOf, sentence} from './text.js';
import {action, ago, badge, card, clipped, empty, facts, heading, link, nameCell, table} from './widgets.js';

/** @type {Record<string, import('./widgets.js').Tone>} */
const TONES = {SCHEDULED: 'good', RUNNING: 'good', OVERDUE: 'warn', FAILING: 'bad'};
const NO_JOBS = empty('clock', 'No jobs yet', 'A job sends a request or publishes a message on a schedule.');

/** @param {Admin.Job} job */
const statusBadge = ({status}) => badge(capitalised(status.toLowerCase()), TONES[status] ?? 'calm');

/** @param {Admin.Job} job */
const jobRow = (job) => ({
  key: job.name,
  cells: [
    [nameCell('job', job.name), job.description && h('small', {}, job.description)],
    statusBadge(job),
    [clipped(job.schedule), h('small', {}, job.time_zone)],
    ago(job.next_runs[0], job.now),
    ago(job.last_success_time, job.now),
  ],
});

/** @returns {import('./live.js').Page} */
export function jobs() {
  const pager = new Pager();
  const search = new Search('Find jobs', 'Find by name or description', pager.restart);
  const shown = new Choice('Status', {all: 'All jobs', failing: 'Failing jobs'}, pager.restart);
  const columns = [{title: 'Job', style: 'name'}, {title: 'Status'}, {title: 'Schedule', style: 'wide'}, {title: 'Next run'}, {title: 'Last success'}];
  /** @type {Admin.JobPage} */
  let found = notLoaded();
  return {
    title: 'Jobs',
    section: 'jobs',
    async load() {
      const {token} = pager;
      found = await query('jobs:list', {project: session.project, filter: search.value, failing: shown.value === 'failing', page_token: token});
      pager.loaded(token, found.next_page_token);
    },
    view: () => [
      heading({
        title: 'Jobs',
        actions: [
          action(['cloudscheduler.jobs.create'], 'Schedule a request', () => createJob('httpTarget'), {icon: 'plus', style: 'primary'}),
          action(['cloudscheduler.jobs.create'], 'Schedule a message', () => createJob('pubsubTarget'), {icon: 'plus'}),
        ],
      }),
      rows(found.unavailable_shards).map(({reason}) => errorView(`The list is incomplete: ${reason}.`)),
      h(
        'div',
        {class: 'card'},
        h('div', {class: 'head'}, search.view(), shown.list()),
        table('Jobs', columns, found.jobs.map(jobRow), search.value || pager.token || shown.value === 'failing' ? NO_MATCH : NO_JOBS),
        pager.view(),
      ),
    ],
  };
}

/** @param {Admin.Job} job */
function jobActions({name, status}) {
  const isPaused = status === 'PAUSED';
  return [
    action(['cloudscheduler.jobs.run', name], 'Run now', () => runJob(name), isPaused ? {} : {icon: 'play', style: 'primary'}),
    isPaused
      ? action(['cloudscheduler.jobs.enable', name], 'Resume', () => setJobPaused(name, false), {icon: 'play', style: 'primary'})
      : action(['cloudscheduler.jobs.pause', name], 'Pause', () => setJobPaused(name, true), {icon: 'pause'}),
    action([['cloudscheduler.jobs.get', 'cloudscheduler.jobs.update'], name], 'Edit', () => editJob(name)),
    action(['cloudscheduler.jobs.delete', name], 'Delete', () => deleteJob(name), {style: 'danger'}),
  ];
}

/** @param {string} title @param {string[]} columns @param {import('./dom.js').Child[][]} lines @param {string} otherwise */
const tableCard = (title, columns, lines, otherwise) =>
  card(
    title,
    null,
    table(title, columns.map((column) => ({title: column, style: column === 'Details' ? 'wide' : ''})), lines.map((cells, index) => ({key: String(index), cells})), empty('clock', otherwise)),
  );

/** The server keeps a response only for the last attempt, and only if that failed. @param {Admin.Job} job */
function responseCard({attempts, now}) {
  const last = attempts.at(-1);
  return last?.response && card('Response', null, attemptsView([{...last, title: 'Last attempt', time: last.dispatch_time}], now, null));
}

/** @param {Admin.Job} job */
const jobView = (job) => [
  heading({
    title: idOf(job.name),
    trail: [h('a', {href: address('jobs')}, 'Jobs'), placeOf(job.name)],
    badge: statusBadge(job),
    about: job.status === 'PAUSED' ? 'The job does not run until you resume it.' : sentence(job.summary, job.now),
    actions: jobActions(job),
  }),
  job.warnings.map(({text}) => h('p', {class: 'banner info'}, icon('info'), sentence(text, job.now))),
  card(
    job.description || 'Job',
    null,
    facts([
      ['Schedule', `${job.schedule} (${job.time_zone})`],
      ['Target', job.topic ? link('topic', job.topic) : job.url && requestLine(job.method ?? '', job.url)],
      ['Runs', `${count(job.runs_succeeded)} succeeded, ${count(job.runs_failed)} failed, ${count(job.runs_skipped)} skipped${job.runs_cancelled ? `, ${count(job.runs_cancelled)} cancelled` : ''}`],
      ['Last success', ago(job.last_success_time, job.now)],
    ]),
  ),
  responseCard(job),
  mayExplain(job.name) && tableCard(
    'Last attempts',
    ['Started', 'Outcome', 'Latency', 'Details'],
    [...job.attempts].reverse().map((each) => [
      ago(each.dispatch_time, job.now),
      each.succeeded ? badge('Succeeded', 'good') : badge('Failed', 'bad'),
      latency(each.latency_seconds),
      each.http_status ? clipped(each.text) : each.text,
    ]),
    'No attempt has ended yet',
  ),
  rows(job.skips).length > 0 &&
    tableCard(
      'Skipped runs',
      ['Last', 'Runs', 'Details'],
      [...rows(job.skips)].reverse().map((each) => [ago(each.last_time, job.now), count(each.count), `${each.text}.`]),
      '',
    ),
  tableCard('Next runs', [`Time in ${job.time_zone}`, 'Due'], job.next_runs.map((time) => [localTime(time), ago(time, job.now)]), 'No run is scheduled'),
];

/** @returns {import('./live.js').Page} */
export function job() {
  const name = parameter('name');
  /** @type {Admin.Job} */
  let found = notLoaded();
  return {
    title: idOf(name),
    section: 'jobs',
    async load() {
      found = await readJob(name);
    },
    view: () => jobView(found),
  };
}
