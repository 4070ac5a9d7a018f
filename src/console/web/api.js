// SPDX-License-Identifier: Apache-2.0
// Calls of the server, with the viewer's token: the public APIs and the admin API.

import {live} from './live.js';
import {Problem, Unreachable} from './text.js';

/**
 * The namespace `Admin` has the types of src/responses; see tools/response-types.
 * @typedef {Record<string, any>} Json
 * @typedef {Admin.QueueOverview & Admin.SubscriptionOverview} Overview
 * @typedef {{
 *   'overview': Overview, 'history': Admin.ResourceHistory, 'tasks:list': Admin.TaskPage,
 *   'keys:list': Admin.KeyPage, 'queues:purge': Admin.QueuePurged, 'jobs:list': Admin.JobPage,
 *   'jobs:preview': Admin.JobPreview, 'jobs:run': Admin.Job,
 *   'keys:update': Admin.KeyChanged, 'keys:pause': Admin.KeyChanged, 'keys:resume': Admin.KeyChanged,
 *   'keys:retry': Admin.KeyChanged, 'keys:erase': Admin.KeyChanged,
 *   'tasks:history': Admin.TaskHistory, 'tasks:find': Admin.FoundTasks, 'tasks:select': Admin.SelectedTasks,
 *   'tasks:search': Admin.SearchedTasks,
 *   'tasks:replay': Admin.TasksChanged, 'tasks:expedite': Admin.TasksChanged, 'tasks:delete': Admin.TasksChanged,
 *   'dead-letters:list': Admin.DeadLetterPage, 'dead-letters:groups': Admin.DeadLetterGroups,
 *   'dead-letters:redrive': Admin.DeadLettersRedriven, 'dead-letters:delete': Admin.DeadLettersDeleted,
 *   'messages:peek': Admin.MessagePage, 'messages:tail': Admin.TailPage, 'messages:groups': Admin.MessageGroups,
 *   'messages:redrive': Admin.MessagesRedriven, 'messages:delete': Admin.MessagesDeleted,
 *   'messages:retry': Admin.MessagesChanged, 'messages:set-aside': Admin.MessagesChanged,
 *   'messages:preview-seek': Admin.SeekPreview,
 * }} Responses
 */
/** @template T @typedef {T & {refusal?: string, isMissing?: boolean}} Optional */

const TOKEN = 'sluice-token';
const READ_TIMEOUT_MS = 30_000;
/** A read that takes longer means that the page is no longer live. */
const READ_LATE_MS = 3000;
const WRITE_TIMEOUT_MS = 600_000; // a redrive responds when all dead letters are done

export const token = {
  get: () => sessionStorage.getItem(TOKEN),
  /** @param {string} value */
  set: (value) => sessionStorage.setItem(TOKEN, value),
  clear: () => sessionStorage.removeItem(TOKEN),
};

/** @param {string} method @param {string} path @param {Json} [body] @param {number} [timeoutMs] @returns {Promise<any>} */
export async function call(method, path, body, timeoutMs = WRITE_TIMEOUT_MS) {
  /** @type {Record<string, string>} */
  const headers = body ? {'Content-Type': 'application/json'} : {};
  if (token.get()) headers.Authorization = `Bearer ${token.get()}`;
  let response, text;
  try {
    // The path is relative to /ui/, because a proxy may serve everything below a prefix.
    response = await fetch(`..${path}`, {
      method,
      headers,
      body: body && JSON.stringify(body),
      cache: 'no-store',
      signal: AbortSignal.timeout(timeoutMs),
    });
    text = await response.text();
    if (response.ok) return JSON.parse(text);
  } catch {
    throw new Unreachable('The server cannot be reached. Check that it is running.');
  }
  let field = '';
  try {
    const {message, details = []} = JSON.parse(text).error;
    text = message;
    field = details.find((/** @type {Json} */ each) => each.fieldViolations)?.fieldViolations[0].field ?? '';
  } catch {
    /* not an error of the API: shown as it is */
  }
  throw Object.assign(new Problem(text || `The server responded with status ${response.status}.`, response.status), {field});
}

/** Whether a call that failed may still have taken effect. A proxy reports a lost response with a status of 5xx. @param {unknown} error */
export const mayHaveArrived = (error) => !(error instanceof Problem && error.status >= 400 && error.status < 500);

/** A resource name as a path: its ids may have characters with a meaning in URLs. @param {string} name */
export function pathOf(name) {
  const parts = name.split('/');
  // The browser would resolve dots, and call another path.
  if (parts.some((each) => /^\.{0,2}$/.test(each))) throw new Problem(`"${name}" is not a valid resource name.`, 400);
  return parts.map(encodeURIComponent).join('/');
}

/** The path of a queue or task. @param {string} name */
export const tasksPath = (name) => `/v2/${pathOf(name)}`;
/** The path of a topic or subscription. @param {string} name */
export const pubsubPath = (name) => `/v1/${pathOf(name)}`;
export const jobPath = pubsubPath;

