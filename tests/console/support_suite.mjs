// SPDX-License-Identifier: Apache-2.0

// Support answers "did it arrive?": the search, earlier attempts, healthy customers, and what the narrow roles are offered.
import assert from 'node:assert/strict';
import {execFile, execFileSync, spawn} from 'node:child_process';
import {once} from 'node:events';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import readline from 'node:readline';
import {after, test} from 'node:test';
import {fileURLToPath} from 'node:url';
import {promisify} from 'node:util';

import {waitUntil} from '../conformance/node/server.mjs';
import {base64, Data, HOSTILE} from './data.mjs';
import {look, open, options, overriding, pageOf, responses, startServer, target} from './fixture.mjs';

const folder = fs.mkdtempSync(path.join(os.tmpdir(), 'sluice-support-'));
after(() => fs.rmSync(folder, {recursive: true}));

const QUEUE = 'projects/shop/locations/local/queues/hooks';
const FULL_HISTORY = overriding({'Sluice-Queue': 'history=full'});
const OUTBOX = `
  CREATE TABLE outbox (seq bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY, id text, customer text, payload text);
  INSERT INTO outbox (id, customer, payload)
    SELECT 'order:' || n, (ARRAY['acme', 'globex', 'initech'])[n % 3 + 1], json_build_object('type', 'order.paid', 'order', 'A-' || n)
    FROM generate_series(4700, 4720) AS n;`;

// Returns the URL of a new database in which `sql` has run.
async function startDatabase(sql, context) {
  const child = spawn('python3', ['-B', fileURLToPath(new URL('database.py', import.meta.url)), sql], {stdio: ['pipe', 'pipe', 'inherit']});
  const exit = once(child, 'exit');
  context.after(() => {
    child.stdin.end();
    return exit;
  });
  for await (const url of readline.createInterface(child.stdout)) return url;
  assert.fail('PostgreSQL did not start');
}

// A server with one queue, and a token for each role.
async function startGuarded(roles, settings) {
  const own = fs.mkdtempSync(path.join(folder, 'server-'));
  const [file, config] = ['tokens', 'config.json'].map((name) => path.join(own, name));
  const create = (role) => execFileSync(options.server, ['token', 'create', role.toLowerCase(), '--file', file], {encoding: 'utf8', stdio: 'pipe'}).trim();
  const tokens = Object.fromEntries(roles.map((role) => [role, create(role)]));
  const bindings = roles.map((role) => ({role, members: [`serviceAccount:${role.toLowerCase()}`]}));
  fs.writeFileSync(config, JSON.stringify({access: {tokens: file, bindings}, queues: [{name: QUEUE, ...settings}]}));
  return {server: await startServer('--config', config), tokens};
}

async function logIn(server, token) {
  const tab = await open('#/', server.address);
  tab.expectErrors(/status of 401/);
  await tab.page.getByLabel('Token').fill(token);
  await tab.press('Log in');
  await tab.heading('Overview');
  return tab;
}

async function search(tab, text) {
  await tab.page.getByRole('textbox', {name: 'Find a task'}).fill(text);
  await tab.page.keyboard.press('Enter');
  await tab.heading('Find a task');
}

const attemptsOf = async (tab) => (await tab.page.locator('.attempts summary').allInnerTexts()).map((text) => text.replace(/\s+/g, ' '));
const offered = (tab) => tab.page.locator('.heading button, .tab-bar .actions button').allInnerTexts();

