// SPDX-License-Identifier: Apache-2.0

// Tests Google's Node client for Pub/Sub with the real binary. SLUICE_BINARY is the server,
// SLUICE_NODE_MODULES the folder of the client.
import assert from 'node:assert/strict';
import {createRequire} from 'node:module';
import path from 'node:path';
import {after, before, test} from 'node:test';

import {Server, waitUntil} from './server.mjs';

const require = createRequire(path.join(process.env.SLUICE_NODE_MODULES, 'anchor.js'));
const {PubSub, SchemaTypes, Encodings} = require('@google-cloud/pubsub');

const ALREADY_EXISTS = 6;
const INVALID_ARGUMENT = 3;
const NOT_FOUND = 5;

const server = new Server();
let client;

before(async () => {
  process.env.PUBSUB_EMULATOR_HOST = (await server.start()).address;
  client = new PubSub({projectId: 'node'});
});

after(async () => {
  await client.close();
  await server.end();
});

async function newPair(id, options = {}, topicOptions = {}) {
  const [topic] = await client.createTopic({name: id, ...topicOptions});
  const [subscription] = await topic.createSubscription(id, options);
  return {topic: client.topic(id, {messageOrdering: true}), made: topic, subscription};
}

const publishAll = (topic, texts, fields = {}) =>
  Promise.all(texts.map((text) => topic.publishMessage({data: Buffer.from(text), ...fields})));

const numbers = (count) => Array.from({length: count}, (_, i) => `${i}`);

// Calls back for each message until the condition holds.
async function receive(subscription, onMessage, isEnough, describe, timeoutMs) {
  const errors = [];
  subscription.on('error', (error) => errors.push(error));
  subscription.on('message', onMessage);
  try {
    await waitUntil(() => errors.length > 0 || isEnough(), describe, timeoutMs);
    assert.deepEqual(errors, []);
  } finally {
    await subscription.close();
  }
}

test('messages arrive, and a nack brings them again', async () => {
  const {topic, subscription} = await newPair('arrive');
  const seen = new Map();
  await publishAll(topic, numbers(200));
  await receive(subscription, (message) => {
    const text = message.data.toString();
    seen.set(text, (seen.get(text) ?? 0) + 1);
    if (seen.get(text) === 1 && Number(text) % 10 === 0) message.nack();
    else message.ack();
  }, () => seen.size === 200 && numbers(200).every((each) => Number(each) % 10 !== 0 || seen.get(each) > 1),
                () => `${seen.size} of 200 came`);
});

test('a key is delivered in its order', async () => {
  const {topic, subscription} = await newPair('order', {enableMessageOrdering: true});
  const got = [];
  await publishAll(topic, numbers(200), {orderingKey: 'k'});
  await receive(subscription, (message) => {
    got.push(message.data.toString());
    message.ack();
  }, () => got.length >= 200, () => `${got.length} of 200 came`);
  assert.deepEqual(got, numbers(200));
});

test('one at a time, keys keep their order through failures, and each acknowledgement is confirmed', async () => {
  const {topic, subscription} = await newPair('one-at-a-time', {
    enableMessageOrdering: true, enableExactlyOnceDelivery: true, labels: {'sluice-ordering': 'one-at-a-time'}});
  await Promise.all(numbers(200).map((orderingKey) => publishAll(topic, numbers(10), {orderingKey})));
  const handled = numbers(200).map(() => []);
  const failed = new Set();
  const results = [];
  await receive(subscription, async (message) => {
    const [key, text] = [Number(message.orderingKey), message.data.toString()];
    if ((key + Number(text)) % 25 === 0 && !failed.has(message.id)) {
      failed.add(message.id);
      return message.nack();
    }
    handled[key].push(text);
    results.push(await message.ackWithResponse().catch((error) => error.errorCode));
  }, () => results.length >= 2000, () => `${results.length} of 2000 are acknowledged`, 60_000);
  assert.equal(failed.size, 80);
  assert.deepEqual(handled, Array(200).fill(numbers(10)));
  assert.deepEqual(results, Array(2000).fill('SUCCESS'));
});

