// SPDX-License-Identifier: Apache-2.0

// Uses the web pages of the real server in Chromium, with 100,000 tasks and hostile texts: each button, by mouse
// and keyboard, in both colour schemes.
//
// Run: node pages_test.mjs --server BINARY --modules FOLDER [--screenshots FOLDER]
// FOLDER has the packages of tools/deps/pages. Exit code 77: there is no Chromium.
import assert from 'node:assert/strict';
import {execFileSync} from 'node:child_process';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import {after, before, test} from 'node:test';
import {parseArgs} from 'node:util';

import {Server, waitUntil} from '../conformance/node/server.mjs';
import {Browser} from './browser.mjs';
import {Data, HOSTILE, Target} from './data.mjs';

const TASKS = 100_000;
const FAILED = 100;
const HOSTILE_SHOWN = HOSTILE.replace('\u202e', '\\u202e').replace('\u0007', '\\x07');
const MARKUP = '<script>alert(1)</script>\u202e';  // the API refuses control characters in URLs
const {values: options} = parseArgs({options: {
  server: {type: 'string'}, modules: {type: 'string'}, screenshots: {type: 'string'}}});
process.env.SLUICE_BINARY = options.server;

if (!Browser.isInstalled()) {
  console.log('there is no Chromium: skipped');
  process.exit(77);
}
const browser = new Browser();
const server = new Server();
const data = new Data(server);
const target = new Target();
const HOUR_MS = 3_600_000;

before(async () => {
  await browser.start(options.modules);
  await target.start();
  await server.start();
  const orders = await data.addQueue('orders', {rateLimits: {maxDispatchesPerSecond: 50}}, true);
  const later = new Date(Date.now() + HOUR_MS).toISOString();
  await data.addTasks(orders, TASKS, (i) => ({
    name: `${orders}/tasks/order-${i}`, ...(i % 10 === 9 ? {scheduleTime: later} : {}),
    httpRequest: {url: `${target.url}/orders/${i}`, headers: {'X-Note': 'plain'}}}));
  const mail = await data.addQueue('mail', {retryConfig: {maxAttempts: 2, minBackoff: '0.01s', maxBackoff: '0.01s'}});
  await data.addTasks(mail, FAILED, (i) => ({name: `${mail}/tasks/mail-${i}`,
    httpRequest: {url: `${target.url}/mail?to=customer-${i}`, body: btoa(`mail ${i}`)}}));
  await data.addQueue('nightly', {}, true);
  await data.addDeadMessages(20);
  await waitUntil(async () => (await data.explain(mail)).dead_letters === FAILED, () => 'the mails have not failed');
  target.status = 200;
});

after(async () => {
  await browser.close();
  await server.end();
  target.end();
});

const queuePage = (id) => `#/queue?name=${encodeURIComponent(data.queue(id))}`;
const picture = async (tab, name) => {
  if (options.screenshots) await tab.save(path.join(options.screenshots, `${name}.webp`));
};

test('a browser that opens the address gets the pages, a program the liveness check', async () => {
  const tab = await browser.open(server.address);
  await tab.page.goto(`http://${server.address}/`);
  assert.equal(new URL(tab.page.url()).pathname, '/ui/');
  assert.equal(await (await fetch(`http://${server.address}/`)).text(), 'Ok');
  await tab.close();
});

test('the overview says what each queue waits for', async () => {
  const tab = await browser.open(server.address);
  await tab.says('100,000');
  await picture(tab, 'overview');
  const row = tab.page.getByRole('row').filter({hasText: 'shop / local / orders'});
  assert.match(await row.innerText(), /^queue is paused/);
  await tab.press(`Resume ${data.queue('nightly')}`);
  await tab.says('nightly is running.');
  await tab.press(`Pause ${data.queue('nightly')}`);
  await tab.says('nightly is paused.');
  await tab.page.getByLabel('Find').first().fill('MAIL');
  await row.waitFor({state: 'detached'});
  await tab.choice('Order').first().selectOption('dead_letters');
  await tab.choice('Project').selectOption('shop');
  await tab.updated();
  await tab.checkAccessibility();
  await tab.close();
});

