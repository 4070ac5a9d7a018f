// SPDX-License-Identifier: Apache-2.0
// Why something waits: the reasons of the admin API (docs/reference/admin-api.md) as badges, phrases and panels.

import {rows} from './api.js';
import {h} from './dom.js';
import {icon} from './icons.js';
import {address} from './live.js';
import {between, capitalised, count, counted, relative, sentence} from './text.js';
import {badge, keyLink} from './widgets.js';

/**
 * @typedef {import('./dom.js').Child} Child
 * @typedef {import('./widgets.js').Tone} Tone
 */

/** @type {Record<string, string>} */
const REASONS = {
  SCHEDULED: 'Scheduled',
  BACKOFF: 'Backing off',
  QUEUE_PAUSED: 'The queue is paused',
  QUEUE_DISABLED: 'The queue is disabled',
  RATE: 'At the rate limit',
  THROTTLED: 'The target is overloaded',
  CONCURRENCY: 'At the concurrency limit',
  SERVER_CAPACITY: 'The server is at capacity',
  IN_FLIGHT: 'Waiting for the response',
  BEHIND: 'Behind earlier ones',
  LOADING: 'Being read from disk',
  KEY_RATE: "At the key's rate limit",
  KEY_THROTTLED: "The key's receiver is overloaded",
  KEY_CONCURRENCY: "At the key's concurrency limit",
  KEY_UNRESPONSIVE: "The key's receiver is not responding",
  KEY_ORDER: 'Behind the oldest task of the key',
  KEY_PAUSED: 'The key is paused',
  HELD: 'Deliveries are held',
  TURN: "Waiting for the key's turn",
  NO_TASKS: 'Nothing to send',
  NO_BACKLOG: 'Nothing to deliver',
  DETACHED: 'Detached from its topic',
  NO_RECEIVER: 'No receiver is connected',
  NO_CREDIT: 'Receivers are at their limits',
  ALL_LEASED: 'All messages are leased',
  ALL_RETRIED: 'Waiting for redelivery',
  LEASE_LIMIT: 'At the limit of leased messages',
  KEYS_TAKEN: 'Ordering keys are blocked',
  PUSH_PAUSED: 'Backing off after a failed push',
  PUSH_BUSY: 'The endpoint is busy',
  READING: 'Being read from disk',
  LEASED: 'Leased to a receiver',
  RETRIED: 'Waiting for redelivery',
  BEHIND_KEY: 'Behind earlier ones of its key',
  FORWARDING: 'Moving to the dead letter topic',
  EXPIRED: 'Expired',
  NOT_STORED: 'No longer stored',
  ACKNOWLEDGED_EARLY: 'Acknowledged before an earlier one of its key',
  DONE: 'Acknowledged or skipped',
  FILTERED: 'Excluded by the filter',
  DEAD_LETTERED: 'Moved to the dead letter topic',
  BEFORE_SUBSCRIPTION: 'Published before the subscription existed',
};
const QUOTED_MAX = 240;
const FAILING_KEYS_SHOWN = 3;
/** The reasons whose time is that of the next attempt. */
const TIMED = new Set(['SCHEDULED', 'BACKOFF', 'RETRIED', 'ALL_RETRIED', 'PUSH_PAUSED', 'KEY_RATE', 'KEY_THROTTLED']);

/** Warnings that say more than the reason of the moment, the most specific first. @type {Record<string, string>} */
const CAUSES = {
  STALLED: 'Requests are not returning',
  KEY_BLOCKED: 'A failing message blocks its ordering key',
  DATA_DAMAGED: 'A message is damaged',
  PUSH_FAILING: 'Pushes are failing',
  MESSAGE_FAILING: 'A message keeps failing',
  FILTER_DROPS_ALL: 'The filter drops every message',
};

/** Of queues, subscriptions, keys and tasks. @type {Record<string, Tone>} */
const TONES = {
  HEALTHY: 'good',
  THROTTLED: 'warn',
  FAILING: 'bad',
  STALLED: 'bad',
  PAUSED: 'calm',
  HELD: 'warn',
  ERRORS: 'warn',
  BLOCKED: 'bad',
  SCHEDULED: 'calm',
  DUE: 'info',
  IN_FLIGHT: 'info',
  RETRYING: 'warn',
  DEAD_LETTER: 'bad',
  COMPLETED: 'good',
  EXHAUSTED: 'bad',
  EXPIRED: 'warn',
};
/** @type {Record<Tone, import('./icons.js').Icon>} */
const ICONS = {good: 'check', warn: 'clock', bad: 'alert', calm: 'pause', info: 'clock'};

/** @param {string} status */
export const toneOf = (status) => TONES[status] ?? 'calm';
/** @param {string} constant */
const wordsOf = (constant) => capitalised(constant.toLowerCase().replaceAll('_', ' '));
/** @param {string} status of a queue, subscription or key, or the state of a task */
export const statusBadge = (status) => badge(wordsOf(status), toneOf(status));

