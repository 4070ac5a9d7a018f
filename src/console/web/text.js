// SPDX-License-Identifier: Apache-2.0
// How texts, numbers, times and bytes are shown and read. Pure functions.

/** Control characters, and those that change the direction of text (base/printable.h). */
export const HIDDEN = /[\x00-\x1f\x7f-\x9f\u061c\u200e\u200f\u2028-\u202e\u2066-\u2069]/g;
/** @type {Record<string, string>} */
const SHORT = {'\n': '\\n', '\r': '\\r', '\t': '\\t'};

/** An error whose message is written for the user. */
export class Problem extends Error {
  /** The field that it is about, if any: its name in the form, or its path in the API. */
  field = '';

  /** @param {string} message @param {number} [status] of the server's response; 0: none */
  constructor(message, status = 0) {
    super(message);
    this.status = status;
  }
}

/** A call that got no response. */
export class Unreachable extends Problem {}

/** A problem that a form shows beside a field. @param {string} field its name @param {string} message */
export const fieldProblem = (field, message) => Object.assign(new Problem(message, 400), {field});

/** Returns the result of `read`, and blames its problems on a field. @template T @param {string} field @param {() => T} read */
export function inField(field, read) {
  try {
    return read();
  } catch (error) {
    throw error instanceof Problem ? fieldProblem(field, error.message) : error;
  }
}

/** @param {string} c */
const escapeOf = (c) => {
  const code = c.charCodeAt(0);
  return SHORT[c] ?? (code < 0x80 ? '\\x' + code.toString(16).padStart(2, '0') : '\\u' + code.toString(16).padStart(4, '0'));
};

/** The text on one line, with escapes for what a reader would not see. @param {unknown} text */
export const visible = (text) => String(text).replace(HIDDEN, escapeOf);

/** The same, but with its line breaks and tabs. @param {string} text */
export const visibleLines = (text) =>
  text.replaceAll('\r\n', '\n').replace(HIDDEN, (c) => (c === '\n' || c === '\t' ? c : escapeOf(c)));

const WHOLE = new Intl.NumberFormat('en-GB');
const ROUGH = new Intl.NumberFormat('en-GB', {maximumSignificantDigits: 2});
const EXACT = new Intl.NumberFormat('en-GB', {maximumFractionDigits: 3});
const COMPACT = new Intl.NumberFormat('en-US', {notation: 'compact', maximumSignificantDigits: 3});
// The style `long` includes the time zone.
const CLOCK = new Intl.DateTimeFormat('en-GB', {timeStyle: 'long'});
const DATE = new Intl.DateTimeFormat('en-GB', {dateStyle: 'medium', timeStyle: 'long'});

/** @param {number | undefined} n */
export const count = (n) => WHOLE.format(n ?? 0);
/** `1 task`, `2 tasks` @param {number} n @param {string} noun */
export const counted = (n, noun) => `${count(n)} ${noun}${n === 1 ? '' : 's'}`;
/** `12.5K` @param {number} n */
export const compact = (n) => COMPACT.format(n);
/** `2.5/s` @param {number} n */
export const rate = (n) => `${n >= 10 ? count(Math.round(n)) : ROUGH.format(n)}/s`;
/** A limit for each second, as someone would have typed it: `12.5/s`, `100/m` or `20/h`. @param {number} n */
export function rateLimit(n) {
  const forms = Object.entries({s: n, m: n * 60, h: n * 3600}).filter(([unit, value]) => value >= 1 || unit === 'h' || n === 0);
  const [unit, value] = forms.find(([, each]) => Math.abs(each - Number(each.toFixed(2))) < 1e-5) ?? forms[0];
  return `${EXACT.format(value)}/${unit}`;
}
/** @param {number} n */
export function size(n) {
  if (n < 1024) return counted(n, 'byte');
  const power = Math.min(3, Math.floor(Math.log2(n) / 10));
  return `${(n / 1024 ** power).toFixed(1)} ${'KMG'[power - 1]}iB`;
}

/** `3 min` @param {number} seconds */
export function span(seconds) {
  const s = Math.abs(seconds);
  if (s < 0.001) return s ? '<1 ms' : '0 ms';
  if (s < 0.9995) return `${Math.round(s * 1000)} ms`;
  if (s < 100) return `${Math.round(s)} s`;
  if (s < 6000) return `${Math.round(s / 60)} min`;
  if (s < 172800) return `${Math.round(s / 3600)} h`;
  return `${Math.round(s / 86400)} days`;
}

