// SPDX-License-Identifier: Apache-2.0

// Looking after one customer: the page of a key, the options of a queue, and the answer to "was this webhook sent?".
import assert from 'node:assert/strict';
import {execFileSync} from 'node:child_process';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import {after, test} from 'node:test';

import {waitUntil} from '../conformance/node/server.mjs';
import {base64, Data, HOSTILE} from './data.mjs';
import {HOSTILE_SHOWN, look, open, options, overriding, pageOf, responses, startServer, target} from './fixture.mjs';

const ODD_KEY = `z/<script>alert(1)</script>  "it's" 100% #1?a=b&c+\\`;
const sluice = (...words) => execFileSync(options.server, words, {encoding: 'utf8', stdio: 'pipe'}).trim();
const folder = fs.mkdtempSync(path.join(os.tmpdir(), 'sluice-keys-'));
after(() => fs.rmSync(folder, {recursive: true}));
const secrets = path.join(folder, 'secrets');
fs.writeFileSync(secrets, `hooks * ${sluice('secret', 'create')}`);

const keyPage = (queue, key, rest = '') => pageOf('key', queue, `&key=${encodeURIComponent(key)}${rest}`);
const panelOf = (tab) => tab.page.getByRole('region', {name: 'Explanation'});
const firstCells = (tab, table) => tab.table(table).locator('tbody td.name a').allTextContents();

// A server with one queue.
async function startQueue(settings, ...flags) {
  const server = await startServer('--dispatch-signing-secrets', secrets, ...flags);
  const data = new Data(server);
  const queue = await data.addQueue('hooks', settings);
  return {
    server,
    data,
    queue,
    admin: (method, body) => data.call('POST', `/admin/v1/${method}`, {queue, ...body}),
    advance: (seconds) => data.call('POST', '/admin/v1/time:advance', {by: `${seconds}s`}),
    send: (id, key, route, {headers, ...rest} = {}) =>
      data.addTasks(queue, 1, () => ({
        name: id ? `${queue}/tasks/${id}` : undefined,
        httpRequest: {url: `${target.url}/${route}`, headers: {'Sluice-Key': key, 'Sluice-Sign': 'hooks/1', ...headers}, body: base64(`body of ${id}`)},
        ...rest,
      })),
  };
}