let lateReads = 0;
/** Whether the server owes the response to a read for several seconds. */
export const isServerLate = () => lateReads > 0;

/** Whether the page is kept up to date, as a word and its tone. @returns {[string, import('./widgets.js').Tone]} */
export function liveState() {
  if (live.hasFailed) return ['Offline', 'bad'];
  if (isServerLate()) return ['No response', 'warn'];
  return live.isPaused ? ['Not refreshing', 'calm'] : ['Live', 'good'];
}

/** A call that changes nothing. @param {string} method @param {string} path @param {Json} [body] */
async function read(method, path, body) {
  let isLate = false;
  const timer = setTimeout(() => {
    isLate = true;
    lateReads += 1;
    live.draw();
  }, READ_LATE_MS);
  try {
    return await call(method, path, body, READ_TIMEOUT_MS);
  } finally {
    clearTimeout(timer);
    if (isLate && --lateReads === 0) setTimeout(live.draw); // after the caller has seen the outcome
  }
}

/** @param {string} path */
export const get = (path) => read('GET', path);
/** @param {string} path @param {Json} [body] @returns {Promise<Json>} */
export const post = (path, body = {}) => call('POST', path, body);
/** A call of the admin API that reads. Empty members are left out.
 * @template {keyof Responses} M @param {M} method @param {Json} body @returns {Promise<Responses[M]>} */
export const query = (method, body) => callAdmin(read, method, body);
/** The shards that the last overview lacked. @type {Admin.UnavailableShard[]} */
export let unavailableShards = [];
/** Queues or subscriptions, of the shards that respond. @param {Json} body */
export async function queryOverview(body) {
  const found = await query('overview', {...body, allow_partial: true});
  unavailableShards = rows(found.unavailable_shards);
  return found;
}
/** One that changes something.
 * @template {keyof Responses} M @param {M} method @param {Json} body @returns {Promise<Responses[M]>} */
export const command = (method, body) => callAdmin(call, method, body);
/** @param {string} name of a task, queue, message, subscription, topic or job */
const explain = async (name) => get(`/admin/v1/explain/${pathOf(name)}`);
/** @type {(name: string) => Promise<Admin.Task>} */
export const explainTask = explain;
/** @type {(name: string) => Promise<Admin.Queue>} */
export const explainQueue = explain;
/** @type {(name: string) => Promise<Admin.Topic>} */
export const explainTopic = explain;
/** @type {(name: string) => Promise<Admin.Job>} */
export const explainJob = explain;
/** Also explains a message in a subscription. @type {(name: string) => Promise<Admin.Subscription>} */
export const explainSubscription = explain;

/** The placeholder for a response that has not been loaded yet. @template T @returns {T} */
export const notLoaded = () => /** @type {T} */ ({});

/** Leaves out empty members. A search of dead letters or messages is loose, so that it finds text that was copied from a page. This
 * holds for all their calls alike, so an action selects exactly what its list shows. @param {string} method @param {Json} body */
function bodyOf(method, body) {
  const loose = body.filter && /^(dead-letters|messages):/.test(method) ? true : '';
  return Object.fromEntries(Object.entries({...body, loose}).filter(([, value]) => value !== ''));
}

/** Members that an older shard refuses during a rolling upgrade, and that the pages can do without. @type {Record<string, string | string[]>} */
const DISPENSABLE = {
  'dead-letters:list': 'allow_partial',
  'dead-letters:groups': 'allow_partial',
  'messages:peek': ['source', 'distinct'],
  'messages:tail': 'subscription_filter',
  'messages:groups': 'distinct',
  'messages:redrive': ['distinct', 'again'],
  'messages:delete': ['distinct', 'replaced'],
};

/** @param {typeof read} send @param {string} method @param {Json} body */
function callAdmin(send, method, body) {
  /** @param {Json} members */
  const attempt = (members) => send('POST', `/admin/v1/${method}`, bodyOf(method, members));
  return attempt(body).catch((error) => {
    const members = [DISPENSABLE[method]].flat().filter((member) => body[member]);
    if (error.status !== 400 || !members.length || !error.message.includes('unknown member')) throw error;
    return attempt({...body, ...Object.fromEntries(members.map((member) => [member, '']))});
  });
}

/** A list of a response, which may be absent. @template T @param {T[] | undefined} list */
export const rows = (list) => list ?? [];

/** For a part of a page that the viewer may lack the permission for, or that may be gone: `{refusal}` in place of the error.
 * @template T @param {Promise<T>} response @returns {Promise<Optional<T>>} */
export const optional = (response) =>
  /** @type {Promise<any>} */ (response).catch((error) => {
    if (error.status !== 403 && error.status !== 404) throw error;
    return {refusal: error.message, isMissing: error.status === 404};
  });

/** A resource just before its update, since it may have changed while the form was open. An update needs no permission to read,
 * so if reading is denied, this returns what the form has shown. @param {string} path @param {Json} shown @returns {Promise<Json>} */
export const getAgain = (path, shown) =>
  get(path).catch((error) => {
    if (error.status !== 403) throw error;
    return shown;
  });
