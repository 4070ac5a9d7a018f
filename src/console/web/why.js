// SPDX-License-Identifier: Apache-2.0
// Why something waits: the reasons of the admin API (docs/reference/admin-api.md) as badges, phrases and panels.

import {rows} from './api.js';
import {h} from './dom.js';
import {icon} from './icons.js';
import {address} from './live.js';
import {between, capitalised, count, counted, relative, sentence} from './text.js';
import {badge, clipped, keyLink} from './widgets.js';

/**
 * @typedef {import('./dom.js').Child} Child
 * @typedef {import('./widgets.js').Tone} Tone
 */

/** @type {Record<string, string>} */
const REASONS = {
  SCHEDULED: 'Scheduled',
  BACKOFF: 'Waiting to retry',
  QUEUE_PAUSED: 'The queue is paused',
  QUEUE_DISABLED: 'The queue is disabled',
  RATE: 'At the rate limit',
  THROTTLED: 'The target is overloaded',
  CONCURRENCY: 'At the concurrency limit',
  SERVER_CAPACITY: 'The server is at capacity',
  IN_FLIGHT: 'Waiting for the response',
  BEHIND: 'Waiting in line',
  LOADING: 'Being read from disk',
  KEY_RATE: "At the key's rate limit",
  KEY_THROTTLED: "The key's receiver is overloaded",
  KEY_CONCURRENCY: "At the key's concurrency limit",
  KEY_UNRESPONSIVE: "The key's receiver is not responding",
  KEY_ORDER: "Waiting for the key's oldest task",
  KEY_PAUSED: 'The key is paused',
  HELD: 'Deliveries are held',
  TURN: "Waiting for the key's turn",
  DISK_SPACE: 'Waiting for disk space',
  DISK_SLOWDOWN: 'Held up by a full disk',
  GIVEN_UP: 'Becoming a dead letter',
  RESULTS: 'Results would not be kept',
  NO_TASKS: 'Nothing to send',
  NO_BACKLOG: 'Nothing to deliver',
  DETACHED: 'Detached from its topic',
  NO_RECEIVER: 'No receiver is connected',
  NO_CREDIT: 'Receivers are at their limits',
  UNREAD: 'Unread at a full receiver',
  ALL_LEASED: 'All messages are leased',
  ALL_RETRIED: 'Waiting for redelivery',
  LEASE_LIMIT: 'At the limit of leased messages',
  KEYS_TAKEN: 'Working through ordering keys in order',
  PUSH_PAUSED: 'Waiting after a failed push',
  PUSH_BUSY: 'The endpoint is busy',
  READING: 'Being read from disk',
  LEASED: 'Leased to a receiver',
  RETRIED: 'Waiting for redelivery',
  BEHIND_KEY: 'Behind an earlier message with its key',
  FORWARDING: 'Moving to the dead letter topic',
  EXPIRED: 'Expired',
  NOT_STORED: 'No longer stored',
  ACKNOWLEDGED_EARLY: 'Acknowledged ahead of an earlier message',
  DONE: 'No longer in the backlog',
  FILTERED: 'Excluded by the filter',
  DEAD_LETTERED: 'Moved to the dead letter topic',
  REDRIVEN: 'Redriven',
  REDRIVEN_TO_OTHER: 'Redriven for another subscription',
  BEFORE_SUBSCRIPTION: 'Published before the subscription existed',
};
/** One troubled receiver leaves its queue healthy, so the queue's headline says this instead. @type {Record<string, string>} */
const RECEIVER_TROUBLES = {
  KEY_THROTTLED: 'Running, with a key slowed down',
  KEY_UNRESPONSIVE: 'Running, with a key waiting for responses',
};
/** What is wrong with a key that is not yet reported as failing, by its status. @type {Record<string, string>} */
const KEY_TROUBLES = {
  BLOCKED: 'is blocked by a failed task',
  ERRORS: 'failed its latest attempt',
  UNRESPONSIVE: 'gets no response',
  PAUSED: 'is paused with tasks waiting',
};
const KEYS_SHOWN = 3;
/** The reasons whose time is that of the next attempt. */
const TIMED = new Set(['SCHEDULED', 'BACKOFF', 'RETRIED', 'ALL_RETRIED', 'PUSH_PAUSED', 'KEY_RATE', 'KEY_THROTTLED']);

