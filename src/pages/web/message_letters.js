// SPDX-License-Identifier: Apache-2.0
// Dead letters of subscriptions: messages in a subscription of their dead letter topic. Redriving one publishes it
// to its original topic and acknowledges it here.

import {call, CallError, explain, pathOf, post, pubsub} from './api.js';
import {ask} from './dialogs.js';
import {h} from './dom.js';
import {count, fromBase64, relative, toBase64, visibleLines} from './text.js';

/** @typedef {import('./api.js').Json} Json */
const PAGE_SIZE = 100;
const SOURCE = 'CloudPubSubDeadLetterSource';
/** Messages taken at a time, and in all while looking for chosen ones. */
const STEP = 100;
const TAKEN_MAX = 5000;

/** What a message contains, for people. @param {Json} message */
export function messageText(message) {
  const text = fromBase64(message.data ?? '');
  const attributes = Object.entries(message.attributes ?? {});
  const pre = h('pre', {tabindex: 0});
  pre.textContent = text === null ? `binary, ${count(atob(message.data).length)} bytes` : visibleLines(text);
  return [attributes.length ? h('p', {}, attributes.map(([key, value]) => `${key}: ${value}`).join(', ')) : null, pre]
    .filter((each) => each !== null);
}

/** The topic that a dead letter was first published to. @param {Json} message @param {Map<string, string>} topics */
async function topicOf(message, topics) {
  const attributes = message.attributes ?? {};
  const source = `projects/${attributes[SOURCE + 'SubscriptionProject']}/subscriptions/${attributes[SOURCE + 'Subscription']}`;
  if (!attributes[SOURCE + 'Subscription']) throw new CallError(400, `Message ${message.messageId} is not a dead letter.`);
  const known = topics.get(source) ?? (await call('GET', `/v1/${pathOf(source)}`)).topic;
  topics.set(source, known);
  return known;
}

/** @param {Json} message */
const published = (message) => ({data: message.data, orderingKey: message.orderingKey,
  attributes: Object.fromEntries(Object.entries(message.attributes ?? {}).filter(([key]) => !key.startsWith(SOURCE)))});

/**
 * Takes messages, handles the wanted ones and acknowledges them. The others are nacked at the end.
 * @param {string} subscription @param {string[] | null} ids null: all that are here now
 * @param {(messages: Json[]) => Promise<void>} handle
 */
async function take(subscription, ids, handle) {
  const wanted = ids && new Set(ids);
  const total = ids ? ids.length : (await explain(subscription)).backlog;
  /** @type {string[]} */
  const others = [];
  let done = 0;
  try {
    while (done < total && others.length < TAKEN_MAX) {
      const {receivedMessages = []} = await pubsub(subscription, ':pull', {maxMessages: Math.min(STEP, ids ? STEP : total - done),
        returnImmediately: true});
      if (!receivedMessages.length) break;
      const chosen = receivedMessages.filter((/** @type {Json} */ each) => !wanted || wanted.has(each.message.messageId));
      others.push(...receivedMessages.filter((/** @type {Json} */ each) => !chosen.includes(each)).map((/** @type {Json} */ each) => each.ackId));
      if (!chosen.length) continue;
      // Acknowledged last: a failure in between duplicates messages and loses none.
      const ackIds = chosen.map((/** @type {Json} */ each) => each.ackId);
      others.push(...ackIds);
      await handle(chosen.map((/** @type {Json} */ each) => each.message));
      others.splice(-ackIds.length);
      await pubsub(subscription, ':acknowledge', {ackIds});
      done += chosen.length;
    }
  } finally {
    if (others.length) await pubsub(subscription, ':modifyAckDeadline', {ackIds: others, ackDeadlineSeconds: 0});
  }
  return done;
}

/** Publishes messages to their original topics, in their order. @param {Json[]} messages */
async function republish(messages) {
  /** @type {Map<string, string>} */
  const topics = new Map();
  /** @type {Map<string, Json[]>} */
  const byTopic = new Map();
  for (const message of messages) {
    const topic = await topicOf(message, topics);
    byTopic.set(topic, [...(byTopic.get(topic) ?? []), published(message)]);
  }
  for (const [topic, each] of byTopic) await pubsub(topic, ':publish', {messages: each});
}

/** @param {string} subscription @param {string} id */
async function edit(subscription, id) {
  const {messages: [message]} = await post('/admin/v1/messages:peek',
    {subscription, page_size: 1, after: String(BigInt(id) - 1n)});
  if (message?.message_id !== id) throw new CallError(404, 'This message no longer exists.');
  const data = fromBase64(message.data);
  if (data === null) throw new CallError(400, 'Only messages whose data is text can be edited here.');
  const values = await ask({title: `Edit and redrive message ${id}`, action: 'Redrive',
    fields: [{name: 'data', label: 'Data', rows: 8, value: data}]});
  if (!values) return;
  const edited = toBase64(values.data.replaceAll('\r\n', '\n'));
  const done = await take(subscription, [id], ([taken]) => republish([{...taken, data: edited}]));
  if (!done) throw new CallError(409, 'This message is leased to a receiver; it was not redriven.');
  return `Message ${id} redriven.`;
}

/** @param {string} subscription @returns {import('./dead_letters.js').Source} */
export const messageLetters = (subscription) => ({
  name: subscription,
  what: 'messages',
  hasStatusFilter: false,
  warning: 'They are published to their original topics, where every subscription receives them.',
  async list(token) {
    const [found, {backlog, now}] = await Promise.all([post('/admin/v1/messages:peek',
      {subscription, page_size: PAGE_SIZE, ...(token ? {after: token} : {})}), explain(subscription)]);
    return {total: backlog, next: found.next_after ?? '', letters: found.messages.map((/** @type {Json} */ message) => {
      const attributes = message.attributes ?? {};
      return {id: message.message_id, name: `message ${message.message_id}`,
        about: (fromBase64(message.data) ?? 'binary data').slice(0, 80), reason: `not acknowledged by ${attributes[SOURCE + 'Subscription'] ?? 'its receivers'}`,
        attempts: Number(attributes[SOURCE + 'DeliveryCount'] ?? 0), ended: relative(message.publish_time, now),
        details: () => messageText(message)};
    })};
  },
  async redrive(ids) {
    const done = await take(subscription, ids, republish);
    return `${count(done)} messages redriven.` +
      (ids && done < ids.length ? ` ${count(ids.length - done)} are leased to receivers.` : '');
  },
  async remove(ids) {
    return `${count(await take(subscription, ids, async () => {}))} deleted.`;
  },
  edit: (id) => edit(subscription, id),
});
