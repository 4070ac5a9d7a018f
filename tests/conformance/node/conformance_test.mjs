// SPDX-License-Identifier: Apache-2.0

// Tests Google's Node client with the real binary. SLUICE_BINARY is the server, SLUICE_NODE_MODULES
// the folder of the client, and SLUICE_TRANSPORT grpc (the default) or rest, the "fallback" mode.
import assert from 'node:assert/strict';
import {once} from 'node:events';
import http from 'node:http';
import {createRequire} from 'node:module';
import path from 'node:path';
import {after, before, test} from 'node:test';

import {Server, waitUntil} from './server.mjs';

const require = createRequire(path.join(process.env.SLUICE_NODE_MODULES, 'anchor.js'));
const {CloudSchedulerClient} = require('@google-cloud/scheduler');
const {CloudTasksClient} = require('@google-cloud/tasks');
const grpc = require('@grpc/grpc-js');
const {GoogleAuth, OAuth2Client, PassThroughClient} = require('google-auth-library');

const IS_REST = process.env.SLUICE_TRANSPORT === 'rest';
const PARENT = 'projects/p/locations/l';
// The client reports gRPC's codes over REST too.
const ALREADY_EXISTS = 6;
const INVALID_ARGUMENT = 3;
const NOT_FOUND = 5;

const server = new Server();
let client;
let target;
const requests = [];

const GRPC = {sslCreds: grpc.credentials.createInsecure()};
const REST = {
  fallback: 'rest', protocol: 'http', numericEnums: true, minifyJson: true,
  auth: new GoogleAuth({authClient: new PassThroughClient()})};

before(async () => {
  const {port} = await server.start();
  client = new CloudTasksClient({servicePath: '127.0.0.1', port, ...(IS_REST ? REST : GRPC)});
  target = http.createServer((request, response) => {
    const chunks = [];
    request.on('data', (chunk) => chunks.push(chunk));
    request.on('end', () => {
      requests.push({path: request.url, method: request.method, raw: request.rawHeaders,
                     body: Buffer.concat(chunks).toString()});
      response.end();
    });
  });
  target.listen(0, '127.0.0.1');
  await once(target, 'listening');
});

after(async () => {
  await client.close();
  target.close();
  target.closeAllConnections();
  await server.end();
});

const url = (suffix) => `http://127.0.0.1:${target.address().port}${suffix}`;
const arrived = (suffix) => requests.filter((r) => r.path === suffix);

async function newQueue(id, fields = {}) {
  const name = `${PARENT}/queues/${id}`;
  await client.createQueue({parent: PARENT, queue: {name, ...fields}});
  return name;
}

test('a task reaches its target with body, method and headers', async () => {
  const queue = await newQueue('send');
  const [task] = await client.createTask({parent: queue, task: {httpRequest: {
    url: url('/send'), httpMethod: 'PUT', headers: {'X-Mine': 'kept'},
    body: Buffer.from('hello').toString('base64')}}});
  assert.equal(task.httpRequest.httpMethod, 'PUT');
  await waitUntil(() => arrived('/send').length === 1, () => 'the task did not arrive');
  const [got] = arrived('/send');
  assert.equal(got.body, 'hello');
  assert.equal(got.method, 'PUT');
  const header = (name) => got.raw[got.raw.indexOf(name) + 1];
  assert.equal(header('X-Mine'), 'kept');
  assert.equal(header('X-CloudTasks-QueueName'), 'send');
  assert.equal(header('X-CloudTasks-TaskName'), task.name.split('/').pop());
});

test('the auth library verifies a token with the keys at /certs', async () => {
  await client.createTask({parent: await newQueue('token'), task: {httpRequest: {
    url: url('/token'), oidcToken: {serviceAccountEmail: 'worker@shop.example', audience: 'shop'}}}});
  await waitUntil(() => arrived('/token').length === 1, () => 'the task did not arrive');
  const [{raw}] = arrived('/token');
  const idToken = raw[raw.indexOf('Authorization') + 1].split(' ')[1];
  const issuer = `http://${server.address}`;
  const verifier = new OAuth2Client(
      {issuers: [issuer], endpoints: {oauth2FederatedSignonPemCertsUrl: `${issuer}/certs`}});
  const ticket = await verifier.verifyIdToken({idToken, audience: 'shop'});
  assert.equal(ticket.getPayload().email, 'worker@shop.example');
  const [head, , signature] = idToken.split('.');
  const claims = Buffer.from(JSON.stringify({...ticket.getPayload(), email: 'boss@shop.example'}));
  await assert.rejects(
      verifier.verifyIdToken({idToken: `${head}.${claims.toString('base64url')}.${signature}`, audience: 'shop'}),
      /Invalid token signature/);
});