/** A span with tenths of seconds. @param {number} seconds */
export const latency = (seconds) => (seconds >= 1 && seconds < 10 ? `${seconds.toFixed(1)} s` : span(seconds));

/** @type {Record<string, number>} */
const UNIT_SECONDS = {d: 86400, h: 3600, m: 60, s: 1, ms: 0.001, us: 0.000001};
const DURATION_MAX_SECONDS = 200 * 366 * UNIT_SECONDS.d;

/** The seconds of `90s` or `1d12h`. A plain number is seconds. @param {string} text */
export function parseDuration(text) {
  const term = /(\d*\.?\d+)\s*(us|ms|s|m|h|d)\s*/g;
  const plain = text.trim().replace(/^[\d.]+$/, '$&s');
  if (plain.replace(term, '')) throw new Problem(`"${text}" is not a duration such as 30s, 5m or 2d.`);
  const seconds = [...plain.matchAll(term)].reduce((sum, [, number, unit]) => sum + Number(number) * UNIT_SECONDS[unit], 0);
  if (seconds > DURATION_MAX_SECONDS) throw new Problem(`"${text}" is too long.`);
  if (seconds > 0 && seconds < UNIT_SECONDS.us) throw new Problem(`"${text}" is shorter than a microsecond.`);
  return seconds;
}

/** The reverse of parseDuration. @param {number} seconds */
export function durationText(seconds) {
  let micros = Math.round(seconds * 1e6);
  return (
    Object.entries(UNIT_SECONDS)
      .map(([unit, unitSeconds]) => {
        const unitMicros = Math.round(unitSeconds * 1e6);
        const n = Math.floor(micros / unitMicros);
        micros %= unitMicros;
        return n ? `${n}${unit}` : '';
      })
      .join('') || '0s'
  );
}

/** Lines of `name: value`. A name ends at the first colon, unless it is one of the `known` names.
 * @param {string} text @param {string[]} [known] @returns {Record<string, string>} */
export function parsePairs(text, known = []) {
  /** @type {Map<string, string>} */
  const pairs = new Map();
  for (const line of text.split('\n').filter((each) => each.trim())) {
    const colon = Math.max(line.indexOf(':'), ...known.filter((name) => line.startsWith(`${name}:`)).map((name) => name.length));
    const name = line.slice(0, Math.max(colon, 0)).trim();
    if (!name) throw new Problem(`"${line}" needs a colon between the name and the value.`);
    if (pairs.has(name)) throw new Problem(`"${name}" appears twice. Remove one of the lines.`);
    pairs.set(name, line.slice(colon + 1).trim());
  }
  return Object.fromEntries(pairs);
}

/** The headers that the server drops or replaces. src/base/http_headers.cc has the same names. */
const SERVICE_HEADER =
  /^(host|content-length|user-agent|connection|keep-alive|proxy-(connection|authenticate|authorization)|te|trailer|transfer-encoding|upgrade|expect)$|^x-(cloudtasks|google|appengine)-/i;

/** Refuses a new line of headers that would not reach the receiver.
 * @param {string} text @param {string} initial what the form has shown @param {RegExp} [reserved] further names */
