// SPDX-License-Identifier: Apache-2.0
// Reconstructs the HTTP request that src/dispatch/push_sender.cc sends for a message. A browser test compares the two.

import {toBase64} from './text.js';

/** @typedef {import('./api.js').Json} Json */

// An attribute becomes a header only under the rules of src/base/http_headers.cc.
const VALID_NAME = /^[\w!#$%&'*+.^`|~-]+$/;
const VALID_VALUE = /^[\t -~\u0080-\uffff]*$/;
const RESERVED_NAME = /^(host|content-length|user-agent|connection|keep-alive|te|trailer|transfer-encoding|upgrade|expect)$/i;
const RESERVED_FAMILY = /^(proxy-(connection|authenticate|authorization)$|x-(cloudtasks|google|appengine)-)/i;

/** The admin API omits trailing zeros, whereas the time in a push has 0, 3, 6 or 9 decimals. @param {string} time */
const pushTime = (time) => time.replace(/\.(\d+)/, (_, digits) => `.${digits.padEnd(Math.ceil(digits.length / 3) * 3, '0')}`);

/** @param {Admin.Message} message @param {Json} settings of the subscription @returns {Record<string, string>} */
function unwrappedHeaders(message, settings) {
  /** @type {[string, string | undefined][]} */
  const candidates = [['Content-Type', message.attributes?.['Content-Type']]];
  if (settings.pushConfig.noWrapper.writeMetadata) {
    candidates.push(
      ['x-goog-pubsub-subscription-name', settings.name],
      ['x-goog-pubsub-message-id', message.message_id],
      ['x-goog-pubsub-publish-time', pushTime(message.publish_time)],
      ['x-goog-pubsub-ordering-key', message.ordering_key || undefined],
      ...Object.entries(message.attributes ?? {}),
    );
  }
  /** @type {Map<string, [string, string]>} */
  const headers = new Map();
  for (const [name, value] of candidates) {
    if (value === undefined || !VALID_NAME.test(name) || !VALID_VALUE.test(value)) continue;
    if (RESERVED_NAME.test(name) || RESERVED_FAMILY.test(name) || headers.has(name.toLowerCase())) continue;
    headers.set(name.toLowerCase(), [name, value]);
  }
  return Object.fromEntries(headers.values());
}

/** Empty fields are omitted. @param {Admin.Message} message @param {Json} settings of the subscription */
function wrappedBody(message, settings) {
  const time = pushTime(message.publish_time);
  return JSON.stringify({
    message: {
      data: message.data || undefined,
      attributes: Object.keys(message.attributes ?? {}).length ? message.attributes : undefined,
      message_id: message.message_id,
      messageId: message.message_id,
      publish_time: time,
      publishTime: time,
      orderingKey: message.ordering_key || undefined,
    },
    subscription: settings.name,
    deliveryAttempt: settings.deadLetterPolicy && message.failures + 1,
  });
}

/** The request of a push, without its token, signature and trace context.
 * @param {Admin.Message} message @param {Json} settings of the subscription @returns {import('./curl.js').Request} */
export function pushRequest(message, settings) {
  const {pushEndpoint: url, noWrapper} = settings.pushConfig;
  if (noWrapper) return {method: 'POST', url, headers: unwrappedHeaders(message, settings), body: message.data};
  return {method: 'POST', url, headers: {'Content-Type': 'application/json'}, body: toBase64(wrappedBody(message, settings))};
}
