// SPDX-License-Identifier: Apache-2.0
// Key: its health, settings, tasks, dead letters and history. The parameter `name` is its queue.

import {explainQueue, notLoaded, optional, query, rows} from './api.js';
import {failureText} from './attempts.js';
import {Tabs} from './controls.js';
import {h} from './dom.js';
import {HistoryList} from './history_list.js';
import {editKey, eraseKey, retryKey, setKeyPaused} from './key_actions.js';
import {KeyLetterList} from './key_letters.js';
import {keyHeadline, keyRate, unknownKeyAdvice, unknownKeyHeadline} from './key_list.js';
import {address, cache, parameter} from './live.js';
import {may} from './permissions.js';
import {secretsButton, shownUrl} from './secrets.js';
import {session} from './session.js';
import {TaskList} from './task_list.js';
import {between, count, counted, dateAndAge, later, Problem, rateLimit, relative} from './text.js';
import {causeList, evidence, heldBanner, isHeld, reasonLine, statusBadge, toneOf, waitsForReceiver, whyPanel} from './why.js';
import {action, ago, facts, heading, link, searchLink} from './widgets.js';

const QUEUE_MS = 10_000;
/** The end of an attempt is computed from rounded times. */
const SAME_TIME_SECONDS = 0.003;

/** @typedef {{task: string, time: string, text: string, http_status?: number}} Failure */

/** The last failure of a task, if its response was kept. @param {Admin.Task | Admin.DeadLetter} task @returns {Failure[]} */
function failureOf({name, attempts}) {
  const last = attempts.at(-1);
  const response = attempts.findLast((each) => !each.same_response)?.response;
  return last && response ? [{...last, task: name, time: later(last.dispatch_time, last.latency_seconds), text: failureText({...last, response})}] : [];
}

/** What a key's record lacks: whether deliveries are held, whether tasks wait to retry, and the body of a failed response.
 * @param {string} name of the queue @param {Admin.Key | undefined} key */
async function readContext(name, key) {
  const error = key?.health.last_error;
  /** @template T @param {unknown} isNeeded @param {string} permission @param {() => Promise<T>} read */
  const readIf = (isNeeded, permission, read) => (isNeeded && may([permission, name]) ? optional(read()) : undefined);
  const [queue, retrying, letters] = await Promise.all([
    readIf(true, 'sluice.resources.explain', () => explainQueue(name)),
    readIf(error && key.tasks, 'cloudtasks.tasks.list', () => query('tasks:list', {queue: name, key: key?.key, state: 'RETRYING'})),
    readIf(error && key.dead_letters, 'sluice.deadLetters.list', () => query('dead-letters:list', {queue: name, key: key?.key, allow_partial: true})),
  ]);
  const ofQueue = queue?.last_failure;
  const [failure] = [
    ...(ofQueue && ofQueue.key === key?.key ? [{...ofQueue, task: `${name}/tasks/${ofQueue.task}`}] : []),
    ...[...rows(retrying?.tasks), ...rows(letters?.dead_letters)].flatMap(failureOf),
  ]
    .filter((each) => each.http_status === error?.http_status)
    .sort((a, b) => between(a.time, b.time));
  return {isHeld: Boolean(queue && isHeld(queue)), hasRetries: rows(retrying?.tasks).length > 0, failure};
}

/** One line for each cause. @param {Admin.Key} key @param {string} now */
function causesOf({settings, health, waits: [wait], tasks}, now) {
  const streak = health.failing_since && `Every attempt has failed since ${dateAndAge(health.failing_since, now)}.`;
  if (settings.paused) return [streak, 'The key accepts new tasks, but sends nothing until you resume it.'];
  if (wait?.reason === 'SCHEDULED' && wait.until) return [streak, `The next attempt is due ${relative(wait.until, now)}.`];
  if (wait) return [streak, reasonLine(wait, now)];
  return [streak, tasks ? 'Its tasks are being sent.' : 'No task is waiting.'];
}

/** Values side by side, which leaves room for the tabs below.
 * @param {string} title @param {import('./dom.js').Child} tools @param {[string, import('./dom.js').Child][]} list */
const strip = (title, tools, list) => h('section', {class: 'strip'}, h('h2', {}, title), facts(list, 'figures'), tools);

class KeyPage {
  section = 'queues';
  queue = parameter('name');
  name = parameter('key');
  title = this.name;
  /** Absent if nothing is recorded for the key. @type {Admin.Key | undefined} */
  key = undefined;
  /** @type {Admin.KeyPage} */
  page = notLoaded();
  now = '';
  /** @type {Awaited<ReturnType<typeof readContext>>} */
  context = notLoaded();
  /** @type {ReturnType<typeof cache<Awaited<ReturnType<typeof readContext>>>>} */
  cached = cache(QUEUE_MS);
  /** @type {Tabs} */
  tabs = new Tabs({
    'tasks': ['Tasks', () => new TaskList(this.queue, () => true, this.name), ['cloudtasks.tasks.list', this.queue]],
    'dead-letters': ['Dead letters', () => new KeyLetterList(this.queue, this.name), ['sluice.deadLetters.list', this.queue]],
    'history': ['History', () => new HistoryList(this.queue, this.name), ['cloudtasks.tasks.list', this.queue]],
  });

