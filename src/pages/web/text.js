// SPDX-License-Identifier: Apache-2.0
// How texts, numbers and times are shown. Pure functions.

/** Control characters, and those that change the direction of text (base/printable.h). */
const HIDDEN = /[\x00-\x1f\x7f-\x9f\u061c\u200e\u200f\u2028-\u202e\u2066-\u2069]/g;
/** @type {Record<string, string>} */
const SHORT = {'\n': '\\n', '\r': '\\r', '\t': '\\t'};

/** @param {string} c */
const escapeOf = (c) => {
  const code = c.charCodeAt(0);
  return SHORT[c] ?? (code < 0x80 ? '\\x' + code.toString(16).padStart(2, '0')
    : '\\u' + code.toString(16).padStart(4, '0'));
};

/** The text on one line, with escapes for what a reader would not see. @param {unknown} text */
export const visible = (text) => String(text).replace(HIDDEN, escapeOf);

/** The same, but with its line breaks and tabs. @param {string} text */
export const visibleLines = (text) => text.replace(HIDDEN, (c) => (c === '\n' || c === '\t' ? c : escapeOf(c)));

/** @param {number | undefined} n */
export const count = (n) => (n ?? 0).toLocaleString('en-GB');

/** @param {number} n */
export const rate = (n) => (n >= 10 || n === 0 ? count(Math.round(n)) : n.toFixed(1));

/** `3 min` @param {number} seconds */
export function span(seconds) {
  const s = Math.abs(seconds);
  if (s < 1) return `${Math.round(s * 1000)} ms`;
  if (s < 100) return `${Math.round(s)} s`;
  if (s < 6000) return `${Math.round(s / 60)} min`;
  if (s < 172800) return `${Math.round(s / 3600)} h`;
  return `${Math.round(s / 86400)} days`;
}

/** @type {Record<string, number>} */
const UNIT_SECONDS = {ms: 0.001, s: 1, m: 60, h: 3600, d: 86400};

/** The seconds of `90s` or `1d12h`, or null. A plain number is seconds. @param {string} text */
export function parseDuration(text) {
  const term = /(\d*\.?\d+)(ms|s|m|h|d)/g;
  const plain = text.trim().replace(/^[\d.]+$/, '$&s');
  if (plain.replace(term, '')) return null;
  return [...plain.matchAll(term)].reduce((sum, [, number, unit]) => sum + Number(number) * UNIT_SECONDS[unit], 0);
}

/** Seconds from `from` to `to`, which are times of the API. @param {string} from @param {string} to */
export const between = (from, to) => (Date.parse(to) - Date.parse(from)) / 1000;

/** `in 3 min` or `3 min ago`. @param {string | undefined} time @param {string} now */
export function relative(time, now) {
  if (!time) return '–';
  const seconds = between(now, time);
  if (Math.abs(seconds) < 1) return 'now';
  return seconds > 0 ? `in ${span(seconds)}` : `${span(seconds)} ago`;
}

/** @param {string} name the last part of a resource name */
export const idOf = (name) => name.slice(name.lastIndexOf('/') + 1);

/** `demo / local / orders` without the words between. @param {string} name */
export const shortName = (name) => name.split('/').filter((_, i) => i % 2 === 1).join(' / ');

/** A sentence of the server, with ids in place of full names. @param {string} sentence */
export const sentence = (sentence) => sentence.replace(/\bprojects\/\S+\/([^\s/]+)/g, '$1');

/** @param {string} text */
export function toBase64(text) {
  let bytes = '';
  for (const byte of new TextEncoder().encode(text)) bytes += String.fromCharCode(byte);
  return btoa(bytes);
}

/** Null: the bytes are not text. @param {string} base64 @returns {string | null} */
export function fromBase64(base64) {
  const bytes = Uint8Array.from(atob(base64), (c) => c.charCodeAt(0));
  try {
    return new TextDecoder('utf-8', {fatal: true, ignoreBOM: true}).decode(bytes);
  } catch {
    return null;
  }
}

/** The reasons of the admin API (docs/reference/admin-api.md) in a few words. @type {Record<string, string>} */
const REASONS = {
  SCHEDULED: 'scheduled', BACKOFF: 'backoff after a failure', QUEUE_PAUSED: 'queue is paused',
  QUEUE_DISABLED: 'queue is disabled', RATE: 'rate limit of the queue', THROTTLED: 'target is overloaded',
  CONCURRENCY: 'concurrency limit of the queue', SERVER_CAPACITY: 'server has too many attempts in flight',
  IN_FLIGHT: 'waiting for the response', BEHIND: 'behind earlier ones', LOADING: 'being read from disk',
  NO_TASKS: 'nothing to send', NO_BACKLOG: 'nothing to deliver', DETACHED: 'detached from its topic',
  NO_RECEIVER: 'no receiver is connected', NO_CREDIT: 'receivers are at their limits', ALL_LEASED: 'all messages are leased',
  ALL_RETRIED: 'all are waiting for redelivery', LEASE_LIMIT: 'limit of leased messages',
  KEYS_TAKEN: 'ordering keys are blocked', PUSH_PAUSED: 'endpoint failed', PUSH_BUSY: 'endpoint is busy',
  READING: 'being read from disk', LEASED: 'leased to a receiver', RETRIED: 'waiting for redelivery', BEHIND_KEY: 'behind earlier ones of its key',
  FORWARDING: 'moving to the dead letter topic', EXPIRED: 'expired', NOT_STORED: 'no longer stored',
  ACKNOWLEDGED_EARLY: 'acknowledged before an earlier one of its key',
};
const CALM = new Set(['NO_TASKS', 'NO_BACKLOG', 'SCHEDULED', 'IN_FLIGHT', 'BEHIND', 'ALL_LEASED', 'LEASED']);

/**
 * What a resource waits for, and whether somebody may have to act.
 * @param {{waits: {reason: string, until?: string}[]}} resource @param {string} now
 */
export function waitOf(resource, now) {
  const wait = resource.waits[0];
  if (!wait) return {text: 'nothing: it is in flight', style: 'good'};
  const until = wait.until && between(now, wait.until) >= 1 ? `, ${relative(wait.until, now)}` : '';
  return {text: (REASONS[wait.reason] ?? wait.reason) + until, style: CALM.has(wait.reason) ? 'soft' : 'warn'};
}
