// SPDX-License-Identifier: Apache-2.0

// Fills a server with what the pages show, by its public API.
import assert from 'node:assert/strict';
import {once} from 'node:events';
import http from 'node:http';
import http2 from 'node:http2';

import {waitUntil} from '../conformance/node/server.mjs';

export const HOSTILE = '<img src=x onerror=alert(1)>\u202egnp.exe\u0007</td><script>alert(2)</script>';
const BATCH = 100;
const CALLS = 8;

export class Data {
  constructor(server, project = 'shop') {
    this.server = server;
    this.location = `projects/${project}/locations/local`;
    this.project = `projects/${project}`;
  }

  queue = (id) => `${this.location}/queues/${id}`;
  topic = (id) => `${this.project}/topics/${id}`;
  subscription = (id) => `${this.project}/subscriptions/${id}`;

  async call(method, path, body) {
    const response = await fetch(`http://${this.server.address}${path}`,
                               {method, headers: {'Content-Type': 'application/json'}, body: JSON.stringify(body)});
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

  // A subscription with messages that nobody acknowledges until they are in its dead letter topic.
  async addDeadMessages(count) {
    for (const id of ['orders', 'orders-failed']) await this.call('PUT', `/v1/${this.topic(id)}`, {});
    await this.call('PUT', `/v1/${this.subscription('failed')}`, {topic: this.topic('orders-failed')});
    const billing = this.subscription('billing');
    await this.call('PUT', `/v1/${billing}`, {topic: this.topic('orders'), enableMessageOrdering: true,
                                             deadLetterPolicy: {deadLetterTopic: this.topic('orders-failed'), maxDeliveryAttempts: 5}});
    const messages = Array.from({length: count}, (_, i) => ({data: btoa(`order ${i}`), attributes: {customer: HOSTILE}}));
    await this.call('POST', `/v1/${this.topic('orders')}:publish`, {messages});
    await waitUntil(async () => {
      const {receivedMessages = []} = await this.call('POST', `/v1/${billing}:pull`, {maxMessages: count, returnImmediately: true});
      const ackIds = receivedMessages.map((each) => each.ackId);
      if (ackIds.length) await this.call('POST', `/v1/${billing}:modifyAckDeadline`, {ackIds, ackDeadlineSeconds: 0});
      return (await this.explain(this.subscription('failed'))).backlog === count;
    }, () => 'the messages are not in the dead letter topic');
  }
}

// An HTTP server whose response can be changed.
export class Target {
  #server;
  status = 500;
  requests = [];

  async start() {
    this.#server = http.createServer((request, response) => {
      const chunks = [];
      request.on('data', (chunk) => chunks.push(chunk));
      request.on('end', () => {
        this.requests.push({path: request.url, method: request.method, headers: request.headers, body: Buffer.concat(chunks).toString()});
        response.statusCode = this.status;
        response.end();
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
