// SPDX-License-Identifier: Apache-2.0

// The pages of queues, tasks and their dead letters.
import assert from 'node:assert/strict';
import {once} from 'node:events';
import net from 'node:net';
import {test} from 'node:test';

import {waitUntil} from '../conformance/node/server.mjs';
import {base64, HOSTILE} from './data.mjs';
import {data, HOSTILE_SHOWN, open, pageOf, responses, shell, target} from './fixture.mjs';

const TASKS = 100_000;
const HOUR_MS = 3_600_000;

test('any of 100,000 tasks is found by text and state, with why it waits', async () => {
  const queue = await data.addQueue('orders', {}, true);
  const later = new Date(Date.now() + HOUR_MS).toISOString();
  await data.addTasks(queue, TASKS, (i) => ({name: `${queue}/tasks/order-${i}`, ...(i % 10 === 9 ? {scheduleTime: later} : {}),
    httpRequest: {url: `${target.url}/orders/${i}`}}));
  const tab = await open('');
  const row = tab.row('orders', tab.table('Queues'));
  assert.match(await row.innerText(), /^orders\s+shop \/ local\s+Paused\s+The queue is paused\s+100,000/);
  await tab.follow('orders');
  await tab.heading('orders');
  await tab.click(tab.page.getByRole('textbox', {name: 'Find a task'}));
  await tab.page.keyboard.type(`order-${TASKS - 2}\n`);
  await tab.follow(`order-${TASKS - 2}`);
  await tab.says('Nothing is sent until the queue is resumed.');
  assert.equal(tab.clicks, 3);

  await tab.page.goBack();
  assert.equal(await tab.page.getByLabel('Text to find').inputValue(), `order-${TASKS - 2}`);
  await tab.page.goBack();
  await tab.press('Scheduled');
  await tab.link('order-9').waitFor();
  await tab.link('order-0').waitFor({state: 'detached'});
  await tab.press('Next');
  await tab.link('order-9').waitFor({state: 'detached'});
  await tab.press('Previous');
  await tab.link('order-9').waitFor();
});

test('the keys of a queue are limited, listed and freed', async () => {
  const queue = await data.addQueue('customers', {httpTarget: {headerOverrides: [{header: {key: 'X-Shop', value: '1'}}]}});
  const tab = await open('#/queues');
  tab.expectErrors(/status of 400/);
  await tab.follow('customers');
  await tab.press('Edit');
  await tab.submit('Save', {'Rate of each key': '1'}, /write a rate as/);
  await tab.submit('Save', {'Rate of each key': '1/h', 'Dispatch deadline': '5m'});
  const {httpTarget} = await data.call('GET', `/v2/${queue}`);
  assert.deepEqual(httpTarget.headerOverrides.map(({header}) => header.value), ['1', 'rate=1/h', 'deadline=5m']);

  const silent = net.createServer((socket) => socket.resume()).listen(0, '127.0.0.1').unref();
  await once(silent, 'listening');
  const url = `http://127.0.0.1:${silent.address().port}/`;
  await data.addTasks(queue, 6, (i) => ({httpRequest: {url, headers: {'Sluice-Key': `<b>customer-${i % 2}`}}}));
  await data.until(queue, ({in_flight: open}) => open === 2);
  await tab.press('Keys');
  assert.match(await tab.page.getByRole('row').filter({hasText: '<b>customer-1'}).innerText(), /3\s+1 of 1,000.*rate limit, due in/s);
  await tab.checkAccessibility();
  await tab.press('Purge');
  await tab.read();
  await tab.page.getByLabel('Also abort 2 open requests').check();
  await tab.submit('Purge queue');
  await data.until(queue, ({in_flight: open}) => open === 0);
  await tab.page.goto('about:blank');
  await data.call('DELETE', `/v2/${queue}`);
  silent.close();
});

