// SPDX-License-Identifier: Apache-2.0
// Key: its health, settings, tasks, dead letters and history. The parameter `name` is its queue.

import {explainQueue, notLoaded, optional, query} from './api.js';
import {Tabs} from './controls.js';
import {h} from './dom.js';
import {HistoryList} from './history_list.js';
import {editKey, eraseKey, retryKey, setKeyPaused} from './key_actions.js';
import {KeyLetterList} from './key_letters.js';
import {keyHeadline, keyRate, unknownKeyAdvice, unknownKeyHeadline} from './key_list.js';
import {address, cache, parameter} from './live.js';
import {may} from './permissions.js';
import {secretsButton, shownUrl} from './secrets.js';
import {TaskList} from './task_list.js';
import {count, counted, dateAndAge, Problem, rateLimit, relative} from './text.js';
import {causeList, evidence, heldBanner, isHeld, reasonLine, statusBadge, toneOf, waitsForReceiver, whyPanel} from './why.js';
import {action, ago, facts, heading, link, searchLink} from './widgets.js';

const QUEUE_MS = 10_000;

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
  isHeld = false;
  /** @type {ReturnType<typeof cache<boolean>>} */
  cached = cache(QUEUE_MS);
  /** @type {Tabs} */
  tabs = new Tabs({
    'tasks': ['Tasks', () => new TaskList(this.queue, () => true, this.name)],
    'dead-letters': ['Dead letters', () => new KeyLetterList(this.queue, this.name)],
    'history': ['History', () => new HistoryList(this.queue, this.name)],
  });

  async load() {
    const {queue, name} = this;
    if (!name) throw new Problem("This link does not name a key. Open one from a queue's Keys tab.", 404);
    const [page, areDeliveriesHeld] = await Promise.all([
      query('keys:list', {queue, recent: true, key: name}),
      this.cached('', async () => may(['sluice.resources.explain', queue]) && isHeld(await optional(explainQueue(queue)))),
      this.tabs.load(),
    ]);
    this.key = page.keys[0];
    this.page = page;
    this.now = page.now;
    this.isHeld = areDeliveriesHeld;
  }

  actions() {
    const {queue, name, key} = this;
    const isPaused = Boolean(key?.settings.paused);
    const hasFailed = Boolean(key?.dead_letters || key?.health.failing_since);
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

  /** @param {Admin.Key} key */
  why(key) {
    const {now} = this;
    const error = key.health.last_error;
    return whyPanel({
      tone: key.status === 'HEALTHY' && waitsForReceiver(key) ? 'warn' : toneOf(key.status),
      headline: keyHeadline(key, now),
      text: causeList(causesOf(key, now)),
      evidence: error && key.status !== 'HEALTHY' && evidence(['Last failure, ', ago(error.time, now)], error.text),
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
      this.isHeld && heldBanner(),
      key
        ? [
            !(this.isHeld && key.status === 'HEALTHY') && this.why(key),
            h('div', {class: 'card'}, this.health(key), this.settings(key)),
          ]
        : whyPanel({tone: 'calm', icon: 'info', headline: unknownKeyHeadline(this.page), text: h('p', {}, unknownKeyAdvice(this.page))}),
      this.tabs.view(key && {'tasks': key.tasks, 'dead-letters': key.dead_letters}),
    ];
  }
}

/** @returns {import('./live.js').Page} */
export const key = () => new KeyPage();
