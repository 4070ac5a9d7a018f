// SPDX-License-Identifier: Apache-2.0

// What a person reads on a laptop screen of 1366 x 768, with names as long as those of the sink and several problems at once.
import assert from 'node:assert/strict';
import {execFileSync} from 'node:child_process';
import {createHash} from 'node:crypto';
import {test} from 'node:test';

import {Data} from './data.mjs';
import {look, open, options, overriding, pageOf, responses, startServer, target} from './fixture.mjs';

const LONG = 'customer-webhooks-of-the-european-shops-and-their-partners';
const hashOf = (text) => createHash('sha256').update(text).digest('hex');

test('on a laptop, the banner has short lines, the tabs and first rows are in view, and nothing is cut off', async () => {
  const server = await startServer('--virtual-time');
  const data = new Data(server);
  const queue = await data.addQueue(LONG, {retryConfig: {minBackoff: '700s'}, ...overriding({'Sluice-Queue': 'no-retry=410 events=misspelt'})});
  const keyOf = (i) => `${LONG}-${i % 5}`;
  const send = (route, count, key = keyOf) => data.addTasks(queue, count, (i) => ({name: `${queue}/tasks/${hashOf(route + i)}`,
    httpRequest: {url: `${target.url}/${route}/${LONG}/${LONG}`, headers: {'Sluice-Key': key(i)}}}));
  const body = JSON.stringify({error: 'The upstream service is being restored. '.repeat(10)});
  responses.set('laptop-down', () => ({status: 500, body}));
  responses.set('laptop-gone', () => ({status: 410, body}));
  await send('fine', 3, () => 'healthy');
  await send('laptop-gone', 5);
  await send('laptop-down', 5);
  await data.until(queue, ({tasks, in_flight: open}) => tasks === 5 && !open && target.requests.filter(({path}) => path.startsWith('/laptop-down')).length === 5);
  await data.call('POST', '/admin/v1/time:advance', {by: '800s'});
  await data.until(queue, ({failing_key_count: failing, in_flight: open}) => failing === 5 && !open);
  await data.addTopic(LONG);
  await data.addSubscription(LONG, LONG);
  await data.publish(LONG, Array(3).fill({data: btoa(body), orderingKey: LONG}));

  const tab = await open(pageOf('queue', queue), server.address);
  await tab.heading('5 keys are failing');
  const lines = await tab.page.locator('.causes li').evaluateAll((items) => items.map((item) => [item.textContent, item.offsetHeight]));
  assert.ok(lines.length >= 2);
  for (const [text, height] of lines) assert.ok(height < 30 && !text.includes('--'), text);
  const pages = [['queue', queue, ''], ...['keys', 'dead-letters', 'history'].map((name) => ['queue', queue, `&tab=${name}`]),
                 ['key', queue, `&key=${keyOf(0)}&tab=history`], ['subscription', data.subscription(LONG), '']];
  for (const [i, [kind, name, rest]] of pages.entries()) {
    await tab.go(pageOf(kind, name, rest));
    await look(tab, `laptop-${i}-${kind}`, kind === 'key' || rest.includes('dead-letters') ? 1 : 3);
  }
  for (const hash of ['#/', '#/queues', '#/subscriptions', '#/topics', '#/dead-letters', `#/find-task?find=${hashOf('laptop-gone0')}`]) {
    await tab.go(hash);
    await look(tab, `laptop-${hash.match(/[\w-]+/) ?? 'overview'}`);
  }
});

test('a throttled queue is explained without a flag of the server', async () => {
  const server = await startServer();
  const data = new Data(server);
  const queue = await data.addQueue('busy', overriding({'Sluice-Flow-Control': 'off'}));
  responses.set('laptop-busy', () => ({status: 429, headers: {'Retry-After': '600'}}));
  await data.addTasks(queue, 3, () => ({httpRequest: {url: `${target.url}/laptop-busy`}}));
  await data.until(queue, ({status, in_flight: open}) => status === 'THROTTLED' && !open);
  const tab = await open(pageOf('queue', queue), server.address);
  await tab.says('The target has asked for a break');
  assert.doesNotMatch(await tab.text(), /--|dispatch\.throttle/);
  await look(tab, 'laptop-throttled', 3);
});

