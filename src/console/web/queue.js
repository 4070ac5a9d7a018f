// SPDX-License-Identifier: Apache-2.0
// Queue: why it waits, its charts, tasks, keys, dead letters, history and settings.

import {explainQueue, notLoaded, optional, rows, tasksPath} from './api.js';
import {bulkButton} from './bulk.js';
import {Charts} from './charts.js';
import {Tabs} from './controls.js';
import {h} from './dom.js';
import {HistoryList} from './history_list.js';
import {KeyList} from './key_list.js';
import {isPartial, LetterList} from './letter_list.js';
import {address, cache, parameter} from './live.js';
import {createTask, deleteQueue, editQueue, purgeQueue, QUEUE_SETTINGS, setRunning} from './queue_actions.js';
import {settingsTab} from './settings.js';
import {taskLetters} from './task_letters.js';
import {TaskList} from './task_list.js';
import {count, counted, idOf, placeOf, rate, rateLimit} from './text.js';
import {causeList, evidence, failingKeyLinks, hasUnnamedKeys, headlineOf, lacksEventsTopic, reasonLine, statusBadge, statusOf, toneOf, troubledKeysLine, waitsForReceiver, whyPanel} from './why.js';
import {action, ago, heading, keyLink, link, searchLink} from './widgets.js';

/** @typedef {import('./api.js').Json} Json */

const GROUPS_MS = 30_000;

/** How many of the recent attempts failed, and for which key. @param {Admin.Queue} queue */
function failuresLine({name, recent_attempts: attempts, recent_failures: failures, last_failure: last}) {
  const share = attempts === 1 ? 'The last attempt failed' : `${count(failures)} of the last ${count(attempts)} attempts failed`;
  return [share, last?.key && [attempts === 1 ? ', for the key ' : ', most recently for the key ', keyLink(name, last.key)], '.'];
}

/** One line for each cause. While a queue is failing, a healthy key at its limit is left out, since it would seem to be the cause.
 * @param {Admin.Queue} queue */
function causesOf(queue) {
  const isFailing = queue.status === 'FAILING';
  const harmless = rows(queue.limited_keys).filter(({status}) => isFailing && status === 'HEALTHY');
  /** @type {import('./dom.js').Child[]} */
  const lines = [...queue.warnings, ...queue.waits]
    .filter((each) => !harmless.some(({key}) => key === each.key))
    .map((each) => [reasonLine(each, queue.now), each.reason === 'KEYS_FAILING' && [' Affected: ', failingKeyLinks(queue)]]);
  if (hasUnnamedKeys(queue)) lines.unshift([troubledKeysLine(queue)]);
  if (isFailing && !queue.failing_key_count) return [failuresLine(queue), ...lines];
  return lines.length ? lines : ['The next task is about to be sent.'];
}

class Queue {
  section = 'queues';
  name = parameter('name');
  title = idOf(this.name);
  charts = new Charts(this.name);
  /** @type {Admin.Queue} */
  queue = notLoaded();
  /** The largest group of dead letters. @type {Json | undefined} */
  group = undefined;
  isGroupPartial = false;
  /** @type {ReturnType<typeof cache<Json>>} */
  cached = cache(GROUPS_MS);
  /** @type {Tabs} */
  tabs = new Tabs({
    'tasks': [
      'Tasks',
      () => new TaskList(this.name, () => this.queue.executed_last_minute > 0 || this.charts.points('succeeded').some(Boolean)),
    ],
    'keys': ['Keys', () => new KeyList(this.name)],
    'dead-letters': ['Dead letters', () => new LetterList(taskLetters(this.name))],
    'history': ['History', () => new HistoryList(this.name)],
    'settings': ['Settings', () => settingsTab(QUEUE_SETTINGS, () => tasksPath(this.name))],
  });

  async load() {
    const [queue] = await Promise.all([explainQueue(this.name), this.charts.load(), this.tabs.load()]);
    // Grouping reads thousands of dead letters, so it is repeated only when their number has changed by a tenth.
    const groups = queue.dead_letters
      ? await this.cached(String(Math.round(10 * Math.log(queue.dead_letters))), () =>
          optional(taskLetters(this.name).groups('')),
        )
      : {};
    this.group = rows(groups.groups)[0];
    this.isGroupPartial = isPartial(groups);
    this.queue = queue;
  }