test('two clicks lead to why a task has not run', async () => {
  const tab = await browser.open(server.address);
  await tab.click(tab.page.getByRole('link', {name: 'shop / local / orders'}));
  await tab.press('order-1');
  await tab.says('Why order-1 has not run');
  assert.equal(await tab.page.getByRole('listitem').first().innerText(), 'orders is paused; dispatching continues when it is resumed');
  assert.equal(tab.clicks, 2);
  await picture(tab, 'queue');
  await tab.checkAccessibility();
  await tab.close();
});

test('three clicks lead there for any of 100,000 tasks', async () => {
  const tab = await browser.open(server.address);
  await tab.click(tab.page.getByRole('link', {name: 'shop / local / orders'}));
  await tab.says('Target');
  await tab.click(tab.page.getByLabel('Find'));
  await tab.page.keyboard.type(`order-${TASKS - 1}`);
  await tab.press(`order-${TASKS - 1}`);
  await tab.says(`Why order-${TASKS - 1} has not run`);
  assert.equal(tab.clicks, 3);
  await tab.close();
});

test('three clicks redrive a hundred dead letters', async () => {
  const tab = await browser.open(server.address);
  const arrived = target.requests.length;
  await tab.click(tab.page.getByRole('link', {name: 'Dead letters'}));
  await tab.updated();
  await picture(tab, 'dead-letters');
  await tab.checkAccessibility();
  await tab.press(`Redrive all ${FAILED}`);
  await tab.submit(`Redrive all ${FAILED} tasks`);
  assert.equal(tab.clicks, 3);
  await tab.says(`${FAILED} tasks redriven.`);
  await waitUntil(() => target.requests.length === arrived + FAILED, () => 'they do not arrive');
  await tab.close();
});

test('a queue is operated', async () => {
  const tab = await browser.open(server.address, queuePage('nightly'));
  await tab.press('Change rate');
  await tab.submit('Change', {'Maximum attempts per second': '7'});
  await tab.says('nightly sends at most 7 per second.');
  await tab.press('Create task');
  await tab.submit('Create', {'URL': `${target.url}/created`, 'Delay, such as 30s, 5m or 2d': 'soon'});
  await tab.says('"soon" is not a duration');
  const created = tab.page.waitForRequest((each) => each.method() === 'POST' && each.url().endsWith('/tasks'));
  await tab.press('Create task');
  await tab.submit('Create', {'URL': `${target.url}/created`, 'Headers, one per line': 'X-Note: mine', 'Body': 'line 1\nline 2',
    'Delay, such as 30s, 5m or 2d': '1d12h'});
  await tab.says('is created.');
  assert.equal(Math.round((Date.parse((await created).postDataJSON().task.scheduleTime) - Date.now()) / HOUR_MS), 36);
  const run = tab.page.getByRole('button', {name: /^Run /});
  await tab.click(run);
  await waitUntil(() => target.requests.some((each) => each.path === '/created'), () => 'the task does not run');
  const request = target.requests.find((each) => each.path === '/created');
  assert.equal(request.body, 'line 1\nline 2');
  assert.equal(request.headers['x-note'], 'mine');
  for (let i = 0; i < 2; ++i) {
    await tab.press('Create task');
    await tab.submit('Create', {'URL': `${target.url}/deleted/${i}`});
  }
  await tab.click(tab.page.getByRole('button', {name: /^Delete /}).first());
  await tab.submit('Delete 1 task');
  await tab.says('is deleted.');
  await tab.press('Purge');
  await tab.submit('Cancel');
  await tab.press('Purge');
  await tab.submit('Delete 1 tasks');
  await tab.says('No such task here.');
  await tab.press('Resume');
  await tab.says('nightly is running.');
  await tab.press('Pause');
  await tab.says('nightly is paused.');
  assert.equal(target.requests.filter((each) => each.path.startsWith('/deleted')).length, 0);
  await tab.close();
});

test('tasks are found by text and state', async () => {
  const tab = await browser.open(server.address, queuePage('orders'));
  await tab.page.getByLabel('Find').fill('order-1234');
  await tab.button('order-1234').waitFor();
  await tab.page.getByLabel('Find').fill('');
  await tab.choice('State').selectOption('SCHEDULED');
  await tab.button('order-0').waitFor({state: 'detached'});
  await tab.press('Next');
  await tab.button('order-9').waitFor({state: 'detached'});
  await tab.press('Previous');
  await tab.button('order-9').waitFor();
  await tab.close();
});