test('a queue is created, edited, operated and deleted', async () => {
  const queue = data.queue('nightly');
  const tab = await open('#/queues');
  tab.expectErrors(/status of 40[049]/);
  await tab.press('Create queue');
  await tab.submit('Create queue', {'Name': 'orders', 'Minimum backoff': 'soon'}, 'Minimum backoff: "soon" is not a duration');
  await tab.submit('Create queue', {'Minimum backoff': '1m30s'}, /exists/);
  await tab.submit('Create queue', {Name: ' nightly '});
  await tab.press('Pause');
  await tab.heading('The queue is paused');
  await tab.press('Edit');
  await tab.submit('Save', {'Attempts per second': '7', 'Maximum attempts': '-1'});
  const {rateLimits, retryConfig} = await data.call('GET', `/v2/${queue}`);
  assert.deepEqual([rateLimits.maxDispatchesPerSecond, retryConfig.maxAttempts, retryConfig.minBackoff], [7, -1, '90s']);

  await tab.press('Create task');
  await tab.submit('Create task', {URL: `${target.url}/created`, Headers: 'X-Note: mine', Body: 'line 1\nline 2', Name: 'first', Delay: '1d12h'});
  assert.equal(Math.round((Date.parse((await data.explain(`${queue}/tasks/first`)).schedule_time) - Date.now()) / HOUR_MS), 36);
  await tab.press('Run first');
  await tab.says('This task is scheduled for later.');
  assert.equal((await data.explain(`${queue}/tasks/first`)).state, 'SCHEDULED');
  await tab.submit('Run task', {});
  await data.until(`${queue}/tasks/first`, ({state}) => state === 'COMPLETED');
  assert.deepEqual(target.to('/created').map(({body, headers}) => [body, headers['x-note']]), [['line 1\nline 2', 'mine']]);
  await tab.press('History');
  await tab.follow('first');
  await tab.heading('Completed after 1 attempt');

  await data.addTasks(queue, 3, (i) => ({name: `${queue}/tasks/t${i}`, httpRequest: {url: `${target.url}/deleted`}}));
  await tab.follow('nightly');
  await tab.press('Delete t0');
  await tab.submit('Delete task');
  await tab.press('Purge');
  await tab.says('all tasks of nightly in shop / local. It now has 2 tasks');
  await tab.page.keyboard.press('Enter');  // Cancel has the focus
  assert.equal((await data.explain(queue)).tasks, 2);
  await tab.press('Purge');
  await tab.submit('Purge queue');
  await tab.press('Resume');
  await tab.heading('Nothing to send');
  assert.equal(target.to('/deleted').length, 0);
  await tab.press('Settings');
  await tab.says('1m30s');
  await tab.checkAccessibility();
  await tab.press('Delete');
  await tab.submit('Delete queue');
  await tab.heading('Queues');
  await tab.go(pageOf('queue', queue));
  await tab.says('Not found');
});

test('a task shows its request and each response as text, and its curl command repeats the request', async () => {
  const queue = await data.addQueue('retried', {retryConfig: {minBackoff: '3600s'}});
  const bodies = {json: `{"id":12345678901234567890,"note":"it's $(exit 1) \`exit\` \\\\ !x","tags":[]}`, binary: Buffer.from([0, 255, 10, 39, 13])};
  responses.set('retried', () => ({status: 500, body: HOSTILE, headers: {'Content-Type': 'text/html'}}));
  await data.addTasks(queue, 2, (i) => ({name: `${queue}/tasks/${Object.keys(bodies)[i]}`, httpRequest: {httpMethod: 'PUT',
    url: `${target.url}/retried/${i}?a[]={'$x'}&b`, headers: {'X-Note': `'; exit 1; "\u202e`}, body: base64(Object.values(bodies)[i])}}));
  for (const id of Object.keys(bodies)) await data.until(`${queue}/tasks/${id}`, ({state}) => state === 'RETRYING');

  const tab = await open(pageOf('queue', queue));
  await tab.heading('Attempts are failing');
  await tab.row('json').getByText(HOSTILE_SHOWN).waitFor();
  await tab.page.getByRole('img', {name: /^Failures: at most/}).waitFor();
  await tab.checkAccessibility();
  for (const [i, id] of Object.keys(bodies).entries()) {
    await tab.go(pageOf('task', `${queue}/tasks/${id}`));
    await tab.page.locator('details').getByText(HOSTILE_SHOWN).waitFor();
    assert.match(await tab.page.locator('pre').first().innerText(),
                 i ? /^00 ff 0a 27 0d/ : /^{\n {2}"id": 12345678901234567890,\n.*\n {2}"tags": \[]\n}$/);
    await shell(await tab.copyAsCurl());
    const sent = target.requests.filter(({path}) => path.startsWith(`/retried/${i}`))
        .map(({method, path, bytes, headers}) => [method, path, bytes, headers['x-note'], headers['content-type']]);
    assert.equal(sent.length, 2);
    assert.deepEqual(sent[1], sent[0]);
  }
  assert.equal(await tab.page.locator('main img, main script').count(), 0);
  await tab.press('Run now');
  await tab.says('Attempt 2');
  assert.equal(await tab.page.locator('details[open]').count(), 2);
  await tab.checkAccessibility();
});

