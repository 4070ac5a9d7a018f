// SPDX-License-Identifier: Apache-2.0
// Task: why it waits or how it ended, its request, and its attempts. If several tasks have had its name, the parameter `letter`
// selects a dead letter, and `entry` with `ended` selects an entry of the history.

import {explainQueue, explainTask, get, notLoaded, optional, query, rows, tasksPath} from './api.js';
import {attemptsView, failureText, headerOf, requestCard, requestLine} from './attempts.js';
import {goAfterDialog} from './dialogs.js';
import {h} from './dom.js';
import {deleteLetters, redriveLetters} from './letter_list.js';
import {address, cache, parameter} from './live.js';
import {may, mayExplain} from './permissions.js';
import {deleteTask, replayTask, runTask} from './queue_actions.js';
import {isCredential, secretsButton, shownUrl} from './secrets.js';
import {taskLetters} from './task_letters.js';
import {LOOKUP_MS, lookUpTask} from './task_search.js';
import {count, counted, dateAndAge, idOf, later, latency, originalId, parentOf, sentence, titleOf} from './text.js';
import {evidence, reasonsOf, statusBadge, toneOf, waitOf, whyPanel} from './why.js';
import {action, card, empty, facts, heading, keyLink, link, refused} from './widgets.js';

/** @typedef {import('./api.js').Json} Json */

/** `namesake`: the latest task with the same name, if that is another one. @typedef {Admin.Task & Admin.DeadLetter & {namesake?: Admin.Task}} Details */

const REQUEST_MS = 60_000;
/** How many of the latest failures the history keeps. */
const FAILURES_AT_END = 7;
const SENT_AGAIN = 'A later task has the same name, for example after a redrive. Its page shows the request.';
const NOT_READABLE = 'The history has this request, but you do not have permission to read it.';
const NOT_KEPT = "The headers and body were not kept, so this task cannot be replayed. To keep them from now on, set the queue's history to Full.";

/** Whether only a summary of the task is left. @param {Details} task */
const isFinished = (task) => task.state === 'COMPLETED' || Boolean(task.history_id);

/** Whether the task failed, and a redrive has since put it back into its queue. @param {Details} task */
const isRedriven = (task) => Boolean(task.redriven_as ?? (['EXHAUSTED', 'EXPIRED'].includes(task.state) && task.namesake?.redriven_from));

/** @param {string} url */
const originOf = (url) => (URL.canParse(url) ? new URL(url).origin : url);

/** The attempts that the server knows of, the latest first. @param {Details} task */
function attemptsOf(task) {
  /** @type {import('./attempts.js').Attempt[]} */
  const attempts = rows(task.attempts).map((each) => ({...each, time: each.dispatch_time}));
  const last = attempts.at(-1);
  if (last && !last.http_status) last.message ??= task.last_message ?? task.last_attempt?.response_status?.message;
  if (task.state === 'IN_FLIGHT') attempts.push({isInFlight: true, time: task.last_attempt.dispatch_time});
  // A failure is among the attempts already, unless an earlier release has recorded it.
  const isSuccess = task.state === 'COMPLETED';
  if (task.latency_seconds !== undefined && (isSuccess || !last)) {
    const {http_status, latency_seconds, sent_url: url} = task;
    attempts.push({isSuccess, time: later(task.end_time, -latency_seconds), http_status, latency_seconds, url});
  }
  const total = Math.max(task.dispatch_count, attempts.length);
  const numbered = attempts.map((each, i) => ({...each, title: `Attempt ${total - attempts.length + i + 1}`}));
  // The history keeps the first failure and the latest ones.
  if (task.history_id && task.attempts.length > FAILURES_AT_END && total > attempts.length) {
    numbered[0] = {...attempts[0], title: 'Attempt 1', missingAfter: total - attempts.length};
  }
  return numbered.reverse();
}

/** @param {Details} task which `no-retry` has ended @param {import('./attempts.js').Attempt[]} attempts */
const noRetryText = (task, attempts) =>
  `The receiver responded with ${attempts[0]?.http_status ?? task.http_status}, and the queue is set not to retry that status. `;