export function checkHeaders(text, initial, reserved) {
  const shown = initial.split('\n');
  for (const [name, value] of Object.entries(parsePairs(text))) {
    if (shown.includes(`${name}: ${value}`)) continue;
    if (!/^[\w!#$%&'*+.^`|~-]+$/.test(name)) throw new Problem(`"${name}" is not a header name such as X-Customer.`);
    if (SERVICE_HEADER.test(name) || reserved?.test(name)) throw new Problem(`The server would drop or replace "${name}". Remove this line.`);
  }
}

/** The reverse of parsePairs. @param {Record<string, string>} [pairs] */
export const pairsText = (pairs = {}) =>
  Object.entries(pairs)
    .map(([name, value]) => `${name}: ${value}`)
    .join('\n');

/** Whether a pair survives as a line of pairsText. @param {[string, string]} pair */
export const fitsLine = (pair) => pair[0] !== '' && !/:\s/.test(pair[0]) && pair.every((each) => each === each.trim() && each === visible(each));

/** Seconds from `from` to `to`, which are times of the API. @param {string} from @param {string} to */
export const between = (from, to) => (Date.parse(to) - Date.parse(from)) / 1000;
/** @param {string} time @param {number} seconds */
export const later = (time, seconds) => new Date(Date.parse(time) + Math.round(seconds * 1000)).toISOString();
/** The local time of day. @param {string} time */
export const clock = (time) => CLOCK.format(Date.parse(time));
/** The local date and time. @param {string} time */
export const date = (time) => DATE.format(Date.parse(time));

/** `in 3 min` or `3 min ago`. @param {string} time @param {string} now */
export function relative(time, now) {
  const seconds = between(now, time);
  if (Math.abs(seconds) < 1) return 'now';
  return seconds > 0 ? `in ${span(seconds)}` : `${span(seconds)} ago`;
}

/** `31 Jan 2030, 10:00:00 CET (3 min ago)` @param {string} time @param {string} now */
export const dateAndAge = (time, now) => `${date(time)} (${relative(time, now)})`;

/** The last part of a resource name. @param {string} name */
export const idOf = (name) => name.slice(name.lastIndexOf('/') + 1);
/** The id of the task with which a series of copies began (src/core/tasks/lifecycle/copies.h). @param {string} id */
export const originalId = (id) => id.replace(/-sluice-(replay|edit)-.*/, '');
/** The id of a task, but with its own webhook-id in place of a digest, which tells a reader nothing.
 * @param {{name: string, own_webhook_id?: string}} task */
export const titleOf = ({name, own_webhook_id: webhookId}) =>
  idOf(name).replace(/^[0-9a-f]{64}(?=$|-sluice-(replay|edit)-)/i, (digest) => webhookId || digest);
/** @param {string} name */
export const projectOf = (name) => name.split('/')[1] ?? '';
/** The queue of a task, or the location of a queue. @param {string} name */
export const parentOf = (name) => name.split('/').slice(0, -2).join('/');
/** Where a resource is: `demo / local`. @param {string} name */
export const placeOf = (name) =>
  parentOf(name)
    .split('/')
    .filter((_, i) => i % 2 === 1)
    .join(' / ');

/** @param {string} text */
export const capitalised = (text) => text.charAt(0).toUpperCase() + text.slice(1);

/** A sentence of the server, with ids in place of full names, local times, and commands in quotes.
 * @param {string} text @param {string} now */
export function sentence(text, now) {
  const short = capitalised(text.replace(/^projects\/\S+\/queues\//, 'the queue $&'))
    .replace(/\b[Pp]rojects\/[^\s/]+\/(?:locations\/[^\s/]+\/queues|topics|subscriptions)\/([^\s/]+)/g, '$1')
    .replace(/`(sluice [^`]*)`/g, '"$1"')
    .replace(/( has been blocked for )(\d+)h\w*/, (all, lead, hours) => (hours < 48 ? all : lead + span(hours * 3600)))
    .replace(/(\d{4}-\d\d-\d\dT[\d:.]+Z)(?: \((?:now|in [\w.]+)\))?/g, (all, time) =>
      Number.isNaN(Date.parse(time))
        ? all
        : `${Math.abs(between(now, time)) < 43200 ? clock(time) : date(time)} (${relative(time, now)})`,
    );
  return short.endsWith('.') ? short : `${short}.`;
}

/** @param {Uint8Array} bytes */
export const encodeBytes = (bytes) => btoa(Array.from(bytes, (byte) => String.fromCharCode(byte)).join(''));
/** @param {string} text */
export const toBase64 = (text) => encodeBytes(new TextEncoder().encode(text));
/** @param {string} base64 */
export const bytesOf = (base64) => Uint8Array.from(atob(base64), (c) => c.charCodeAt(0));
/** The number of encoded bytes. @param {string} base64 */
export const lengthOf = (base64) =>
  Math.floor(((base64.length - (base64.endsWith('==') ? 2 : base64.endsWith('=') ? 1 : 0)) * 3) / 4);

/** Null: the bytes are not text. @param {string} base64 @param {boolean} [isCut] the last character may be incomplete */
export function fromBase64(base64, isCut = false) {
  try {
    const text = new TextDecoder('utf-8', {fatal: true, ignoreBOM: true}).decode(bytesOf(base64), {stream: isCut});
    return text.includes('\0') ? null : text;
  } catch {
    return null;
  }
}
