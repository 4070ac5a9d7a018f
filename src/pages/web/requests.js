// SPDX-License-Identifier: Apache-2.0
// Forms for HTTP requests, and the results of their attempts.

import {CallError} from './api.js';
import {h} from './dom.js';
import {relative, sentence, span, toBase64} from './text.js';

/** @typedef {import('./api.js').Json} Json */

/** Attempts with their status and latency. @param {Json[]} attempts @param {string} now */
export function attemptList(attempts, now) {
  if (!attempts.length) return h('p', {class: 'soft'}, 'No attempt has failed yet.');
  return h('table', {}, h('thead', {}, h('tr', {}, ['Attempt', 'Response', 'Latency', 'Sent'].map((title) => h('th', {scope: 'col'}, title)))),
    h('tbody', {}, attempts.map((attempt, i) => h('tr', {}, h('td', {}, i + 1),
      h('td', {class: 'bad'}, attempt.http_status ?? 'none'), h('td', {}, span(attempt.latency_seconds)),
      h('td', {}, relative(attempt.dispatch_time, now))))));
}

/** All reasons as sentences. @param {Json} resource */
export const reasons = (resource) => h('ul', {}, (resource.waits.length ? resource.waits : [{text: resource.summary}])
  .map((/** @type {Json} */ wait) => h('li', {}, sentence(wait.text))));

/** `Name: value` lines. @param {string} text @returns {Record<string, string>} */
export function parseHeaders(text) {
  const lines = text.split('\n').filter((line) => line.trim());
  return Object.fromEntries(lines.map((line) => {
    const colon = line.indexOf(':');
    if (colon < 1) throw new CallError(400, `"${line}" is not a header: write Name: value`);
    return [line.slice(0, colon).trim(), line.slice(colon + 1).trim()];
  }));
}

/** The fields of an HTTP request. @param {Json} [request] */
export const requestFields = (request = {}) => [
  {name: 'method', label: 'Method', value: request.method ?? 'POST', choices: ['POST', 'GET', 'PUT', 'PATCH', 'DELETE', 'HEAD', 'OPTIONS']},
  {name: 'url', label: 'URL', type: 'url', value: request.url, required: true},
  {name: 'headers', label: 'Headers, one per line', rows: 3, value: request.headers},
  {name: 'body', label: 'Body', rows: 5, value: request.body}];

/** @param {Record<string, string>} values of requestFields */
export function requestOf(values) {
  const hasBody = values.body && ['POST', 'PUT', 'PATCH'].includes(values.method);
  // Forms turn line breaks into two characters.
  return {httpMethod: values.method, url: values.url, headers: parseHeaders(values.headers),
    ...(hasBody ? {body: toBase64(values.body.replaceAll('\r\n', '\n'))} : {})};
}