class Task {
  section = 'queues';
  name = parameter('name');
  title = idOf(this.name);
  queue = parentOf(this.name);
  /** The explanation; of a dead letter, with the members of its row. @type {Details} */
  task = notLoaded();
  /** The task that has taken its place, if any. @type {Partial<Admin.Task> | undefined} */
  successor = undefined;
  /** @type {Json} */
  request = {};
  /** @type {ReturnType<typeof cache<Json>>} */
  cached = cache(REQUEST_MS);
  /** The User-Agent that the queue sends in place of the stored one, if any. */
  userAgent = '';
  /** @type {ReturnType<typeof cache<Admin.Queue>>} */
  cachedQueue = cache(REQUEST_MS);
  /** @type {ReturnType<typeof cache<Admin.Task>>} */
  cachedTask = cache(LOOKUP_MS);

  async find() {
    const id = parameter('letter');
    const [task, page] = await Promise.all([
      mayExplain(this.name) ? explainTask(this.name) : this.cachedTask('', () => lookUpTask(this.name)),
      id ? query('dead-letters:list', {queue: this.queue, ids: [id]}) : undefined,
    ]);
    if (parameter('entry') && parameter('entry') !== task.history_id) return this.findEntry(task);
    const letter = page?.dead_letters[0];
    if (letter?.name !== this.name || letter.id === task.dead_letter?.id) return {...task, ...task.dead_letter};
    return /** @type {Details} */ ({...letter, now: task.now, state: 'DEAD_LETTER'});
  }

  /** An earlier end of a task with this name. `latest` stands in if the history no longer has that one, or if it is the same.
   * @param {Admin.Task} latest @returns {Promise<Details>} */
  async findEntry(latest) {
    const ended = parameter('ended');
    const isLatest = latest.end_time === ended || Number.isNaN(Date.parse(ended));
    const range = isLatest ? undefined : {from: ended, before: later(ended, 0.002), page_size: 1000};
    const page = range && (await query('tasks:history', {queue: this.queue, ...range}));
    const entry = page?.tasks.find((each) => each.history_id === parameter('entry') && each.name === this.name);
    return /** @type {Details} */ (entry ? {...entry, now: latest.now, namesake: latest} : {...latest, ...latest.dead_letter});
  }

  /** The request as it was created. @param {Details} task @returns {Promise<Json>} */
  async readOwnRequest(task) {
    if (task.state === 'DEAD_LETTER') {
      const {
        dead_letters: [letter],
      } = await query('dead-letters:list', {queue: this.queue, ids: [task.id], view: 'FULL'});
      return {...letter, headers: letter?.headers ?? {}};
    }
    const full = await get(`${tasksPath(this.name)}?responseView=FULL`);
    const {url, headers = {}, body = '', oidcToken, oauthToken} = full.httpRequest ?? full.appEngineHttpRequest;
    return {url, headers, body, has_token: Boolean(oidcToken ?? oauthToken)};
  }

  /** The same, with what its queue and its key change. @param {Details} task @returns {Promise<Json>} */
  async readRequest(task) {
    const [{httpTarget = {}}, request] = await Promise.all([optional(get(tasksPath(this.queue))), this.readOwnRequest(task)]);
    const key = task.key ?? headerOf(request.headers, 'Sluice-Key');
    const page = key && may(['sluice.keys.list', this.queue]) ? await optional(query('keys:list', {queue: this.queue, idle: true, key})) : undefined;
    const overrides = rows(httpTarget.headerOverrides).map(({header}) => `${header?.key}: ${header?.value}`);
    return {
      ...request,
      key,
      isOverridden: Object.keys(httpTarget).some((name) => name !== 'headerOverrides') || overrides.some((line) => !/^sluice-/i.test(line)),
      isSigned: overrides.some((line) => /^sluice-sign:/i.test(line)) || Boolean(page?.keys?.[0]?.settings.sign),
    };
  }

