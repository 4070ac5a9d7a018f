// SPDX-License-Identifier: Apache-2.0

// Fills a server with what the pages show, by its public API.
import assert from 'node:assert/strict';
import {once} from 'node:events';
import http from 'node:http';
import http2 from 'node:http2';

import {waitUntil} from '../conformance/node/server.mjs';

export const HOSTILE = '<img src=x onerror=alert(1)>\u202egnp.exe\u0007</td><script>alert(2)</script>';
export const base64 = (content) => Buffer.from(content).toString('base64');
const BATCH = 100;
const CALLS = 8;

export class Data {
  constructor(server, project = 'shop', token = '') {
    this.server = server;
    this.headers = {'Content-Type': 'application/json', ...(token && {Authorization: `Bearer ${token}`})};
    this.location = `projects/${project}/locations/local`;
    this.project = `projects/${project}`;
  }

  queue = (id) => `${this.location}/queues/${id}`;
  topic = (id) => `${this.project}/topics/${id}`;
  subscription = (id) => `${this.project}/subscriptions/${id}`;

  async call(method, path, body) {
    const response = await fetch(`http://${this.server.address}${path}`,
                               {method, headers: this.headers, body: JSON.stringify(body)});
    const text = await response.text();
    assert.equal(response.status, 200, `${method} ${path}: ${text}`);
    return JSON.parse(text);
  }

  async addQueue(id, settings = {}, isPaused = false) {
    const name = this.queue(id);
    await this.call('POST', `/v2/${this.location}/queues`, {name, ...settings});
    if (isPaused) await this.call('POST', `/v2/${name}:pause`, {});
    return name;
  }

  // Creates `count` tasks, each with what `taskOf(index)` returns.
  async addTasks(queue, count, taskOf) {
    let next = 0;
    const work = async () => {
      while (next < count) {
        const first = next;
        next += BATCH;
        const requests = Array.from({length: Math.min(BATCH, count - first)}, (_, i) => ({parent: queue, task: taskOf(first + i)}));
        await this.call('POST', `/v2beta3/${queue}/tasks:batchCreate`, {requests});
      }
    };
    await Promise.all(Array.from({length: CALLS}, work));
  }

  addTopic = (id, settings = {}) => this.call('PUT', `/v1/${this.topic(id)}`, settings);
  addSubscription = (id, topic, settings = {}) => this.call('PUT', `/v1/${this.subscription(id)}`, {topic: this.topic(topic), ...settings});
  publish = async (topic, messages) => (await this.call('POST', `/v1/${this.topic(topic)}:publish`, {messages})).messageIds;

  // Pulls messages, and acknowledges those that `accepts` and nacks the others.
  async receive(id, maxMessages, accepts) {
    const path = `/v1/${this.subscription(id)}`;
    const {receivedMessages = []} = await this.call('POST', `${path}:pull`, {maxMessages, returnImmediately: true});
    const [acks, nacks] = [true, false].map((isAck) => receivedMessages.filter((each) => accepts(each.message) === isAck).map((each) => each.ackId));
    if (acks.length) await this.call('POST', `${path}:acknowledge`, {ackIds: acks});
    if (nacks.length) await this.call('POST', `${path}:modifyAckDeadline`, {ackIds: nacks, ackDeadlineSeconds: 0});
  }

  // Waits until the explanation of `name` meets the condition.
  until = (name, condition) => waitUntil(async () => condition(await this.explain(name)), () => `${name}: never ${condition}`);

  explain = (name) => this.call('GET', `/admin/v1/explain/${name}`);

  // A StreamingPull that acknowledges nothing. Returns the function that ends it. Each length must be below 128.
  openStream(subscription, clientId, messagesMax) {
    const text = (field, value) => [field << 3 | 2, Buffer.byteLength(value), ...Buffer.from(value)];
    const number = (field, value) => [field << 3, value];
    const request = [...text(1, subscription), ...number(5, 120), ...text(6, clientId), ...number(7, messagesMax)];
    const session = http2.connect(`http://${this.server.address}`);
    const stream = session.request({':method': 'POST', ':path': '/google.pubsub.v1.Subscriber/StreamingPull',
                                    'content-type': 'application/grpc', 'te': 'trailers'});
    stream.resume().write(Buffer.from([0, 0, 0, 0, request.length, ...request]));
    return () => session.destroy();
  }
}

// An HTTP server that records requests. `respond` returns the status, and optionally `body`, `headers` and `delayMs`.
export class Target {
  #server;
  requests = [];

  constructor(respond) {
    this.respond = respond;
  }

  to = (path) => this.requests.filter((each) => each.path === path);

  async start() {
    this.#server = http.createServer((request, response) => {
      const chunks = [];
      request.on('data', (chunk) => chunks.push(chunk));
      request.on('end', () => {
        const bytes = Buffer.concat(chunks);
        const received = {path: request.url, method: request.method, headers: request.headers, bytes, body: bytes.toString()};
        this.requests.push(received);
        const {status, body, headers = {'Content-Type': 'application/json'}, delayMs = 0} = this.respond(received);
        setTimeout(() => response.writeHead(status, headers).end(body), delayMs).unref();
      });
    });
    this.#server.listen(0, '127.0.0.1');
    await once(this.#server, 'listening');
    this.url = `http://127.0.0.1:${this.#server.address().port}`;
    return this;
  }

  end() {
    this.#server.close();
    this.#server.closeAllConnections();
  }
}
