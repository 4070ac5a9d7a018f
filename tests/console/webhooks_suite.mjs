// SPDX-License-Identifier: Apache-2.0

// An operator of signed webhooks deals with one customer's outage. With --screenshots FOLDER, each step is saved in light,
// dark and at phone width.
import assert from 'node:assert/strict';
import {execFileSync, spawn} from 'node:child_process';
import fs from 'node:fs';
import {createRequire} from 'node:module';
import os from 'node:os';
import path from 'node:path';
import {after, test} from 'node:test';
import {fileURLToPath} from 'node:url';

import {waitUntil} from '../conformance/node/server.mjs';
import {base64, Data} from './data.mjs';
import {freePorts, look, newTab, open, options, pageOf, responses, startServer, target} from './fixture.mjs';

const {Webhook} = createRequire(path.join(options.modules, 'anchor.js'))('standardwebhooks');
const sluice = (...words) => execFileSync(options.server, words, {encoding: 'utf8'}).trim();
const folder = fs.mkdtempSync(path.join(os.tmpdir(), 'sluice-webhooks-'));
after(() => fs.rmSync(folder, {recursive: true}));

function write(name, text) {
  fs.writeFileSync(path.join(folder, name), text);
  return path.join(folder, name);
}

const oldSecret = sluice('secret', 'create');
const files = [write('secrets', `hooks * ${sluice('secret', 'create')} ${oldSecret}`), write('old', `hooks * ${oldSecret}`)];

function verifyAll(customer) {
  const verifierOf = (file, label) => new Webhook(sluice('secret', 'derive', file, `hooks/${label}`));
  const [stranger, ...own] = [verifierOf(files[0], 'stranger'), ...files.map((file) => verifierOf(file, customer))];
  for (const {body, headers} of target.to(`/${customer}`)) {
    for (const verifier of own) verifier.verify(body, headers);
    assert.throws(() => stranger.verify(body, headers), /signature/);
  }
}

const webhook = (customer, body) => ({
  url: `${target.url}/${customer}`,
  headers: {'Sluice-Key': customer, 'Sluice-Sign': `hooks/${customer}`},
  body: base64(body),
});

// Returns the address of the server below a path prefix of nginx.
async function behindNginx(server, context) {
  const [port] = await freePorts(1);
  const nginx = spawn(fileURLToPath(new URL('../support/nginx', import.meta.url)), [folder, port, server.address], {stdio: 'inherit'});
  context.after(() => nginx.kill('SIGKILL'));
  await waitUntil(() => fetch(`http://127.0.0.1:${port}/healthz`).catch(() => false), () => 'nginx did not start');
  return `127.0.0.1:${port}/sluice`;
}

test('one customer is down: the operator finds it, redrives what failed and replays what it lost', async (context) => {
  const tokens = path.join(folder, 'tokens');
  const token = sluice('token', 'create', 'oncall', '--file', tokens);
  const bindings = [
    {role: 'operator', members: ['serviceAccount:oncall']},
    {role: 'reader', members: ['allUsers']},
    {role: 'sender', members: ['allUsers'], resources: ['projects/*/locations/local/queues/hook*']},
  ];
  const queue = 'projects/shop/locations/local/queues/hooks';
  const httpTarget = {headerOverrides: [{header: {key: 'Sluice-Queue', value: 'history=full'}}]};
  const queues = [{name: queue, retryConfig: {maxAttempts: 1}, httpTarget}, {name: queue.replace('hooks', 'mail')}];
  const config = write('config.json', JSON.stringify({access: {tokens, bindings}, queues}));
  const server = await startServer('--config', config, '--dispatch-signing-secrets', files[0]);
  const data = new Data(server);
  const customers = ['acme', 'globex', 'initech'];
  const drained = () => data.until(queue, ({tasks}) => tasks === 0);
  async function send(first, count) {
    await data.addTasks(queue, count, (i) => ({
      name: `${queue}/tasks/invoice-${first + i}`,
      httpRequest: webhook(customers[i % 3], `${first + i}`),
    }));
    await drained();
  }
  await send(0, 12);
  const outage = new Date(Date.now() + 1).toISOString();
  responses.set('acme', () => ({status: 500, body: '{"error":"database is being restored"}'}));
  await send(12, 9);
  assert.deepEqual(customers.map((each) => target.to(`/${each}`).length), [7, 7, 7]);

  // Without logging in, the pages offer only what the bindings of allUsers allow.
  const tab = await newTab(await behindNginx(server, context));
  const offered = () => tab.page.getByRole('button', {name: /^(Create|Pause|Edit|Purge|Delete|Replay)/}).allInnerTexts();
  await tab.go(pageOf('queue', queues[1].name));
  assert.deepEqual(await offered(), []);
  await tab.go(pageOf('queue', queue, '&tab=history'));
  assert.deepEqual(await offered(), ['Create task']);
  await tab.press('Log in');
  await tab.page.getByLabel('Token').fill(token);
  await tab.press('Log in');

  await tab.follow('Queues');
  await tab.follow('Find a task');
  await tab.find('invoice-12');
  await tab.row('invoice-12').getByText('Failed', {exact: true}).waitFor();
  await tab.checkAccessibility();
  await look(tab, 'find');
  await tab.follow('invoice-12');
  await tab.says('database is being restored');
  await tab.follow('acme');
  await tab.heading('acme');
  await tab.press('History');
  await tab.row('invoice-0').waitFor();
  assert.equal(await tab.row('invoice-').count(), 7);
  await tab.checkAccessibility();
  await look(tab, 'history');
  await tab.choice('Outcome').selectOption('Failed');
  await tab.row('invoice-0').waitFor({state: 'detached'});

  responses.delete('acme');
  await tab.follow('hooks');
  await tab.press('Dead letters 3');
  await tab.press('Redrive by key or time');
  await tab.submit('Count', {Key: 'acne'}, 'No dead letter matches');
  await tab.page.getByLabel('Key', {exact: true}).fill('acme');
  await tab.press('Count');
  await tab.heading('Redrive 3 dead letters of acme?');
  await look(tab, 'redrive');
  await tab.submit('Redrive 3 dead letters');
  await tab.says('Redrove 3 dead letters.');
  await drained();

  await tab.press('History');
  await tab.find('acme');
  await tab.press('Any time');
  await tab.submit('Apply', {'Ended from': '1h', 'Ended before': outage});
  await waitUntil(async () => (await tab.row('invoice-').count()) === 4, () => 'the history is not filtered');
  await tab.press('Replay by key or time');
  await look(tab, 'replay');
  await tab.press('Count');
  await tab.heading('Replay 4 finished tasks of acme?');
  await tab.submit('Replay 4 finished tasks');
  await tab.says('Replayed 4 finished tasks.');
  await tab.press('Replay by key or time');
  await tab.submit('Count', {}, 'No finished task matches. This leaves out 4 finished tasks already replayed');
  await drained();

  assert.deepEqual(target.to('/acme').slice(7).map((each) => Number(each.body)).sort((a, b) => a - b), [0, 3, 6, 9, 12, 15, 18]);
  assert.equal(target.to('/globex').length, 7);
  customers.forEach(verifyAll);
  for (const [action, count] of [['dead-letters:redrive', 3], ['tasks:replay', 4]]) {
    const event = new RegExp(`audit caller=serviceAccount:oncall .* action=${action} resource=${queue} removed=0 queued=${count}`);
    await waitUntil(() => event.test(server.log), () => server.log);
  }
});