test('a name is taken once', async () => {
  const queue = await newQueue('names');
  const create = () => client.createTask({parent: queue, task: {
    name: `${queue}/tasks/once`, httpRequest: {url: url('/names')}}});
  await create();
  await assert.rejects(create, {code: ALREADY_EXISTS});
});

test('queues are listed in pages and in order', async () => {
  const parent = 'projects/p/locations/pages';
  for (const id of ['z', 'a', 'm']) {
    await client.createQueue({parent, queue: {name: `${parent}/queues/${id}`}});
  }
  const ids = [];
  for await (const queue of client.listQueuesAsync({parent, pageSize: 2})) {
    ids.push(queue.name.split('/').pop());
  }
  assert.deepEqual(ids, ['a', 'm', 'z']);
});

test('an update mask changes only its leaf', async () => {
  const name = await newQueue('mask', {retryConfig: {maxAttempts: 7}});
  const [queue] = await client.updateQueue({
    queue: {name, rateLimits: {maxDispatchesPerSecond: 10}},
    updateMask: {paths: ['rate_limits.max_dispatches_per_second']}});
  assert.equal(queue.rateLimits.maxDispatchesPerSecond, 10);
  assert.equal(queue.rateLimits.maxBurstSize, 10);
  assert.equal(queue.retryConfig.maxAttempts, 7);
});

test('pause, purge, resume and delete', async () => {
  const queue = await newQueue('states');
  assert.equal((await client.pauseQueue({name: queue}))[0].state, 'PAUSED');
  await client.createTask({parent: queue, task: {httpRequest: {url: url('/states')}}});
  assert.equal((await client.listTasks({parent: queue}))[0].length, 1);
  assert.ok((await client.purgeQueue({name: queue}))[0].purgeTime);
  assert.equal((await client.listTasks({parent: queue}))[0].length, 0);
  assert.equal((await client.resumeQueue({name: queue}))[0].state, 'RUNNING');
  await client.deleteQueue({name: queue});
  await assert.rejects(client.getQueue({name: queue}), {code: NOT_FOUND});
});

test('a task of tomorrow is read, run now and gone', async () => {
  const queue = await newQueue('run');
  const [task] = await client.createTask({parent: queue, task: {
    httpRequest: {url: url('/run'), body: Buffer.from('b').toString('base64')},
    scheduleTime: {seconds: Math.floor(Date.now() / 1000) + 86400}}});
  const [full] = await client.getTask({name: task.name, responseView: 'FULL'});
  assert.equal(full.httpRequest.body.toString(), 'b');
  const [running] = await client.runTask({name: task.name});
  assert.equal(running.dispatchCount, 1);
  await waitUntil(async () => {
    try {
      await client.getTask({name: task.name});
      return false;
    } catch (error) {
      return error.code === NOT_FOUND;
    }
  }, () => 'the task is still there');
  assert.equal(arrived('/run').length, 1);
});

test('errors carry their code and name what is wrong', async () => {
  await assert.rejects(
      client.createQueue({parent: PARENT, queue: {name: `${PARENT}/queues/under_score`}}),
      (error) => error.code === INVALID_ARGUMENT && error.message.includes('under_score'));
  const queue = await newQueue('errors');
  await assert.rejects(
      client.createTask({parent: queue, task: {httpRequest: {url: 'ftp://x'}}}), {code: INVALID_ARGUMENT});
  await assert.rejects(
      client.createTask({parent: queue, task: {appEngineHttpRequest: {relativeUri: 'x'}}}),
      {code: INVALID_ARGUMENT});
});

test('a job is created, updated, run, paused and deleted', async () => {
  const jobs = new CloudSchedulerClient({servicePath: '127.0.0.1', port: server.port, ...(IS_REST ? REST : GRPC)});
  const name = `${PARENT}/jobs/report`;
  await jobs.createJob({parent: PARENT, job: {name, schedule: 'every 12 hours', httpTarget: {uri: url('/job')}}});
  await jobs.updateJob({job: {name, httpTarget: {body: Buffer.from('new')}}, updateMask: {paths: ['http_target.body']}});
  await jobs.runJob({name});
  await waitUntil(() => arrived('/job').length === 1, () => 'the run did not arrive');
  assert.equal(arrived('/job')[0].body, 'new');
  await jobs.pauseJob({name});
  assert.deepEqual((await jobs.listJobs({parent: PARENT}))[0].map((job) => [job.name, job.state]), [[name, 'PAUSED']]);
  await jobs.deleteJob({name});
  await assert.rejects(jobs.getJob({name}), {code: NOT_FOUND});
  await jobs.close();
});