test('dead letters are grouped, searched, edited, selected and deleted', async () => {
  const queue = await data.addQueue('failed', {retryConfig: {maxAttempts: 1}});
  responses.set('failed', ({path}) => (path < '/failed/6' ? {status: 404, body: 'unknown customer'} : {status: 302, headers: {Location: '/login'}}));
  await data.addTasks(queue, 9, (i) => ({name: `${queue}/tasks/t${i}`, httpRequest: {url: `${target.url}/failed/${i}`, body: base64(`body ${i}`)}}));
  await data.until(queue, ({dead_letters: letters}) => letters === 9);
  responses.delete('failed');
  const names = async () => (await data.call('POST', '/admin/v1/dead-letters:list', {queue})).dead_letters.map(({name}) => name.slice(-2)).sort();

  const tab = await open('#/dead-letters');
  await tab.heading('Dead letters');
  await tab.checkAccessibility();
  await tab.click(tab.link('Show', tab.page.getByRole('listitem').filter({hasText: '/login'})));
  await tab.heading('3 tasks with this cause');
  await tab.checkAccessibility();
  await tab.press('Delete 3 with this cause');
  await tab.submit('Delete 3 dead letters');
  await tab.says('No dead letter has this cause');
  await tab.press('Show all causes');
  await tab.find('BODY 0');
  await tab.heading('1 task');
  await tab.press('Edit t0');
  await tab.submit('Redrive', {Body: 'right'});
  await waitUntil(() => target.to('/failed/0').at(-1).body === 'right', () => 'the edited task does not arrive');
  await tab.find('');
  await tab.press('Delete t1');
  await tab.submit('Delete 1 dead letter');
  await tab.says('Deleted the dead letter t1.');
  for (const id of ['t2', 't3']) await tab.page.getByLabel(`Select ${id}`).check();
  await tab.refresh();
  await tab.press('Redrive 2 selected');
  await tab.submit('Redrive 2 tasks');
  assert.deepEqual(await names(), ['t4', 't5']);

  await tab.follow('t4');
  await tab.says('body 4');
  await tab.press('Redrive');
  await tab.submit('Redrive 1 task');
  await tab.heading('Completed after 1 attempt');

  // One that fails while the dialog is open was not counted, and is not deleted.
  await tab.go(pageOf('queue', queue, '&tab=dead-letters'));
  await tab.press('Delete 1 with this cause');
  responses.set('failed', () => ({status: 404, body: 'unknown customer'}));
  await data.addTasks(queue, 1, () => ({name: `${queue}/tasks/t9`, httpRequest: {url: `${target.url}/failed/9`}}));
  await data.until(queue, ({dead_letters: letters}) => letters === 2);
  await tab.submit('Delete 1 dead letter');
  assert.deepEqual(await names(), ['t9']);
});

test('among many queues, the failing one comes first, and the others have pages', async () => {
  await Promise.all(Array.from({length: 50}, (_, i) => data.addQueue(`a-${i}`)));
  const tab = await open('');
  assert.match(await tab.page.getByRole('listitem').first().innerText(), /Failing\s+Attempts are failing/);
  await tab.follow(/^All queues/);
  await tab.press('Next');
  await tab.press('Pause retried');
  await tab.button('Resume retried').waitFor();
  await tab.checkAccessibility();
  await tab.find('A-4');
  await tab.says('11 queues with 0 tasks');
  await tab.find('');
  await tab.choice('Order').selectOption('backlog');
  await tab.page.locator('tbody tr:first-child').getByText('100,000').waitFor();
});

test('the edit of a dead letter refuses a change that its queue would override, and takes any other', async () => {
  responses.set('overridden', () => ({status: 404}));
  const httpTarget = {httpMethod: 'PUT', uriOverride: {scheme: 'HTTP', pathOverride: {path: '/overridden'}}};
  const queue = await data.addQueue('overriding', {retryConfig: {maxAttempts: 1}, httpTarget});
  await data.addTasks(queue, 1, () => ({name: `${queue}/tasks/dead`, httpRequest: {url: `${target.url}/own`}}));
  await data.until(queue, ({dead_letters: letters}) => letters === 1);
  const tab = await open(pageOf('dead-letters', queue));
  tab.expectErrors(/status of 400/);
  await tab.press('Edit dead');
  await tab.submit('Redrive', {URL: `${target.url}/edited`}, /^URL: the queue replaces the path/);
  await tab.choice('Method').selectOption('PATCH');
  await tab.submit('Redrive', {URL: `${target.url}/own?edited`}, /^Method: the queue replaces the method/);
  await tab.choice('Method').selectOption('POST');
  await tab.submit('Redrive');
  await waitUntil(() => target.to('/overridden?edited').length, () => 'the edited query is not sent');
});

test('a later page of the backlog that has emptied does not say that no task waits', async () => {
  const queue = await data.addQueue('shrinking', {}, true);
  await data.addTasks(queue, 51, (i) => ({name: `${queue}/tasks/t${100 + i}`, httpRequest: {url: target.url}}));
  const tab = await open(pageOf('queue', queue));
  await tab.press('Next');
  await tab.press('Delete t150');
  await tab.submit('Delete task');
  await tab.says('No more tasks');
});
