// SPDX-License-Identifier: Apache-2.0
// Calls of the server: the public API and the admin API. Asks for a token when the server requires one.

import {ask} from './dialogs.js';

/** @typedef {Record<string, any>} Json */

const TOKEN = 'sluice-token';

/** The response to a failed call, with a sentence for people. */
export class CallError extends Error {
  /** @param {number} status @param {string} message */
  constructor(status, message) {
    super(message);
    this.status = status;
  }
}

/** @type {Promise<boolean> | null} One prompt, however many calls fail for lack of a token. */
let tokenPrompt = null;

function askForToken() {
  tokenPrompt ??= (async () => {
    const values = await ask({title: 'Authentication required', action: 'Continue',
      text: 'The token stays in this tab and is discarded when you close it.',
      fields: [{name: 'token', label: 'Bearer token', type: 'password', required: true}]});
    if (values) sessionStorage.setItem(TOKEN, values.token.trim());
    tokenPrompt = null;
    return values !== null;
  })();
  return tokenPrompt;
}

/** @param {string} method @param {string} path @param {Json} [body] @returns {Promise<Json>} */
export async function call(method, path, body) {
  const token = sessionStorage.getItem(TOKEN);
  /** @type {Record<string, string>} */
  const headers = body ? {'Content-Type': 'application/json'} : {};
  if (token) headers.Authorization = `Bearer ${token}`;
  let response;
  try {
    response = await fetch(path, {method, headers, body: body && JSON.stringify(body), cache: 'no-store'});
  } catch {
    throw new CallError(0, 'The server cannot be reached.');
  }
  if (response.ok) return response.json();
  const text = await response.text();
  let message = text;
  try {
    message = JSON.parse(text).error.message;
  } catch { /* not an error of the API: shown as it is */ }
  if (response.status === 401) {
    // Another call may have got a new token meanwhile.
    if (sessionStorage.getItem(TOKEN) !== token || await askForToken()) return call(method, path, body);
    throw new CallError(401, 'The server requires a token. Reload the page to enter one.');
  }
  if (response.status === 403) throw new CallError(403, `You may not do this: ${message}`);
  throw new CallError(response.status, message || `The server responded with status ${response.status}.`);
}

/** A resource name as a path: its ids may have characters with a meaning in URLs. @param {string} name */
export const pathOf = (name) => name.split('/').map(encodeURIComponent).join('/');

/** @param {string} path @param {Json} body */
export const post = (path, body) => call('POST', path, body);
/** @param {string} name of a task, queue, subscription or topic */
export const explain = (name) => call('GET', `/admin/v1/explain/${pathOf(name)}`);
/** A method of Cloud Tasks. @param {string} name @param {string} verb @param {Json} [body] */
export const task = (name, verb, body = {}) => post(`/v2/${pathOf(name)}${verb}`, body);
/** A method of Pub/Sub. @param {string} name @param {string} verb @param {Json} [body] */
export const pubsub = (name, verb, body = {}) => post(`/v1/${pathOf(name)}${verb}`, body);