/** Warnings and reasons that say more than the first reason of the moment, the most specific first. @type {Record<string, string>} */
const CAUSES = {
  DISK_SLOWDOWN: REASONS.DISK_SLOWDOWN,
  DISK_SPACE: REASONS.DISK_SPACE,
  STALLED: 'Requests are not returning',
  KEY_BLOCKED: 'A failing message blocks its ordering key',
  MOSTLY_DEAD_LETTERS: 'Most messages become dead letters',
  DATA_DAMAGED: 'A message is damaged',
  PUSH_FAILING: 'Pushes are failing',
  MESSAGE_FAILING: 'A message keeps failing',
  KEY_HELD: 'A subscriber holds up an ordering key',
  TOPIC_DELETED: 'Its topic was deleted',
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
  UNRESPONSIVE: 'warn',
  KEY_HELD: 'warn',
  NO_TOPIC: 'warn',
  NO_MATCH: 'warn',
  SCHEDULED: 'calm',
  DUE: 'info',
  IN_FLIGHT: 'info',
  RETRYING: 'warn',
  DEAD_LETTER: 'bad',
  COMPLETED: 'good',
  EXHAUSTED: 'bad',
  EXPIRED: 'warn',
};
/** The API also calls a task EXHAUSTED if a status in `no-retry` ended it at once. @type {Record<string, string>} */
const STATE_NAMES = {EXHAUSTED: 'Failed'};
/** The warnings that take the place of the status HEALTHY, the most urgent first. */
const WARNING_STATUSES = {KEY_BLOCKED: 'BLOCKED', KEY_HELD: 'KEY_HELD', FILTER_DROPS_ALL: 'NO_MATCH'};
/** @type {Record<Tone, import('./icons.js').Icon>} */
const ICONS = {good: 'check', warn: 'clock', bad: 'alert', calm: 'pause', info: 'clock'};

/** @param {string} status */
export const toneOf = (status) => TONES[status] ?? 'calm';
/** @param {string} constant */
const wordsOf = (constant) => capitalised(constant.toLowerCase().replaceAll('_', ' '));
/** @param {string} status of a queue, subscription or key, or the state of a task */
export const statusBadge = (status) => badge(STATE_NAMES[status] ?? wordsOf(status), toneOf(status));

/** Whether the server holds its deliveries. @param {{waits: Admin.Reason[]}} resource */
export const isHeld = (resource) => rows(resource.waits).some(({reason}) => reason === 'HELD');
/** The status that the console shows. The API reports held deliveries as a pause, but resuming does not end them. It also
 * calls a subscription healthy after one failure, even if a key then waits for minutes, and if its filter drops every message.
 * @param {Admin.Queue | Admin.Subscription} resource */
export function statusOf(resource) {
  if (isHeld(resource)) return 'HELD';
  if (resource.status !== 'HEALTHY') return resource.status;
  const warnings = rows(resource.warnings).map(({reason}) => reason);
  return Object.entries(WARNING_STATUSES).find(([reason]) => warnings.includes(reason))?.[1] ?? 'HEALTHY';
}

/** @param {{warnings: Admin.Reason[]}} queue */
export const lacksEventsTopic = (queue) => rows(queue.warnings).some(({reason}) => reason === 'EVENTS_TOPIC_MISSING');

/** Whether the first reason is that a key's receiver is overloaded or hangs. @param {{waits: Admin.Reason[]}} resource */
export const waitsForReceiver = (resource) => rows(resource.waits)[0]?.reason in RECEIVER_TROUBLES;

export const heldBanner = () =>
  h(
    'p',
    {class: 'banner warn'},
    icon('alert'),
    h('span', {}, 'The server is holding all deliveries. To release them, restart it without ', h('code', {}, '--hold-deliveries'), '. During a hand-over, they continue when the next node has taken over.'),
  );

/** Links to the first of `total` keys of a queue, and to the list of the others.
 * @param {string} name @param {string[]} some @param {number} total */
function keyLinks(name, some, total) {
  const links = some.slice(0, KEYS_SHOWN).map((key) => keyLink(name, key));
  const rest = total - links.length;
  if (rest > 0) links.push(h('a', {href: address('queue', {name, tab: 'keys'})}, links.length ? `${count(rest)} more` : counted(rest, 'key')));
  return h(
    'span',
    {class: 'keys'},
    links.map((each, i) => [i > 0 && ', ', each]),
  );
}

/** @param {Admin.Queue} queue */
export const failingKeyLinks = (queue) => keyLinks(queue.name, rows(queue.failing_keys), queue.failing_key_count ?? 0);

/** Whether `troubledKeysLine` adds anything. A failing or throttled queue already implies keys that fail, but not keys
 * that are paused or hang. @param {Admin.Queue} queue */