  why() {
    const {name, queue, group} = this;
    const failure = queue.last_failure;
    const isKeyInText = queue.status === 'FAILING' && !queue.failing_key_count;
    const isLimited =
      queue.status !== 'FAILING' && ['RATE', 'CONCURRENCY', 'KEY_RATE', 'KEY_CONCURRENCY'].includes(queue.waits[0]?.reason);
    const hasOnlyWarning = statusOf(queue) === 'HEALTHY' && (lacksEventsTopic(queue) || (Boolean(queue.troubled_key_count) && !waitsForReceiver(queue)));
    return whyPanel({
      tone: hasOnlyWarning ? 'warn' : toneOf(statusOf(queue)),
      icon: hasOnlyWarning ? 'alert' : undefined,
      headline: headlineOf(queue),
      text: causeList(causesOf(queue)),
      remedy: isLimited && action(['cloudtasks.queues.update', name], 'Change limits', () => editQueue(name)),
      evidence: [
        failure &&
          (queue.status !== 'HEALTHY' || failure.text !== group?.text) &&
          evidence(['Last failure, ', ago(failure.time, queue.now)], failure.text, [
            !isKeyInText && failure.key && keyLink(name, failure.key, `Key ${failure.key}`),
            link('task', `${name}/tasks/${failure.task}`, `Task ${failure.task}`),
          ]),
        group &&
          evidence(
            `${counted(queue.dead_letters, 'dead letter')}${this.isGroupPartial ? ', among the oldest most often' : group.count < queue.dead_letters ? ', most often' : ''}`,
            group.text,
            link('dead-letters', name, 'Review and redrive'),
          ),
      ],
    });
  }

  bulkButtons() {
    const {name, queue} = this;
    const tab = this.tabs.choice.value;
    const {part} = this.tabs;
    const ignored = part instanceof TaskList || part instanceof LetterList ? part.filterText : '';
    if (tab === 'dead-letters') return queue.dead_letters > 0 && bulkButton('redrive', name, {ignored});
    if (!queue.tasks || (tab !== 'tasks' && tab !== 'keys')) return null;
    const preset = {key: part instanceof KeyList ? part.chosenKey : '', ignored};
    return [bulkButton('expedite', name, preset), bulkButton('delete', name, preset)];
  }

  view() {
    const {name, queue} = this;
    const isPaused = queue.state !== 'RUNNING';
    const limit = queue.max_dispatches_per_second;
    return [
      heading({
        title: this.title,
        badge: statusBadge(statusOf(queue)),
        trail: [h('a', {href: address('queues')}, 'Queues'), placeOf(name)],
        actions: [
          searchLink({name}),
          action(['cloudtasks.tasks.create', name], 'Create task', () => createTask(name), {icon: 'plus', style: !isPaused ? 'primary' : undefined}),
          action(
            ['cloudtasks.queues.pause', name],
            isPaused ? 'Resume' : 'Pause',
            () => setRunning(name, isPaused),
            isPaused ? {icon: 'play', style: 'primary'} : {icon: 'pause'},
          ),
          action(['cloudtasks.queues.update', name], 'Edit', () => editQueue(name), {icon: 'edit'}),
          action(['cloudtasks.queues.purge', name], 'Purge', () => purgeQueue(name), {style: 'danger'}),
          action(['cloudtasks.queues.delete', name], 'Delete', () => deleteQueue(name), {style: 'danger'}),
        ],
      }),
      this.why(),
      this.charts.resource({
        backlog: queue.tasks,
        rateTitle: 'Succeeded',
        latencyTitle: 'Latency',
        rateNote:
          queue.status === 'THROTTLED' ? `throttled to ${rate(queue.effective_rate)} of ${rateLimit(limit)}` : `limit ${rateLimit(limit)}`,
        latencyNote: `${count(queue.in_flight)} of ${count(queue.max_concurrent_dispatches)} in flight`,
      }),
      this.tabs.view({'tasks': queue.tasks, 'dead-letters': queue.dead_letters}, this.bulkButtons()),
    ];
  }
}

/** @returns {import('./live.js').Page} */
export const queue = () => new Queue();