test('tasks show their key and User-Agent, and a redriven task no longer counts as not delivered', async () => {
  const server = await startServer();
  const data = new Data(server);
  const queue = await data.addQueue('hooks', overriding({'Sluice-Queue': 'no-retry=410 history=full user-agent=Shop/1.0'}));
  const task = (id, rest) => ({name: `${queue}/tasks/${id}`, httpRequest: {url: `${target.url}/agent`, headers: {'Sluice-Key': `key-of-${id}`}}, ...rest});
  responses.set('agent', () => ({status: 410}));
  await data.addTasks(queue, 2, (i) => task(`gone-${i}`));
  await data.addTasks(queue, 1, () => task('later', {scheduleTime: new Date(Date.now() + 3_600_000).toISOString()}));
  await data.until(queue, ({dead_letters: letters}) => letters === 2);
  assert.equal(target.to('/agent')[0].headers['user-agent'], 'Shop/1.0');

  const tab = await open('#/', server.address);
  const lost = tab.table('Not delivered');
  await lost.getByText('2 tasks').waitFor();
  assert.doesNotMatch(await tab.text(), /exhausted/i);
  await tab.follow('hooks');
  await tab.link('key-of-later', tab.table('Tasks')).waitFor();
  await tab.press('Dead letters 2');
  await tab.link('key-of-gone-0', tab.table('Dead letters')).waitFor();
  await tab.follow('gone-0');
  await tab.heading('Failed after 1 attempt');
  await tab.says('The receiver responded with 410, and the queue is set not to retry that status.');
  await tab.says('Shop/1.0');
  assert.doesNotMatch(await tab.text(), /exhausted|Google-Cloud-Tasks/i);
  responses.delete('agent');
  await tab.press('Redrive');
  await tab.submit('Redrive 1 task');
  await tab.heading('Completed after 1 attempt');
  await tab.says('Shop/1.0');
  await tab.follow('Overview');
  await lost.getByText('1 task', {exact: true}).waitFor();

  await tab.go(pageOf('task', `${queue}/tasks/gone-1`));
  await tab.press('Edit and redrive');
  await tab.submit('Redrive', {Body: 'corrected'});
  await tab.follow('Overview');
  await tab.says('Nothing needs attention.');
  assert.equal(await lost.count(), 0);
});

test('the History tab replaces the completed tasks, unless the server keeps no history', async () => {
  for (const [flags, table] of [[[], 'Finished tasks'], [['--history-retention', '0s'], 'Completed tasks']]) {
    const server = await startServer(...flags);
    const data = new Data(server);
    const queue = await data.addQueue('hooks');
    await data.addTasks(queue, 1, () => ({name: `${queue}/tasks/done`, httpRequest: {url: target.url}}));
    await data.until(queue, ({tasks}) => tasks === 0);
    const tab = await open(pageOf('queue', queue, '&state=COMPLETED'), server.address);
    await tab.link('done', tab.table(table)).waitFor();
    await tab.press('Tasks');
    await tab.button('Retrying').waitFor();
    assert.equal(await tab.button('Completed').count(), flags.length ? 1 : 0);
  }
});

// The console and the command both find the duration by the words of the server's sentence.
test('a key that has been blocked for long shows days, in the console and on the command line', async () => {
  const server = await startServer('--virtual-time');
  const data = new Data(server);
  const queue = await data.addQueue('blocked', {retryConfig: {minBackoff: '500000s', maxBackoff: '500000s'},
                                                ...overriding({'Sluice-Flow-Control': 'ordered'})});
  responses.set('laptop-blocked', () => ({status: 500}));
  await data.addTasks(queue, 2, (i) => ({name: `${queue}/tasks/t${i}`,
    httpRequest: {url: `${target.url}/laptop-blocked`, headers: {'Sluice-Key': 'acme'}}}));
  await data.until(queue, ({in_flight: open}) => !open && target.to('/laptop-blocked').length === 1);
  await data.call('POST', '/admin/v1/time:advance', {by: '72h'});
  const waiting = `${queue}/tasks/t1`;
  assert.match(String(execFileSync(options.server, ['explain', waiting, '--server', server.address])), /blocked for 3 days/);
  await (await open(pageOf('task', waiting), server.address)).page.getByTitle('blocked for 3 days').first().waitFor();
});