test('the verifier accepts an empty body, and a retry after an hour of virtual time', async () => {
  const data = new Data(await startServer('--virtual-time', '--dispatch-signing-secrets', files[0]));
  const queue = await data.addQueue('hooks');
  responses.set('late', () => ({status: 409}));
  await data.addTasks(queue, 1, () => ({httpRequest: webhook('late', '')}));
  await data.until(queue, (found) => found.last_failure);
  await data.call('POST', '/admin/v1/time:advance', {by: '3600s'});
  await waitUntil(() => target.to('/late').length === 2, () => 'there is no retry');
  verifyAll('late');
});

test('credentials are masked until the viewer asks, and waiting tasks are expedited and deleted by key', async () => {
  const server = await startServer();
  const data = new Data(server);
  const queue = await data.addQueue('chat', {httpTarget: {headerOverrides: [{header: {key: 'X-Api-Key', value: 'hush-1'}}]}}, true);
  await data.addTasks(queue, 1200, (i) => ({
    name: `${queue}/tasks/t${i}`,
    scheduleTime: new Date(Date.now() + 3_600_000).toISOString(),
    httpRequest: {url: `${target.url}/services/hush2LmX9pTb4VwR8sNc1YdE?token=hush-3&page=2`, headers: {'Authorization': 'Bearer hush-4', 'Sluice-Key': `k${i % 2}`}},
  }));
  const tab = await open(pageOf('task', `${queue}/tasks/t0`), server.address);
  assert.doesNotMatch((await tab.page.content()) + (await tab.copyAsCurl()), /hush/);
  await tab.says('/services/********?token=********&page=2');
  await look(tab, 'secrets');
  await tab.press('Show secrets');
  assert.equal((await tab.copyAsCurl()).match(/hush/g).length, 3);
  for (const rest of ['&tab=settings', '']) {
    await tab.go(pageOf('queue', queue, rest));
    assert.doesNotMatch(await tab.page.content(), /hush/);
  }
  for (const [verb, noun] of [['Expedite', 'delayed'], ['Delete', 'waiting']]) {
    await tab.press(`${verb} by key or time`);
    await tab.page.getByLabel('Key', {exact: true}).fill('k0');
    await tab.press('Count');
    if (verb === 'Expedite') await tab.says('This includes 600 tasks scheduled for later.');
    await tab.press(`${verb} 600 ${noun} tasks`);
    await tab.says(`${verb}d 600 ${noun} tasks.`);
  }
  await tab.go(pageOf('task', `${queue}/tasks/t0`));
  await tab.says(/was deleted/);
});

test('the overview names the subscription that holds the disk space', async () => {
  const server = await startServer('--topics', 'events:forgotten');
  const body = JSON.stringify({messages: [{data: base64('x'.repeat(2_000_000))}]});
  const headers = {'Content-Type': 'application/json'};
  assert.ok((await fetch(`http://${server.address}/v1/projects/local/topics/events:publish`, {method: 'POST', headers, body})).ok);
  const tab = await open('#/', server.address);
  // The server measures a second after its start, and then every 30 seconds.
  await tab.page.getByText('Messages kept for the subscription forgotten').waitFor({timeout: 60_000});
  await look(tab, 'disk-space');
});