/** Whether the server holds its deliveries. @param {{waits: Admin.Reason[]}} resource */
export const isHeld = (resource) => rows(resource.waits).some(({reason}) => reason === 'HELD');
/** The API reports held deliveries as a pause, but resuming does not end them. @param {Admin.Queue | Admin.Subscription} resource */
export const statusOf = (resource) => (isHeld(resource) ? 'HELD' : resource.status);

export const heldBanner = () =>
  h(
    'p',
    {class: 'banner warn'},
    icon('alert'),
    h('span', {}, 'Deliveries are held. They continue when the server is started without ', h('code', {}, '--hold-deliveries'), ', or when a hand-over has ended.'),
  );

/** Links to the first failing keys of a queue, and to the list of the others. @param {Admin.Queue} queue */
export function failingKeyLinks({name, failing_keys: some, failing_key_count: total = 0}) {
  const links = rows(some)
    .slice(0, FAILING_KEYS_SHOWN)
    .map((key) => keyLink(name, key));
  const rest = total - links.length;
  if (rest > 0) links.push(h('a', {href: address('queue', {name, tab: 'keys'})}, links.length ? `${count(rest)} more` : counted(rest, 'key')));
  return h(
    'span',
    {class: 'keys'},
    links.map((each, i) => [i > 0 && ', ', each]),
  );
}

/** The first reason in a few words. @param {{waits: Admin.Reason[]}} resource @param {string} now */
export function waitOf(resource, now) {
  const [wait] = rows(resource.waits);
  if (!wait) return 'Nothing blocks it';
  const isTimed = TIMED.has(wait.reason) && wait.until && between(now, wait.until) >= 1;
  return (REASONS[wait.reason] ?? wordsOf(wait.reason)) + (isTimed ? `, due ${relative(wait.until, now)}` : '');
}

/** What matters most about a queue or subscription, in a few words.
 * @param {(Admin.Queue | Admin.Subscription) & {topic?: string, failing_key_count?: number}} resource */
export function headlineOf(resource) {
  if (isHeld(resource)) return REASONS.HELD;
  const keys = resource.failing_key_count;
  if (keys && resource.status !== 'PAUSED') return `${counted(keys, 'key')} ${keys === 1 ? 'is' : 'are'} failing`;
  const cause = Object.keys(CAUSES).find((reason) => rows(resource.warnings).some((each) => each.reason === reason));
  if (cause && resource.status !== 'PAUSED') return CAUSES[cause];
  if (resource.status === 'FAILING') return resource.topic ? 'Deliveries are failing' : 'Attempts are failing';
  if (resource.status === 'THROTTLED' && !resource.topic) return REASONS.THROTTLED;
  return waitOf(resource, resource.now);
}

/** All warnings and reasons as sentences, without the response that they quote: the panel has a line for it.
 * @param {{summary: string} & Partial<Pick<Admin.Queue, 'status' | 'waits' | 'warnings'>>} resource @param {string} now */
export function reasonsOf(resource, now) {
  const texts = [...rows(resource.warnings).filter(({reason}) => reason !== 'PUSH_FAILING'), ...rows(resource.waits)].map(
    ({text}) => text,
  );
  if (!resource.waits?.length && resource.status !== 'FAILING') texts.push(resource.summary);
  const failures = resource.status === 'FAILING' && resource.summary.match(/^[^(;]* last [^(;]*failed(?= \()/);
  if (failures) texts.unshift(failures[0]);
  return h(
    'p',
    {},
    (texts.length ? texts : [resource.summary])
      .map((text) => sentence(text.replace(/^(its last attempt failed) \(.*\);/, '$1;'), now))
      .join(' '),
  );
}

/** A line of a panel that quotes a failure. @param {Child} label @param {string} text @param {Child} [tools] */
export const evidence = (label, text, tools) =>
  h(
    'div',
    {class: 'evidence'},
    h('span', {}, label),
    h('code', {}, text.length > QUOTED_MAX ? `${text.slice(0, QUOTED_MAX)}…` : text),
    tools,
  );

/** The panel at the top of a page.
 * @param {{tone: Tone, headline: string, text: Child, evidence?: Child, remedy?: Child, icon?: import('./icons.js').Icon}} why */
export const whyPanel = (why) =>
  h(
    'section',
    {class: `why ${why.tone}`, 'aria-label': 'Explanation'},
    h(
      'div',
      {class: 'lead'},
      h('span', {class: 'mark'}, icon(why.icon ?? ICONS[why.tone])),
      h('div', {}, h('h2', {}, why.headline), why.text),
      h('div', {class: 'actions'}, why.remedy),
    ),
    why.evidence,
  );