test('with only the role support, an order from the outbox is found, its failed attempts are read, and it is redriven', async (context) => {
  const retryConfig = {maxAttempts: 3, minBackoff: '0.05s', maxBackoff: '0.05s'};
  const [database, {server, tokens}] = await Promise.all([
    startDatabase(OUTBOX, context),
    startGuarded(['support', 'admin'], {retryConfig, ...FULL_HISTORY}),
  ]);
  const received = (order) => target.requests.filter(({path, body}) => path.startsWith('/outbox') && body.includes(order));
  responses.set('outbox', ({body}) => {
    if (body.includes('A-4711')) return {status: 500, body: '{"error":"the order table is locked"}'};
    return {status: body.includes('A-4712') && received('A-4712').length < 3 ? 502 : 200};
  });
  const [sink, tokenFile] = ['sink.json', 'token'].map((name) => path.join(folder, name));
  fs.writeFileSync(tokenFile, tokens.admin);
  fs.writeFileSync(sink, JSON.stringify({
    'from': 'postgres:outbox', 'postgres': {'url': database, 'delete-rows': true}, 'server': server.address, 'queue': QUEUE, 'task-id': `\${id}`,
    'http': {url: `${target.url}/outbox/\${customer}`, headers: {'Sluice-Key': `\${customer}`, 'webhook-id': `evt-\${id}`, 'Content-Type': 'application/json'}},
    'body': {format: 'template', template: `\${payload|raw}`},
  }));
  const sluice = (...words) => promisify(execFile)(options.server, words, {env: {...process.env, SLUICE_TOKEN_FILE: tokenFile}});
  const drained = () => sluice('wait', QUEUE, '--server', server.address);
  await sluice('sink', '--config', sink, '--until-empty');
  await drained();

  // Any request that the role does not allow would be an error in the browser's console, and fail the test.
  const tab = await logIn(server, tokens.support);
  await search(tab, 'A-4711');
  const row = tab.row('A-4711');
  await row.waitFor(); // the only queue is the default
  await tab.choice('Queue').selectOption('');
  await tab.says('No task has this id');
  await look(tab, 'support-no-id');
  await tab.press('Search hooks');
  await row.getByText('Dead letter', {exact: true}).waitFor();
  assert.match(await row.textContent(), /^evt-order:4711.*globex.*Part of the body/s);
  await tab.checkAccessibility();
  await look(tab, 'support-search');
  await tab.click(row.getByRole('link').first());
  await tab.heading('Failed after 3 attempts');
  await tab.heading('evt-order:4711');
  await tab.says('the order table is locked');
  const failed = await attemptsOf(tab);
  assert.deepEqual(failed.map((text) => text.match(/^Attempt (\d) 500 took .* (\S+)$/)?.slice(1)), ['3', '2', '1'].map((n) => [n, `${target.url}/outbox/globex`]));
  assert.deepEqual(await offered(tab), ['Redrive']);
  await look(tab, 'support-dead-letter');
  responses.delete('outbox');
  await tab.press('Redrive');
  await tab.submit('Redrive 1 task');
  await tab.heading('Completed after 1 attempt');
  assert.equal(received('A-4711').length, 4);

  // The application's id finds both ends of the task, although the sink has hashed it.
  await search(tab, 'order:4711');
  await tab.says('Found 2 tasks.');
  await tab.click(tab.row('Failed').getByRole('link').first());
  await tab.heading('Redriven');
  assert.equal((await attemptsOf(tab)).length, 3);
  await tab.follow('Show what happened next');
  await tab.heading('Completed after 1 attempt');

  // A delivered order shows its earlier failures, and is replayed.
  await search(tab, 'order:4712');
  await tab.click(tab.row('The sink named the task after this id').getByRole('link').first());
  await tab.heading('Completed after 3 attempts');
  assert.deepEqual((await attemptsOf(tab)).map((text) => text.slice(0, 13)), ['Attempt 3 200', 'Attempt 2 502', 'Attempt 1 502']);
  await tab.checkAccessibility();
  await look(tab, 'support-delivered');
  await tab.press('Replay');
  await tab.submit('Replay task');
  await waitUntil(() => received('A-4712').length === 4, () => 'the replay does not arrive');
  await drained();

  await tab.go(pageOf('queue', QUEUE, '&tab=keys'));
  assert.deepEqual(await offered(tab), []);
  for (const key of ['acme', 'globex', 'initech']) assert.match(await tab.row(key).textContent(), /Healthy.*(ago|now)/s);
  await look(tab, 'support-keys', 3);
  await tab.follow('acme');
  await tab.heading('Nothing to send');
  assert.match(await tab.text(), /Last success\s+\d+ \w+ \d{4}, [\d:]{8} [A-Z]/); // with the time zone
  assert.doesNotMatch(await tab.text(), /None recorded/);
  assert.deepEqual(await offered(tab), ['Retry', 'Pause']);
  await tab.press('Pause');
  await tab.heading('The key is paused');
  await tab.go(pageOf('key', QUEUE, '&key=acne'));
  await tab.page.getByRole('heading', {name: /^Nothing is recorded for this key since \d/}).waitFor();
  await look(tab, 'support-unknown-key');
  await sluice('tasks', 'create', QUEUE, target.url, '--id', 'cancelled', '--delay', '1h', '--server', server.address);
  await sluice('tasks', 'delete', `${QUEUE}/tasks/cancelled`, '--server', server.address);
  await tab.go(pageOf('task', `${QUEUE}/tasks/cancelled`));
  await tab.heading('Not delivered');
  assert.deepEqual(await offered(tab), []);
  assert.deepEqual(await tab.page.getByRole('navigation', {name: 'Pages'}).getByRole('link').allInnerTexts(), ['Overview', 'Queues', 'Subscriptions', 'Dead letters']);
});