test('a task shows its attempts with status and latency, and its URL as text', async () => {
  target.status = 500;
  const queue = await data.addQueue('retried', {retryConfig: {minBackoff: '3600s'}});
  await data.addTasks(queue, 1, () => ({name: `${queue}/tasks/t`, httpRequest: {url: `${target.url}/${MARKUP}`}}));
  await waitUntil(async () => (await data.explain(`${queue}/tasks/t`)).waits[0]?.reason === 'BACKOFF', () => 'it has not failed');
  const tab = await browser.open(server.address, queuePage('retried'));
  await tab.says(/^500 after \d+ m?s$/);
  await tab.says(MARKUP.replace('\u202e', '\\u202e'));
  await tab.press('t');
  await tab.page.getByRole('cell', {name: '500', exact: true}).waitFor();
  await tab.close();
});

test('a hostile name in the address is text on each page', async () => {
  const tab = await browser.open(server.address, `#/?project=${encodeURIComponent(HOSTILE)}`);
  assert.ok((await tab.choice('Project').textContent()).includes(HOSTILE_SHOWN));
  for (const page of ['queue', 'dead-letters', 'subscription', 'topic']) {
    await tab.go(`#/${page}?name=${encodeURIComponent(data.queue(HOSTILE))}`);
    await tab.page.getByRole('heading', {level: 1, name: page.replace('-', ' ')}).waitFor();
    await tab.page.getByRole('alert').filter({hasText: /./}).waitFor();
    assert.doesNotMatch(await tab.text(), /[\u202e\u0007]/);
    assert.equal(await tab.page.locator('main img, main script').count(), 0);
  }
  tab.expectErrors(/status of 40[04]/);
  await tab.close();
});

test('dead letters of a filter are counted before they are redriven', async () => {
  const queue = await data.addQueue('counted', {retryConfig: {maxAttempts: 1}});
  for (const [status, added, total] of [[404, 120, 120], [409, 3, 123]]) {
    target.status = status;
    await data.addTasks(queue, added, (i) => ({httpRequest: {url: `${target.url}/counted/${i}`}}));
    await waitUntil(async () => (await data.explain(queue)).dead_letters === total, () => 'the tasks have not failed');
  }
  target.status = 200;
  const tab = await browser.open(server.address, `#/dead-letters?name=${encodeURIComponent(queue)}`);
  await tab.choice('Last response').selectOption('404');
  await tab.press('Redrive all matching');
  await tab.submit('Redrive all 120 tasks');
  await tab.says('120 tasks redriven.');
  await data.call('POST', '/admin/v1/dead-letters:delete', {queue, all: true});
  await tab.close();
});

test('the former address of the dead letters still works', async () => {
  const tab = await browser.open(server.address, '#/gave-up');
  await tab.page.getByRole('heading', {level: 1, name: 'Dead letters'}).waitFor();
  await tab.close();
});

test('a dead letter is edited, chosen and deleted', async () => {
  target.status = 404;
  const queue = await data.addQueue('edited', {retryConfig: {maxAttempts: 1}});
  await data.addTasks(queue, 4, (i) => ({name: `${queue}/tasks/t${i}`, httpRequest: {url: `${target.url}/edited/${i}`, body: btoa('wrong')}}));
  await waitUntil(async () => (await data.explain(queue)).dead_letters === 4, () => 'the tasks have not failed');
  target.status = 200;
  const tab = await browser.open(server.address, `#/dead-letters?name=${encodeURIComponent(queue)}`);
  await tab.choice('Last response').selectOption('500');
  await tab.says('No dead letters.');
  await tab.choice('Last response').selectOption('404');
  await tab.press('t0');
  await tab.page.getByRole('cell', {name: '404', exact: true}).first().waitFor();
  await tab.press('Edit t0');
  await tab.submit('Redrive', {Body: 'right'});
  await waitUntil(() => target.requests.some((each) => each.path === '/edited/0' && each.body === 'right'), () => 'the edited task does not arrive');
  await tab.press('Delete t1');
  await tab.submit('Delete 1');
  await tab.says('1 deleted.');
  await tab.page.getByLabel('Select t2').check();
  await tab.press('Redrive 1 selected');
  await tab.submit('Redrive 1 tasks');
  await tab.press('Redrive t3');
  await tab.submit('Redrive 1 tasks');
  await tab.says('No dead letters.');
  await waitUntil(() => ['/edited/2', '/edited/3'].every((each) => target.requests.filter((one) => one.path === each).length === 2),
                  () => 'they do not arrive');
  await tab.close();
});