  async load() {
    const [task, queue] = await Promise.all([this.find(), this.cachedQueue('', async () => (mayExplain(this.queue) ? optional(explainQueue(this.queue)) : notLoaded()))]);
    this.userAgent = queue.user_agent ?? '';
    this.request = isFinished(task)
      ? {...task.request}
      : await this.cached(`${task.id} ${task.create_time}`, () => optional(this.readRequest(task)));
    this.successor = task.redriven_as ? await optional(explainTask(task.redriven_as)) : task.namesake;
    this.task = task;
    this.title = titleOf(task);
  }

  actions() {
    const {name, queue, task} = this;
    const copies = h('a', {class: 'button', href: address('find-task', {find: originalId(idOf(name)), all: '1'})}, 'Find its copies');
    const next = this.successor?.name;
    if (next) return h('a', {class: 'button', href: address('task', {name: next})}, 'Show what happened next');
    if (isFinished(task)) {
      const isDeleted = task.state === 'DELETED';
      const needs = ['sluice.history.replay', ...(isDeleted ? ['cloudtasks.tasks.create'] : [])];
      const style = isDeleted || isRedriven(task) ? undefined : 'primary';
      return [copies, task.replayable && action([needs, queue], 'Replay', () => replayTask(task), {icon: 'send', style})];
    }
    if (task.state !== 'DEAD_LETTER') {
      return [
        action(['cloudtasks.tasks.run', name], 'Run now', () => runTask(task), {icon: 'play', style: 'primary'}),
        action(['cloudtasks.tasks.delete', name], 'Delete', () => deleteTask(task, () => goAfterDialog('queue', {name: queue})), {style: 'danger'}),
      ];
    }
    const source = taskLetters(queue, (successor) =>
      successor ? goAfterDialog('task', {name: successor}) : goAfterDialog('dead-letters', {name: queue}),
    );
    const selection = {which: {ids: [task.id]}, count: 1, names: [this.title]};
    return [
      copies,
      action(['sluice.deadLetters.redrive', queue], 'Redrive', () => redriveLetters(source, selection), {icon: 'redrive', style: 'primary'}),
      action([source.editNeeds, queue], 'Edit and redrive', () => source.edit(task.id), {icon: 'edit'}),
      action(['sluice.deadLetters.delete', queue], 'Delete', () => deleteLetters(source, selection), {style: 'danger'}),
    ];
  }

  /** @param {import('./attempts.js').Attempt[]} attempts */
  why(attempts) {
    const {task} = this;
    const tone = toneOf(task.state);
    const tries = counted(task.dispatch_count, 'attempt');
    if (task.state === 'COMPLETED') {
      return whyPanel({
        tone,
        headline: `Completed after ${tries}`,
        text: h('p', {}, `The target responded with ${task.http_status} after ${latency(task.latency_seconds)}.`),
      });
    }
    if (isFinished(task)) {
      const state = this.successor?.state;
      const next = state && h('p', {}, isRedriven(task) ? 'The redriven task is now: ' : 'A later task with the same name is now: ', statusBadge(state));
      const text = [h('p', {}, sentence(task.summary, task.now)), next];
      return whyPanel(isRedriven(task) ? {tone: 'calm', icon: 'redrive', headline: 'Redriven', text} : {tone, headline: 'Not delivered', text});
    }
    const failure = attempts.find((each) => !each.isInFlight);
    const words =
      failure &&
      evidence(
        'Last failure',
        failureText(failure) || 'No response',
        task.cause && h('a', {href: address('dead-letters', {name: this.queue, cause: task.cause})}, 'All with this cause'),
      );
    if (task.state !== 'DEAD_LETTER')
      return whyPanel({tone, icon: 'clock', headline: waitOf(task, task.now), text: reasonsOf(task, task.now), evidence: words});
    return whyPanel({
      tone,
      headline: `Failed after ${tries}`,
      evidence: words,
      text: h('p', {}, task.no_retry && noRetryText(task, attempts), 'The task is kept as a dead letter. Once the cause is fixed, redrive it to send it again.'),
    });
  }