test('a search lists exact matches first, can be continued and limited to a key, and treats text as text', async () => {
  const server = await startServer();
  const data = new Data(server);
  const queue = await data.addQueue('hooks', FULL_HISTORY);
  const task = (id, key, body, rest) => ({name: `${queue}/tasks/${id}`, httpRequest: {url: target.url, headers: {'Sluice-Key': key}, body: base64(body)}, ...rest});
  await data.addTasks(queue, 1, () => task('order', 'acme', ''));
  await data.until(queue, ({tasks}) => tasks === 0);
  const scheduleTime = new Date(Date.now() + 3_600_000).toISOString();
  await data.addTasks(queue, 70, (i) => task(`order-${i}`, i ? 'acme' : 'globex', i ? '' : HOSTILE, {scheduleTime}));

  const tab = await open(pageOf('queue', queue), server.address);
  const names = () => tab.table('Tasks').locator('td.name a').allTextContents();
  await search(tab, 'order');
  await tab.button('Search further').waitFor();
  assert.equal((await names())[0], 'order');
  await look(tab, 'search-further');
  await tab.press('Search further');
  await tab.says('Found 71 tasks.');
  assert.equal(new Set(await names()).size, 71);
  await tab.page.getByRole('searchbox', {name: 'Key'}).fill('globex');
  await tab.says('Found 1 task.');
  const text = tab.page.getByRole('searchbox', {name: 'Text to find'});
  await text.fill('onerror=alert(1)>');
  await tab.row('order-0').getByText('<img src=x onerror=alert(1)>\\u202e').waitFor();
  assert.equal(await tab.page.locator('main img, main script').count(), 0);
  await text.fill('o.*r');
  await tab.says(/^No task matches$/);
  await text.fill('ä'.repeat(501));
  await tab.says('This text is too long');
});

test('a finished task says which of its many attempts the history has left out', async () => {
  const server = await startServer('--dispatch-throttle=false');
  const data = new Data(server);
  const queue = await data.addQueue('hooks', {retryConfig: {minBackoff: '0.01s', maxBackoff: '0.01s'}});
  responses.set('flaky', () => ({status: target.to('/flaky').length <= 11 ? 500 : 200}));
  await data.addTasks(queue, 1, () => ({name: `${queue}/tasks/flaky`, httpRequest: {url: `${target.url}/flaky`}}));
  await data.until(queue, ({tasks}) => tasks === 0);
  const tab = await open(pageOf('task', `${queue}/tasks/flaky`), server.address);
  await tab.says('The history does not keep the 3 attempts in between.');
  assert.deepEqual((await attemptsOf(tab)).map((text) => Number(text.split(' ')[1])), [12, 11, 10, 9, 8, 7, 6, 5, 1]);
  await look(tab, 'many-attempts');
});

test('the preset fills in the form of a queue, and a missing events topic is a warning', async () => {
  const server = await startServer();
  const data = new Data(server, 'local');
  const sluice = (...words) => promisify(execFile)(options.server, [...words, '--server', server.address]);
  const settingsOf = async (id) => {
    const {retryConfig, httpTarget} = await data.call('GET', `/v2/${data.queue(id)}`);
    return [retryConfig, httpTarget.headerOverrides.flatMap(({header}) => header.value.split(' ')).sort()];
  };
  await sluice('queues', 'create', 'reference', '--preset', 'webhooks');
  await data.addQueue('plain');
  const tab = await open('#/queues', server.address);
  await tab.press('Create queue');
  await tab.choice('Preset').selectOption('Webhooks');
  await look(tab, 'preset');
  await tab.submit('Create queue', {Name: 'fresh'});
  await tab.heading('fresh');
  await tab.go(pageOf('queue', data.queue('plain')));
  await tab.press('Edit');
  await tab.choice('Preset').selectOption('Webhooks');
  await tab.choice('Preset').selectOption('None');
  assert.equal(await tab.page.getByLabel('Maximum attempts').inputValue(), '100');
  await tab.choice('Preset').selectOption('Webhooks');
  await tab.submit('Save');
  for (const id of ['fresh', 'plain']) assert.deepEqual(await settingsOf(id), await settingsOf('reference'), id);

  await tab.press('Edit');
  await tab.submit('Save', {'Topic for events': 'misspelt'});
  await tab.heading('The topic for events does not exist');
  await look(tab, 'events-topic');
  await data.addTopic('misspelt');
  await tab.heading('Nothing to send');
});