export const hasUnnamedKeys = ({status, troubled_keys: keys}) =>
  rows(keys).some((key) => !['FAILING', 'THROTTLED'].includes(status) || ['PAUSED', 'UNRESPONSIVE'].includes(key.status));

/** Names the keys whose tasks do not get through, although they leave the status of their queue as it is.
 * @param {Admin.Queue} queue @returns {Child} */
export function troubledKeysLine({name, troubled_keys: some, troubled_key_count: total = 0}) {
  const keys = rows(some);
  if (!total) return null;
  if (total === 1) return ['The key ', keyLinks(name, [keys[0].key], 1), ` ${KEY_TROUBLES[keys[0].status]}.`];
  return [`Tasks of ${counted(total, 'key')} are not getting through: `, keyLinks(name, keys.map(({key}) => key), total)];
}

/** When the next attempt is due, such as `in 3 min`, if the reason tells. @param {Admin.Reason} reason @param {string} now */
const dueOf = ({reason, until}, now) => (TIMED.has(reason) && until && between(now, until) >= 1 ? relative(until, now) : '');

/** The first reason in a few words. @param {{waits: Admin.Reason[]}} resource @param {string} now */
export function waitOf(resource, now) {
  const [wait] = rows(resource.waits);
  if (!wait) return 'Ready to send';
  const due = dueOf(wait, now);
  return (REASONS[wait.reason] ?? wordsOf(wait.reason)) + (due && `, due ${due}`);
}

/** What matters most about a queue or subscription, in a few words.
 * @param {(Admin.Queue | Admin.Subscription) & {topic?: string} & Partial<Pick<Admin.Queue, 'failing_key_count' | 'troubled_keys'>>} resource */
export function headlineOf(resource) {
  if (isHeld(resource)) return REASONS.HELD;
  const keys = resource.failing_key_count;
  if (keys && resource.status !== 'PAUSED') return `${counted(keys, 'key')} ${keys === 1 ? 'is' : 'are'} failing`;
  const cause = Object.keys(CAUSES).find((reason) => [...rows(resource.warnings), ...rows(resource.waits)].some((each) => each.reason === reason));
  if (cause && resource.status !== 'PAUSED') return CAUSES[cause];
  if (resource.status === 'FAILING') return resource.topic ? 'Deliveries are failing' : 'Attempts are failing';
  if (resource.status === 'THROTTLED' && !resource.topic) return REASONS.THROTTLED;
  if (resource.status === 'HEALTHY' && lacksEventsTopic(resource)) return 'The topic for events does not exist';
  if (resource.status === 'HEALTHY' && waitsForReceiver(resource)) return RECEIVER_TROUBLES[resource.waits[0].reason];
  const [key, other] = resource.status === 'HEALTHY' ? rows(resource.troubled_keys) : [];
  if (key) return other ? 'Running, but some keys are stuck' : `Running, but a key ${KEY_TROUBLES[key.status]}`;
  return waitOf(resource, resource.now);
}

/** A reason as one line. Pointing at it shows the server's full explanation. @param {Admin.Reason} reason @param {string} now */
export function reasonLine(reason, now) {
  const full = sentence(reason.text, now);
  if (!reason.brief) return full;
  const due = dueOf(reason, now);
  return h('span', {title: full}, sentence(reason.brief, now), due && ` The next attempt is due ${due}.`);
}

/** The lines below the headline of a panel. @param {Child[]} lines */
export const causeList = (lines) =>
  h(
    'ul',
    {class: 'causes'},
    lines.map((line) => line && h('li', {}, line)),
  );

/** One line for each warning and reason. PUSH_FAILING is left out, because the panel quotes that failure below.
 * @param {{summary: string} & Partial<Pick<Admin.Queue, 'status' | 'waits' | 'warnings'>>} resource @param {string} now */
export function reasonsOf(resource, now) {
  const reasons = [...rows(resource.warnings).filter(({reason}) => reason !== 'PUSH_FAILING'), ...rows(resource.waits)];
  const needsSummary = !reasons.length || (!resource.waits?.length && resource.status !== 'FAILING');
  return causeList([...reasons.map((each) => reasonLine(each, now)), needsSummary && sentence(resource.summary, now)]);
}

/** A line of a panel that quotes a failure. @param {Child} label @param {string} text @param {Child} [tools] */
export const evidence = (label, text, tools) =>
  h(
    'div',
    {class: 'evidence'},
    h('span', {}, label),
    clipped(text),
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