  async load() {
    const {queue, name} = this;
    if (!name) throw new Problem("This link does not name a key. Open one from a queue's Keys tab.", 404);
    const [page] = await Promise.all([query('keys:list', {queue, recent: true, key: name}), this.tabs.load()]);
    const [key] = page.keys;
    this.context = await this.cached(`${key?.health.last_error?.time} ${key?.health.last_success}`, () => readContext(queue, key));
    this.key = key;
    this.page = page;
    this.now = page.now;
  }

  actions() {
    const {queue, name, key} = this;
    const isPaused = Boolean(key?.settings.paused);
    const hasFailed = Boolean(key?.dead_letters || key?.health.failing_since || this.context.hasRetries);
    const erase = ['cloudtasks.tasks.delete', 'sluice.deadLetters.delete', 'cloudtasks.queues.update'];
    return [
      searchLink({name: queue, key: name}),
      action(['sluice.deadLetters.redrive', queue], 'Retry', () => retryKey(queue, name), {
        icon: 'redrive',
        style: hasFailed && !isPaused ? 'primary' : undefined,
      }),
      isPaused
        ? action(['sluice.keys.pause', queue], 'Resume', () => setKeyPaused(queue, name, false), {icon: 'play', style: 'primary'})
        : action(['sluice.keys.pause', queue], 'Pause', () => setKeyPaused(queue, name, true), {icon: 'pause'}),
      action(['sluice.keys.update', queue], 'Edit', () => editKey(queue, name), {icon: 'edit'}),
      action([erase, queue], 'Erase', () => eraseKey(queue, name), {style: 'danger'}),
    ];
  }

  /** The body comes from a task. Among many tasks, that may not be the one that failed last. @param {Admin.KeyError} error */
  lastFailure(error) {
    const {now, context: {failure}} = this;
    if (!failure) return evidence(['Last failure, ', ago(error.time, now)], error.text);
    const isLast = between(failure.time, error.time) < SAME_TIME_SECONDS;
    return evidence([isLast ? 'Last failure, ' : 'An earlier failure, ', ago(failure.time, now)], failure.text, link('task', failure.task, 'Open the task'));
  }

  /** @param {Admin.Key} key */
  why(key) {
    const {now, context: {hasRetries}} = this;
    const error = key.health.last_error;
    const mayRetry = !key.settings.paused && session.hasActions && may(['sluice.deadLetters.redrive', this.queue]);
    return whyPanel({
      tone: key.status === 'HEALTHY' && waitsForReceiver(key) ? 'warn' : toneOf(key.status),
      headline: keyHeadline(key, now),
      text: causeList([...causesOf(key, now), hasRetries && mayRetry && 'Failed tasks are waiting for their next attempt. To send them now, press Retry.']),
      evidence: error && (key.status !== 'HEALTHY' || hasRetries) && this.lastFailure(error),
    });
  }

  /** @param {Admin.Key} key */
  health(key) {
    const {health} = key;
    const error = health.last_error;
    /** @param {string | undefined} time */
    const when = (time) => time && dateAndAge(time, this.now);
    return strip('Health', null, [
      ['Last success', when(health.last_success) ?? 'None recorded'],
      ['Last failure', error && h('span', {title: error.text}, when(error.time))], // an idle key forgets its failures
      ['Backlog', `${counted(key.tasks, 'task')}, ${count(key.in_flight)} in flight`],
      ['Current rate limit', keyRate(key)],
    ]);
  }

  /** @param {Admin.Key} key */
  settings(key) {
    const {url = '', sign, rate, burst, concurrency} = key.settings;
    /** @param {string} text */
    const unset = (text) => h('span', {class: 'soft'}, text);
    return strip('Settings', url && secretsButton(url, shownUrl(url)), [
      [url ? "URL, used instead of each task's own until you clear it" : 'URL', url ? h('code', {}, shownUrl(url)) : unset("Each task's own")],
      ['Signing secret', sign ? h('code', {}, sign) : unset("Each task's own")],
      ['Rate', rate ?? unset(`${rateLimit(key.configured_rate)} by default`)],
      ['Burst', burst ? count(burst) : unset(`${count(key.burst)} by default`)],
      ['Concurrency', concurrency ? count(concurrency) : unset(`${count(key.concurrency)} by default`)],
    ]);
  }

  view() {
    const {queue, key} = this;
    return [
      heading({
        title: this.title,
        badge: key && statusBadge(key.status),
        trail: [
          h('a', {href: address('queues')}, 'Queues'),
          link('queue', queue),
          h('a', {href: address('queue', {name: queue, tab: 'keys'})}, 'Keys'),
        ],
        actions: this.actions(),
      }),
      this.context.isHeld && heldBanner(),
      key
        ? [
            !(this.context.isHeld && key.status === 'HEALTHY') && this.why(key),
            h('div', {class: 'card'}, this.health(key), this.settings(key)),
          ]
        : whyPanel({tone: 'calm', icon: 'info', headline: unknownKeyHeadline(this.page), text: h('p', {}, unknownKeyAdvice(this.page))}),
      this.tabs.view(key && {'tasks': key.tasks, 'dead-letters': key.dead_letters}),
    ];
  }
}

/** @returns {import('./live.js').Page} */
export const key = () => new KeyPage();