test('dead-lettered messages are shown as text and republished', async () => {
  const failed = data.subscription('failed');
  const tab = await browser.open(server.address, `#/dead-letters?name=${encodeURIComponent(failed)}`);
  const first = tab.page.getByRole('button', {name: /^message /}).first();
  const id = (await first.innerText()).split(' ')[1];
  await tab.click(first);
  await tab.says(`customer: ${HOSTILE_SHOWN}`);
  await tab.checkAccessibility();
  await tab.press(`Edit message ${id}`);
  await tab.submit('Redrive', {Data: 'corrected'});
  await tab.says(`Message ${id} redriven.`);
  await tab.click(tab.page.getByRole('button', {name: /^Delete message /}).last());
  await tab.submit('Delete 1');
  await tab.press('Redrive all 18');
  await tab.submit('Redrive all 18 messages');
  await tab.says('18 messages redriven.');
  const {messages} = await data.call('POST', '/admin/v1/messages:peek', {subscription: data.subscription('billing'), page_size: 100});
  assert.equal(messages.length, 19);
  assert.equal(atob(messages[0].data), 'corrected');
  assert.deepEqual(messages[0].attributes, {customer: HOSTILE});
  assert.equal((await data.explain(failed)).backlog, 0);
  await tab.close();
});

test('a subscription shows its messages without leasing them, a topic publishes', async () => {
  const tab = await browser.open(server.address, `#/topic?name=${encodeURIComponent(data.topic('orders'))}`);
  await tab.press('Publish');
  await tab.submit('Publish', {'Data': HOSTILE, 'Attributes, one name: value per line': 'kind: new', 'Ordering key': '<b>key</b>'});
  await tab.says('is published.');
  await tab.checkAccessibility();
  await tab.click(tab.page.getByRole('link', {name: 'shop / billing'}));
  await tab.says('no receiver is connected: there is neither a stream nor a pull');
  await tab.says('<b>key</b>');
  await picture(tab, 'subscription');
  await tab.checkAccessibility();
  const {leased} = await data.explain(data.subscription('billing'));
  assert.equal(leased, 0);
  await tab.close();
});

test('a receiver is shown with its rate and its credit, a message with why it waits', async (t) => {
  const tab = await browser.open(server.address);
  t.after(data.openStream(data.subscription('billing'), HOSTILE, 3));
  const cells = tab.page.getByRole('row').filter({hasText: 'shop / billing'}).locator('[data-label="Delivered per second"]');
  await cells.filter({hasText: /[1-9]/}).waitFor();
  await tab.click(tab.page.getByRole('link', {name: 'shop / billing'}));
  await tab.page.getByRole('row').filter({hasText: HOSTILE_SHOWN}).getByText('3 of 3').waitFor();
  await tab.click(tab.page.getByRole('row').filter({hasText: 'leased to a receiver'}).getByRole('button').first());
  await tab.says('corrected');
  await tab.close();
});

test('a hidden tab asks for nothing', async () => {
  const tab = await browser.newTab(server.address);
  await tab.page.clock.install();
  await tab.go(queuePage('nightly'));
  await tab.page.evaluate(() => {
    Object.defineProperty(document, 'hidden', {value: true, configurable: true});
    window.calls = 0;
    window.fetch = () => new Promise(() => { window.calls += 1; });
  });
  await tab.page.clock.runFor(60_000);
  assert.equal(await tab.page.evaluate(() => window.calls), 0);
  await tab.page.evaluate(() => delete document.hidden);
  await waitUntil(async () => {
    await tab.page.clock.runFor(2000);
    return tab.page.evaluate(() => window.calls > 0);
  }, () => 'a visible tab does not ask');
  await tab.close();
});