test('a failing key is noticed, paused, moved, retried and erased, and no other key is touched', async () => {
  const {server, data, queue, admin, advance, send} = await startQueue(
    {retryConfig: {minBackoff: '700s'}, ...overriding({'Sluice-Queue': 'history=full no-retry=410'})},
    '--virtual-time',
  );
  const stateOf = async (key) => (await admin('keys:list', {key, idle: true})).keys[0];
  responses.set('down', () => ({status: 500, body: HOSTILE}));
  responses.set('gone', () => ({status: 410}));
  await send('done', ODD_KEY, 'fine');
  await data.until(queue, ({tasks}) => tasks === 0);
  await send('lost', ODD_KEY, 'gone');
  await send('other-lost', 'globex', 'gone');
  await data.until(queue, ({dead_letters: letters}) => letters === 2);
  await send('stuck', ODD_KEY, 'down', {headers: {Authorization: 'Bearer old-host'}});
  await send('later', ODD_KEY, 'down', {scheduleTime: new Date(Date.now() + 86_400_000).toISOString()});
  await send('other-done', 'globex', 'fine');
  await data.until(queue, ({tasks, in_flight: open}) => tasks === 2 && !open && target.to('/down').length === 1);
  await advance(800);
  await data.until(`${queue}/tasks/stuck`, ({state, dispatch_count: attempts}) => state === 'RETRYING' && attempts === 2);
  // More keys than a page has sort before the failing one, and one of them is at its limit.
  for (let i = 0; i < 55; i++) await admin('keys:update', {key: `acme-${i}`, rate: '1/h'});
  for (const id of ['slow-1', 'slow-2']) await send(id, 'acme-0', 'fine');
  await data.until(queue, ({failing_key_count: failing, tasks}) => failing === 1 && tasks === 3);

  const tab = await open('#/', server.address);
  tab.expectErrors(/status of 400/);
  assert.match(await tab.page.getByRole('listitem').first().textContent(), /Failing1 key is failing: z\//);
  await tab.checkAccessibility();
  await look(tab, 'overview-failing-key');
  await tab.follow('hooks');
  await tab.heading('1 key is failing');
  assert.doesNotMatch(await panelOf(tab).textContent(), /acme|Change limits/);
  await tab.press('Keys');
  await tab.link('acme-0').waitFor();
  const listed = await firstCells(tab, 'Keys');
  assert.equal(listed[0], ODD_KEY);
  await tab.checkAccessibility();
  await look(tab, 'key-list', 3);
  await tab.press('Next');
  await tab.link('acme-9').waitFor();
  listed.push(...(await firstCells(tab, 'Keys')));
  assert.equal(listed.length, new Set(listed).size);
  assert.equal(listed.filter((key) => key.startsWith('acme')).length, 55);

  await tab.click(tab.link(ODD_KEY, panelOf(tab)));
  await tab.heading('Failing for 13 min');
  assert.equal(await tab.page.locator('h1').textContent(), ODD_KEY);
  await tab.row('stuck').getByText(HOSTILE_SHOWN).waitFor();
  assert.deepEqual(await firstCells(tab, 'Tasks'), ['stuck', 'later']);
  assert.equal(await tab.page.locator('main img, main script').count(), 0);
  await tab.checkAccessibility();
  await look(tab, 'key', 2);
  await tab.press('Dead letters 1');
  await tab.link('lost').waitFor();
  assert.deepEqual(await firstCells(tab, 'Dead letters'), ['lost']);
  await tab.checkAccessibility();
  await look(tab, 'key-dead-letters');
  await tab.press('History');
  await tab.link('done').waitFor();
  assert.deepEqual(await firstCells(tab, 'Finished tasks'), ['lost', 'done']);
  await tab.press('Replay by time');
  await tab.press('Count');
  await tab.says('This leaves out 1 task that failed or expired.');
  await look(tab, 'key-replay');
  await tab.press('Cancel');

  await tab.press('Pause');
  await tab.heading('The key is paused');
  await tab.press('Edit');
  await tab.submit('Save', {URL: target.url.replace('http', 'ftp')}, /^URL\b(?!: url)/);
  await tab.submit('Save', {URL: `${target.url.replace('127.0.0.1', 'localhost')}/moved?token=hush`, Rate: 'fast'}, /write a rate as/);
  await look(tab, 'key-edit');
  await tab.submit('Save', {'Rate': '50/s', 'Signing secret': 'hooks/2', 'Burst': '7'});
  await tab.says(/^Saved the settings of .*\. To send its dead letters too, press Retry\.$/);
  assert.equal(await tab.page.getByText('Retrying 1 failed task now').count(), 0, 'the key is paused');
  await tab.page.locator('#notices').getByText(/their credentials, such as Authorization/).waitFor();
  await tab.says('/moved?token=********');
  await tab.says("URL, used instead of each task's own until you clear it");
  await look(tab, 'key-paused');
  await tab.press('Edit');
  await tab.submit('Save', {Rate: '', Concurrency: '2'});
  const {url, ...settings} = (await stateOf(ODD_KEY)).settings;
  assert.match(url, /moved/);
  assert.deepEqual(settings, {paused: true, sign: 'hooks/2', burst: 7, concurrency: 2});

  await tab.go(pageOf('task', `${queue}/tasks/stuck`));
  await tab.heading('The key is paused');
  await tab.press('Show secrets');
  assert.doesNotMatch(await tab.copyAsCurl(), /Sluice-|old-host/i);
  await tab.says('Copied the command, which is unsigned.');
  await tab.follow(ODD_KEY);
  await tab.press('Resume');
  await tab.press('Retry');
  await tab.submit('Retry');
  await tab.says('Retrying 1 dead letter and 0 waiting tasks now.');
  await waitUntil(() => target.to('/moved?token=hush').length === 2, () => 'the failed tasks do not arrive');

  await tab.press('Erase');
  await tab.submit('Erase key', {'Type the key to confirm': 'globex'}, 'What you typed does not match the key');
  await look(tab, 'key-erase');
  await tab.submit('Erase key', {'Type the key to confirm': ODD_KEY});
  await tab.says('with 1 task, 0 dead letters and');
  await tab.link('acme-0').waitFor();
  await tab.go(keyPage(queue, ODD_KEY, '&tab=history'));
  await tab.says('Nothing is recorded for this key since');
  await tab.says('No finished tasks');
  await look(tab, 'key-erased');
  assert.equal((await stateOf('globex')).dead_letters, 1);
  assert.equal(target.to('/moved?token=hush').length, 2);
});

test('while attempts fail, the explanation names their key and not a healthy one at its limit', async () => {
  const {server, data, queue, send} = await startQueue({retryConfig: {minBackoff: '3600s'}});
  responses.set('down', () => ({status: 500}));
  for (const id of ['a', 'b', 'c']) await send(id, 'healthy', 'fine', {headers: {'Sluice-Key-Limits': 'rate=1/h'}});
  await data.until(queue, ({tasks}) => tasks === 2);
  for (const id of ['d', 'e', 'f']) await send(id, 'broken', 'down');
  await data.until(queue, ({status, in_flight: open, limited_keys: [first]}) => status === 'FAILING' && !open && first.key === 'healthy');
  const tab = await open(pageOf('queue', queue), server.address);
  await tab.heading('Attempts are failing');
  assert.doesNotMatch(await panelOf(tab).textContent(), /healthy|Change limits/);
  await tab.says('3 of the last 4 attempts failed, most recently for the key broken.');
  await look(tab, 'queue-failing', 3);
  await tab.click(tab.link('broken', panelOf(tab)));
  await tab.heading('broken');
  await look(tab, 'key-errors');
});

test('an overloaded receiver is never the headline beside a green tick', async () => {
  const {server, data, queue, admin, advance, send} = await startQueue({retryConfig: {minBackoff: '3600s'}}, '--virtual-time');
  responses.set('overloaded', () => ({status: 429, headers: {'Retry-After': '5'}}));
  for (const key of ['acme', 'globex']) await admin('keys:update', {key, rate: '1/s'});
  await send('done', 'globex', 'fine');
  await data.until(queue, ({tasks}) => tasks === 0);
  await send('refused', 'acme', 'overloaded');
  await data.until(`${queue}/tasks/refused`, ({state}) => state === 'RETRYING');
  for (const id of ['waits', 'waits-too']) await send(id, 'acme', 'fine');
  await data.until(queue, ({status, waits}) => status === 'HEALTHY' && waits[0]?.reason === 'KEY_THROTTLED');
  const tab = await open('#/queues', server.address);
  assert.match(await tab.row('hooks').textContent(), /HealthyRunning, with a key slowed down/);
  await tab.follow('hooks');
  await tab.heading('Running, with a key slowed down');
  assert.equal(await panelOf(tab).getAttribute('class'), 'why good');
  assert.match(await panelOf(tab).textContent(), /acme has slowed down, because its receiver is overloaded/);
  await look(tab, 'queue-with-slow-key');

  // One success makes the key healthy, although it is still slowed down. On its own page, that is the news.
  await advance(5);
  await data.until(queue, ({tasks}) => tasks === 2);
  await tab.go(keyPage(queue, 'acme'));
  await tab.page.locator('.title').getByText('Healthy').waitFor();
  await panelOf(tab).getByRole('heading', {name: "The key's receiver is overloaded"}).waitFor();
  assert.equal(await panelOf(tab).getAttribute('class'), 'why warn');
  await look(tab, 'slow-key');
});

test('an action on a key goes on until the server has no more pages', async () => {
  const {server, data, queue} = await startQueue({});
  await data.call('POST', `/v2/${queue}:pause`, {});
  await data.addTasks(queue, 26_000, () => ({httpRequest: {url: target.url, headers: {'Sluice-Key': 'big'}}}));
  const tab = await open(keyPage(queue, 'big'), server.address);
  let calls = 0;
  tab.page.on('request', (request) => {
    if (request.url().endsWith('keys:erase')) calls += 1;
  });
  await tab.press('Erase');
  await tab.submit('Erase key', {'Type the key to confirm': 'big'});
  await tab.says('Erased the key big with 26,000 tasks');
  assert.ok(calls > 1);
});

test('a queue that has tasks refuses to become ordered, and names the way out', async () => {
  const {server, queue, send} = await startQueue({}, '--hold-deliveries');
  await send('waits', 'acme', 'fine');
  const tab = await open(pageOf('queue', queue, '&tab=settings'), server.address);
  tab.expectErrors(/status of 400/);
  await tab.press('Edit');
  await tab.submit('Save', {Ordered: true}, /^Ordered: .*has tasks.*sluice tasks export/);
});

test('changing an option of a queue keeps the other options and overrides', async () => {
  const before = {'X-Shop': '1', 'sluice-queue': 'history=full deadline=30s', 'Sluice-Flow-Control': 'rate=5/s'};
  const {server, data, queue} = await startQueue(overriding(before));
  const stored = async () => (await data.call('GET', `/v2/${queue}`)).httpTarget.headerOverrides.map(({header}) => header.value);
  await data.addTopic('hook-events');
  const tab = await open(pageOf('queue', queue, '&tab=settings'), server.address);
  await tab.press('Edit');
  await tab.submit('Save', {'User agent': 'Shop history=basic'}, 'User agent: The value cannot contain spaces.');
  await look(tab, 'queue-options');
  await data.call('PATCH', `/v2/${queue}?updateMask=httpTarget`, overriding({...before, 'X-Shop': '2'}));
  await tab.submit('Save', {
    'User agent': 'Shop/1.0',
    'Dispatch deadline': '20s',
    'Statuses without a retry': '410, 422',
    'Topic for events': 'hook-events',
    'Ordered': true,
    'Jitter': true,
    'Signing secret': 'hooks/a hooks/b',
  });
  const words = 'deadline=20s no-retry=410,422 jitter user-agent=Shop/1.0';
  assert.deepEqual(await stored(), ['2', `history=full ${words} events=hook-events`, 'rate=5/s ordered', 'hooks/a hooks/b']);
  await tab.says('Shop/1.0');
  await look(tab, 'queue-settings');
  await tab.press('Edit');
  await tab.choice('History').selectOption('Basic');
  await tab.submit('Save', {'Rate of each key': '', 'Ordered': false, 'Topic for events': '', 'Signing secret': ''});
  assert.deepEqual(await stored(), ['2', words]);
});

test('a finished task is found from the sidebar, read and replayed, and an edited one stays traceable', async () => {
  const {server, data, queue, admin, send} = await startQueue({retryConfig: {maxAttempts: 1}, ...overriding({'Sluice-Queue': 'history=full'})});
  const drained = () => data.until(queue, ({tasks}) => tasks === 0);
  responses.set('refused', () => ({status: 422}));
  await send('order-1', 'acme', 'support');
  await drained();
  await data.addTasks(queue, 120, () => ({httpRequest: {url: `${target.url}/fine`}}));
  for (const id of ['order-2', '']) await send(id, 'acme', 'refused');
  await drained();

  const tab = await open(pageOf('queue', queue, '&tab=history'), server.address);
  tab.expectErrors(/status of 409/);
  const search = async (id) => {
    await tab.page.getByRole('textbox', {name: 'Find a task'}).fill(id);
    await tab.page.keyboard.press('Enter');
    await tab.choice('Queue').selectOption('');
  };
  await tab.table('Finished tasks').waitFor();
  await search('order-1');
  await tab.says('This search covered the ids of waiting tasks, dead letters, and the history since');
  await tab.follow('order-1');
  await tab.says('body of order-1');
  await tab.says(target.to('/support')[0].headers['webhook-id']);
  await tab.checkAccessibility();
  await look(tab, 'finished-task');
  await tab.press('Replay');
  await tab.submit('Replay task');
  await tab.row('A later copy').waitFor();
  await drained();
  assert.deepEqual(target.to('/support').map(({body}) => body), ['body of order-1', 'body of order-1']);
  await tab.checkAccessibility();
  await look(tab, 'copies');

  const ids = (await admin('dead-letters:list', {})).dead_letters.map(({name}) => name.split('/').at(-1));
  assert.equal(ids.length, 2);
  for (const id of ids) {
    await search(id);
    await tab.follow(id);
    await tab.press('Edit and redrive');
    await tab.submit('Redrive', {URL: `${target.url}/edited`});
    await drained();
    await search(id);
    await tab.row(id === 'order-2' ? id : 'A later copy').getByText('Completed', {exact: true}).waitFor();
    assert.match((await firstCells(tab, 'Tasks')).join(' '), id === 'order-2' ? /^order-2 hooks$/ : /^\d+ hooks \d+ hooks$/);
  }
  assert.equal(target.to('/edited').length, 2);
  assert.equal((await data.explain(queue)).dead_letters, 0);
  await search('order-3');
  await tab.says('No task has this id');
  await tab.says('This search covered');

  // A replay of the failed tasks leaves out the edited ones, and an open form does not send what someone has deleted.
  await send('order-4', 'acme', 'refused');
  await drained();
  await tab.go(pageOf('queue', queue, '&tab=history'));
  await tab.choice('Outcome').selectOption('Failed');
  await tab.press('Replay by key or time');
  await tab.submit('Count', {}, /No finished task matches.* 2 tasks already redriven/);
  await tab.press('Cancel');
  await search('order-4');
  await tab.follow('order-4');
  await tab.press('Edit and redrive');
  await tab.heading('Edit and redrive order-4');
  await admin('dead-letters:delete', {all: true});
  await tab.submit('Redrive', {URL: `${target.url}/edited`}, 'This dead letter no longer exists');
  assert.equal(target.to('/edited').length, 2);
});

test('held deliveries do not look like a pause', async () => {
  const {server, queue, send} = await startQueue({}, '--hold-deliveries');
  await send('waits', 'acme', 'fine');
  const tab = await open('#/', server.address);
  await tab.says('--hold-deliveries');
  assert.doesNotMatch(await tab.text(), /Paused|Nothing needs attention/);
  await look(tab, 'held-overview');
  await tab.go(pageOf('queue', queue));
  await tab.heading('Deliveries are held');
  assert.doesNotMatch(await tab.text(), /Paused|Resume/);
  await look(tab, 'held-queue');
  await tab.go(keyPage(queue, 'acme'));
  await tab.says('--hold-deliveries');
  await look(tab, 'held-key');
});

test("a key's page offers only the actions that the viewer may take", async () => {
  const queues = ['reader', 'roles/cloudtasks.admin', 'operator', 'keyAdmin'].map((role, i) => ({role, name: `projects/shop/locations/local/queues/q${i}`}));
  const bindings = [{role: 'reader', members: ['allUsers']}, ...queues.map(({role, name}) => ({role, members: ['allUsers'], resources: [name]}))];
  const config = path.join(folder, 'roles.json');
  fs.writeFileSync(config, JSON.stringify({access: {bindings}, queues: queues.map(({name}) => ({name}))}));
  const offered = async (server, {name}) =>
    (await open(keyPage(name, 'acme'), server.address)).page.locator('.heading button').allInnerTexts();
  const server = await startServer('--config', config);
  assert.deepEqual(await offered(server, queues[0]), []);
  assert.deepEqual(await offered(server, queues[1]), ['Pause', 'Edit']);
  assert.deepEqual(await offered(server, queues[2]), ['Retry', 'Pause', 'Edit', 'Erase']);
  assert.deepEqual(await offered(server, queues[3]), ['Pause', 'Edit']);
  assert.deepEqual(await offered(await startServer('--config', config, '--ui', 'read-only'), queues[2]), []);
});