  requestView() {
    const {task, request} = this;
    if (request.headers) {
      // The copied command must not take credentials to a host that the server keeps them from.
      const isMoved = request.url && originOf(request.url) !== originOf(task.url);
      const headers = Object.fromEntries(Object.entries(request.headers).filter(([name]) => !(isMoved && isCredential(name))));
      // An App Engine task, whose URL is relative, keeps its own User-Agent.
      const hasQueueAgent = Boolean(this.userAgent) && URL.canParse(task.url);
      if (hasQueueAgent) headers['User-Agent'] = this.userAgent;
      const notes = isFinished(task)
        ? [`This is the request as it was created${hasQueueAgent ? ", with the queue's current User-Agent" : ''}. Settings of its key or queue may have changed what was sent.`]
        : [
            `Each attempt also has the X-CloudTasks headers${request.has_token ? ' and an Authorization header with a new token' : ''}.`,
            isMoved && "The key's URL replaces the task's own. The task's credentials, such as Authorization, are not sent to that address.",
            request.isOverridden && "The queue changes parts of this request before it is sent. See httpTarget in the queue's settings.",
          ];
      // Only signing adds a webhook-id.
      const isSigned = request.isSigned || Boolean(task.webhook_id && !headerOf(headers, 'webhook-id'));
      return requestCard({method: task.method, url: task.url, headers, body: request.body}, notes, isSigned);
    }
    return card(
      'Request',
      secretsButton(task.url, shownUrl(task.url)),
      h(
        'div',
        {class: 'body'},
        task.url && requestLine(task.method, task.url),
        isFinished(task)
          ? h('p', {class: 'soft'}, task.namesake ? SENT_AGAIN : task.replayable ? NOT_READABLE : NOT_KEPT)
          : refused(request),
      ),
    );
  }

  view() {
    const {task} = this;
    const attempts = attemptsOf(task);
    const key = task.key ?? this.request.key;
    const webhookId = task.webhook_id ?? task.own_webhook_id;
    const deadline = task.dispatch_deadline ?? this.request.dispatch_deadline;
    /** @param {string | undefined} time */
    const when = (time) => time && dateAndAge(time, task.now);
    return [
      heading({
        title: this.title,
        badge: statusBadge(isRedriven(task) ? 'REDRIVEN' : task.state),
        actions: this.actions(),
        trail: [
          h('a', {href: address('queues')}, 'Queues'),
          link('queue', this.queue),
          task.state === 'DEAD_LETTER' ? link('dead-letters', this.queue, 'Dead letters') : 'Task',
        ],
      }),
      this.why(attempts),
      h(
        'div',
        {class: 'columns'},
        h('div', {class: 'stack'}, this.requestView()),
        h(
          'div',
          {class: 'stack'},
          card('Attempts', null, attemptsView(attempts, task.now, empty('clock', 'No attempt yet'))),
          card(
            'Details',
            null,
            facts([
              ['Created', when(task.create_time)],
              ['Redriven', task.redriven_from && (task.redriven_from === this.name ? 'From a dead letter with this name' : ['From ', link('task', task.redriven_from)])],
              ['Due', !task.end_time && when(task.schedule_time)],
              ['Ended', when(task.end_time)],
              ['Attempts', count(task.dispatch_count)],
              ['Key', key && keyLink(this.queue, key)],
              ['webhook-id', webhookId && h('code', {}, webhookId)],
              task.sent_url ? ['Last sent to', h('code', {}, shownUrl(task.sent_url))] : ['Destination', task.destination],
              ['Dispatch deadline', deadline !== '0s' && deadline],
              ['Dead letter id', task.id],
              ['Full name', h('code', {}, this.name)],
            ]),
          ),
        ),
      ),
    ];
  }
}

/** @returns {import('./live.js').Page} */
export const task = () => new Task();