test('the pages are used by keyboard, on a phone, in the dark', async () => {
  const tab = await browser.open(server.address, queuePage('orders'), {colorScheme: 'dark', viewport: {width: 360, height: 700}});
  await tab.button('Change rate').focus();
  await tab.page.keyboard.press('Enter');
  await tab.page.getByRole('dialog').waitFor();
  await tab.page.keyboard.press('Escape');
  await tab.page.getByRole('dialog').waitFor({state: 'detached'});
  await tab.button('order-1').focus();
  await tab.page.keyboard.press('Space');
  await tab.says('Why order-1 has not run');
  await tab.updated();
  assert.equal(await tab.page.evaluate(() => document.activeElement.textContent), 'order-1');
  assert.ok(await tab.page.evaluate(() => document.documentElement.scrollWidth <= innerWidth), 'it is wider than the phone');
  await tab.checkAccessibility();
  await tab.close();
});

test('read-only pages have no actions, and there can be none at all', async () => {
  const readOnly = await new Server('--ui', 'read-only', '--queues', 'mail').start();
  const tab = await browser.open(readOnly.address);
  await tab.says('local / local / mail');
  assert.equal(await tab.page.getByRole('button', {name: /^Pause/}).count(), 0);
  await tab.click(tab.page.getByRole('link', {name: 'local / local / mail'}));
  await tab.updated();
  assert.equal(await tab.page.getByRole('button', {name: /Pause|Purge|Create|Change/}).count(), 0);
  await tab.close();
  await readOnly.end();
  const none = await new Server('--ui', 'off').start();
  assert.equal((await fetch(`http://${none.address}/ui/`)).status, 404);
  assert.equal(await (await fetch(`http://${none.address}/`, {headers: {Accept: 'text/html'}})).text(), 'Ok');
  await none.end();
});

test('a reader of one project enters a token, sees each page and changes nothing', async (t) => {
  const folder = fs.mkdtempSync(path.join(os.tmpdir(), 'sluice-pages-'));
  t.after(() => fs.rmSync(folder, {recursive: true}));
  const [tokens, config] = ['tokens', 'config.yaml'].map((name) => path.join(folder, name));
  const token = execFileSync(options.server, ['token', 'create', 'guest', '--file', tokens], {encoding: 'utf8', stdio: 'pipe'});
  fs.writeFileSync(config, JSON.stringify({queues: [{name: data.queue('mail')}],
    access: {tokens, bindings: [{role: 'reader', members: ['serviceAccount:guest'], resources: [data.project]}]}}));
  const guarded = await new Server('--config', config).start();
  t.after(() => guarded.end());
  const tab = await browser.newTab(guarded.address);
  await tab.page.goto(`http://${guarded.address}/`);
  await tab.submit('Continue', {'Bearer token': token.trim()});
  await tab.says('You may not do this');
  await tab.go('#/?project=shop');
  await tab.click(tab.page.getByRole('link', {name: 'shop / local / mail'}));
  await tab.press('Pause');
  await tab.says('You may not do this: The caller does not have permission');
  await tab.click(tab.page.getByRole('link', {name: 'Dead letters'}));
  await tab.says('No dead letters.');
  await tab.click(tab.page.getByRole('link', {name: 'Overview'}));
  await tab.button(`Pause ${data.queue('mail')}`).waitFor();
  // The browser itself reports both statuses as errors.
  tab.expectErrors(/status of 40[13]/);
  await tab.close();
});

// The last test, since charts need some samples.
test('the overview has pages of queues, and charts', async () => {
  await Promise.all(Array.from({length: 50}, (_, i) => data.addQueue(`a-${i}`)));
  await waitUntil(async () => (await data.call('GET', '/admin/v1/history')).series.tasks_created.length > 1, () => 'no history');
  const tab = await browser.open(server.address);
  await tab.page.getByRole('img', {name: /^Tasks created: at most [1-9]/}).waitFor();
  await tab.press('Next');
  await tab.says('shop / local / orders');
  await tab.checkAccessibility();
  await tab.press('Previous');
  await tab.says('shop / local / a-0');
  await tab.close();
});