test('exactly once is confirmed', async () => {
  const {topic, subscription} = await newPair('once', {enableExactlyOnceDelivery: true});
  const results = [];
  await publishAll(topic, numbers(50));
  await receive(subscription, async (message) => results.push(await message.ackWithResponse()),
                () => results.length >= 50, () => `${results.length} of 50 are confirmed`);
  assert.deepEqual(results, Array(50).fill('SUCCESS'));
});

test('a stale id is told as failed', async () => {
  const {topic, subscription} = await newPair('stale', {enableExactlyOnceDelivery: true});
  const failures = [];
  let calls = 0;
  await publishAll(topic, ['m']);
  await receive(subscription, async (message) => {
    if (++calls > 1) return message.ack();
    await subscription.seek(new Date(1000));  // invalidates all acknowledgement ids
    await message.ackWithResponse().then(
        () => failures.push('acknowledged'), (error) => failures.push(error.errorCode));
    // A redelivery during close() would leave a timer of the client, which delays the exit by up to a minute.
  }, () => failures.length > 0 && calls > 1, () => `${failures.length} answers to the acknowledgement, ${calls} deliveries`);
  assert.deepEqual(failures, ['INVALID']);
});

test('five failures are a dead letter', async () => {
  const {made: dead, subscription: kept} = await newPair('dead');
  const {topic, subscription} = await newPair('failing', {
    deadLetterPolicy: {deadLetterTopic: dead.name, maxDeliveryAttempts: 5}});
  const attempts = [];
  await publishAll(topic, ['m'], {attributes: {a: '1'}});
  await receive(subscription, (message) => {
    attempts.push(message.deliveryAttempt);
    message.nack();
  }, () => attempts.length >= 5, () => `${attempts.length} of 5 attempts`);
  assert.deepEqual(attempts, [1, 2, 3, 4, 5]);
  const letters = [];
  await receive(kept, (message) => {
    letters.push(message.attributes);
    message.ack();
  }, () => letters.length > 0, () => 'no dead letter');
  assert.equal(letters[0].a, '1');
  assert.equal(letters[0].CloudPubSubDeadLetterSourceDeliveryCount, '5');
});

test('a schema checks what is published', async () => {
  const definition = JSON.stringify({type: 'record', name: 'R', fields: [{name: 'a', type: 'long'}]});
  const schema = await client.createSchema('checked', SchemaTypes.Avro, definition);
  const {topic} = await newPair('checked', {}, {
    schemaSettings: {schema: await schema.getName(), encoding: Encodings.Json}});
  await publishAll(topic, ['{"a": 1}']);
  await assert.rejects(publishAll(topic, ['{"a": "text"}']), {code: INVALID_ARGUMENT});
});

test('a seek replays a snapshot', async () => {
  const {topic, subscription} = await newPair('replay');
  await publishAll(topic, numbers(10));
  const [snapshot] = await subscription.createSnapshot('replay');
  for (const again of [false, true]) {
    if (again) await subscription.seek(snapshot.name);
    const seen = new Set();
    await receive(client.subscription('replay'), (message) => {
      seen.add(message.data.toString());
      message.ack();
    }, () => seen.size === 10, () => `${seen.size} of 10 came`);
  }
});

test('errors carry their code', async () => {
  await newPair('errors');
  await assert.rejects(client.createTopic('errors'), {code: ALREADY_EXISTS});
  await assert.rejects(publishAll(client.topic('missing'), ['m']), {code: NOT_FOUND});
});

test('a subscriber outlives the server', async () => {
  const {topic, subscription} = await newPair('outlive');
  const seen = new Set();
  await publishAll(topic, ['before']);
  await receive(subscription, (message) => {
    const isFirst = seen.size === 0;
    seen.add(message.data.toString());
    message.ack();
    if (isFirst) server.stop().then(() => server.start()).then(() => publishAll(topic, ['after']));
  }, () => seen.has('after'), () => `only ${[...seen]} came`, 120_000);  // The wait includes the client's backoff.
});
