// SPDX-License-Identifier: Apache-2.0

// Lists, counts and notices say only what is so, above all about dead letters, and an action covers only what its page has said.
import assert from 'node:assert/strict';
import {test} from 'node:test';

import {base64, Data} from './data.mjs';
import {open, overriding, pageOf, responses, startServer, target} from './fixture.mjs';

// More messages than the server counts in one call.
const TOO_MANY = 101_000;
responses.set('no-longer', () => ({status: 410}));

const admin = (data, method, body) => data.call('POST', `/admin/v1/${method}`, body);
const notice = (tab, tone) => tab.page.locator(`#notices .${tone}`).last().innerText();
const attentionOf = (tab, id) => tab.page.locator('.attention li', {has: tab.link(id)}).innerText();

// `billing` and `audit` subscribe to `orders`, and send their dead letters to `kept`.
async function startTopics(settings = {}) {
  const data = new Data(await startServer());
  for (const id of ['orders', 'failed']) await data.addTopic(id);
  await data.addSubscription('kept', 'failed');
  for (const id of ['billing', 'audit']) await data.addSubscription(id, 'orders', {deadLetterPolicy: {deadLetterTopic: data.topic('failed')}, ...settings});
  const tab = await open('#/', data.server.address);
  const setAside = (id, ids) => admin(data, 'messages:set-aside', {subscription: data.subscription(id), ids});
  return {data, tab, setAside, kept: data.subscription('kept')};
}

// Publishes what looks like dead letters of a subscription.
async function addLetters(data, source, count) {
  const attributes = {CloudPubSubDeadLetterSourceSubscription: source, CloudPubSubDeadLetterSourceSubscriptionProject: 'shop'};
  for (let left = count; left > 0; left -= 1000) {
    await data.publish('failed', Array.from({length: Math.min(left, 1000)}, () => ({data: base64('sale'), attributes})));
  }
}

async function startDeadTasks(count) {
  const data = new Data(await startServer());
  const queue = await data.addQueue('hooks', overriding({'Sluice-Queue': 'no-retry=410'}));
  await data.addTasks(queue, count, (i) => ({name: `${queue}/tasks/t${i}`, httpRequest: {url: `${target.url}/no-longer`, headers: {'Sluice-Key': 'acme'}}}));
  await data.until(queue, ({dead_letters: letters}) => letters === count);
  return {data, queue, tab: await open(pageOf('dead-letters', queue), data.server.address)};
}

test('a subscription without dead letters does not show those of others', async () => {
  const {data, tab, kept} = await startTopics();
  await addLetters(data, 'billing', 2);
  await addLetters(data, 'shipping', 1);
  await tab.go(pageOf('subscription', data.subscription('audit')));
  await tab.press('Show dead letters');
  await tab.says('No dead letter was found');
  await tab.go(pageOf('dead-letters', kept, `&cause=${data.subscription('audit')}`));
  await tab.says('No dead letter has this cause');
  assert.equal(await tab.page.locator('main [data-action], main tr').count(), 0);
  await tab.press('Show all causes');
  await tab.button('Delete all 3').waitFor();
});

test('a cause and a search together fill the first page', async () => {
  const {data, tab, kept} = await startTopics();
  for (const source of ['audit', 'billing']) await addLetters(data, source, 60);
  await tab.go(pageOf('dead-letters', kept, `&find=sale&cause=${data.subscription('billing')}`));
  assert.deepEqual(await tab.table('Dead letters').locator('td.key').allInnerTexts(), Array(50).fill('billing'));
});

test('a partial count says so, and its action covers exactly what was counted', async () => {
  const {data, tab, kept} = await startTopics();
  await addLetters(data, 'billing', TOO_MANY);
  await tab.go(pageOf('dead-letters', kept));
  await tab.says('too many dead letters to count them all');
  assert.doesNotMatch(await tab.text(), /Last seen/, 'newer dead letters have this cause too');
  const counted = await tab.page.locator('.share').innerText();
  await tab.press(`Delete ${counted.trim()} with this cause`);
  await tab.says('Only the oldest dead letters were counted');
  await tab.submit(`Delete ${counted.trim()} dead letters`);
  assert.equal((await data.explain(kept)).backlog, TOO_MANY - Number(counted.replace(/\D/g, '')));
});

test("a queue's pages ask only for bounded counts and lists", async () => {
  const {tab, queue} = await startDeadTasks(1);
  const bounds = new Set();
  tab.page.on('request', (request) => /dead-letters:/.test(request.url()) && bounds.add(request.postDataJSON().allow_partial));
  for (const hash of [pageOf('queue', queue, '&tab=dead-letters'), pageOf('key', queue, '&key=acme&tab=dead-letters'), '#/dead-letters']) await tab.go(hash);
  assert.deepEqual([...bounds], [true]);
});

// Refuses what a shard of 0.10.0 does not know.
const refuseNewMembers = (tab) => tab.page.route(/dead-letters:|messages:peek/, (route) => {
  const member = ['allow_partial', 'replaced', 'source'].find((each) => each in route.request().postDataJSON());
  return member ? route.fulfill({status: 400, json: {error: {message: `${member}: unknown member`}}}) : route.fallback();
});

test('the dead letters of a queue on an older shard can be shown and redriven from their form', async () => {
  const {data, queue, tab} = await startDeadTasks(1);
  await data.call('POST', `/v2/${queue}:pause`, {});
  tab.expectErrors(/status of 40[09]/);
  await refuseNewMembers(tab);
  await tab.go(pageOf('queue', queue, '&tab=dead-letters'));
  await tab.press('Edit t0');
  await tab.submit('Redrive');
  const {tasks, dead_letters: letters} = await data.explain(queue);
  assert.deepEqual([tasks, letters], [1, 0]);
});

test('a chosen cause also holds on an older shard', async () => {
  const {data, tab, kept} = await startTopics();
  for (const source of ['audit', 'billing']) await addLetters(data, source, 1);
  tab.expectErrors(/status of 400/);
  await refuseNewMembers(tab);
  await tab.go(pageOf('dead-letters', kept, `&cause=${data.subscription('billing')}`));
  assert.deepEqual(await tab.table('Dead letters').locator('td.key').allInnerTexts(), ['billing']);
});

test('a redrive that leaves something undone gets no green notice', async () => {
  const {data, queue, tab} = await startDeadTasks(2);
  await tab.press('Redrive t0');
  await admin(data, 'dead-letters:delete', {queue, tasks: [`${queue}/tasks/t0`]});
  await tab.submit('Redrive 1 task');
  assert.match(await notice(tab, 'warn'), /^1 dead letter no longer existed/);

  await admin(data, 'keys:pause', {queue, key: 'acme'});
  await tab.go(pageOf('key', queue, '&key=acme'));
  await tab.press('Retry');
  await tab.submit('Retry');
  assert.match(await notice(tab, 'warn'), /^1 dead letter and 0 waiting tasks are ready to be retried\. The key is paused/);
  assert.equal(await tab.page.locator('#notices .good').count(), 0);

  await tab.go(pageOf('queue', queue, '&tab=history'));
  assert.match(await tab.row('t1').innerText(), /Failed\s+Redriven/);
  assert.doesNotMatch(await tab.row('t0').innerText(), /Redriven/);
});

test('a redrive of messages says how many were refused', async () => {
  const {data, tab, kept} = await startTopics();
  await addLetters(data, 'billing', 2);
  await addLetters(data, 'deleted', 3);
  await tab.go(pageOf('dead-letters', kept));
  await tab.press('Redrive all 5');
  await tab.submit('Redrive 5 messages');
  assert.match(await notice(tab, 'warn'), /^Redrove 2 messages\. Skipped 3 dead letters\. Message \d+ was refused/);
});

test('a dead letter and its redrive belong only to the subscription in which the message failed', async () => {
  const {data, tab, kept, setAside} = await startTopics();
  await setAside('billing', await data.publish('orders', [{data: base64('sale')}]));
  await tab.refresh();
  assert.match(await attentionOf(tab, 'kept'), /messages of billing have failed/);

  await tab.go(pageOf('subscription', data.subscription('audit'), '&tab=tail'));
  await admin(data, 'messages:redrive', {subscription: kept, all: true});
  const [last] = await data.publish('orders', [{data: base64('later')}]);
  await tab.button(last).waitFor();
  const [{message_id: redriven}] = (await admin(data, 'messages:peek', {subscription: data.subscription('billing')})).messages;
  assert.equal(await tab.button(redriven).count(), 0);
  await tab.go(pageOf('message', data.topic('orders'), `&id=${redriven}`));
  assert.match(await tab.row('audit').innerText(), /Not received\s+Redriven for another subscription/);
});

test('a subscription needs attention if its messages become dead letters, or its topic is gone', async () => {
  const {data, tab} = await startTopics();
  await data.publish('orders', Array(4).fill({data: base64('sale')}));
  for (let i = 0; i < 5; i++) await data.receive('billing', 4, () => false);
  await data.until(data.subscription('kept'), ({backlog}) => backlog === 4);
  await data.call('DELETE', `/v1/${data.topic('orders')}`);
  await tab.refresh();
  assert.match(await attentionOf(tab, 'billing'), /Failing\s+Most messages become dead letters/);
  assert.match(await attentionOf(tab, 'audit'), /No topic\s+Its topic was deleted/);
});

test('setting aside a message that a subscriber holds does not promise that its key continues', async () => {
  const {data, tab} = await startTopics({enableMessageOrdering: true, ackDeadlineSeconds: 600});
  const billing = data.subscription('billing');
  const [id] = await data.publish('orders', ['poison', 'next'].map((text) => ({data: base64(text), orderingKey: 'eve'})));
  await data.call('POST', `/v1/${billing}:pull`, {maxMessages: 2});
  await tab.go(pageOf('message', billing, `&id=${id}`));
  await tab.press('Set aside');
  assert.match(await tab.page.locator('dialog').innerText(), /wait until that backoff ends/);
  await tab.submit('Set aside');
  assert.match(await notice(tab, 'warn'), /wait until that backoff ends/);
  await tab.go('#/');
  assert.match(await attentionOf(tab, 'billing'), /Key held\s+A subscriber holds up an ordering key/);
});

test('a failing queue still names its paused key', async () => {
  const data = new Data(await startServer());
  const queue = await data.addQueue('hooks', {retryConfig: {minBackoff: '3600s'}});
  const add = (key, count) => data.addTasks(queue, count, () => ({httpRequest: {url: `${target.url}/no-longer`, headers: {'Sluice-Key': key}}}));
  await admin(data, 'keys:pause', {queue, key: 'globex'});
  await add('globex', 1);
  await add('acme', 10);
  await data.until(queue, ({status}) => status === 'FAILING');
  const tab = await open('#/', data.server.address);
  assert.match(await attentionOf(tab, 'hooks'), /globex/);
  await tab.go(pageOf('queue', queue));
  assert.match(await tab.page.locator('.causes').innerText(), /globex/);
});

test('a throttled queue does not blame its key as well', async () => {
  const data = new Data(await startServer());
  const queue = await data.addQueue('hooks', {retryConfig: {minBackoff: '3600s'}});
  responses.set('overloaded', () => ({status: 429}));
  await data.addTasks(queue, 10, () => ({httpRequest: {url: `${target.url}/overloaded`}}));
  await data.until(queue, ({status, troubled_key_count: count}) => status === 'THROTTLED' && count === 1);
  const tab = await open('#/', data.server.address);
  const text = await attentionOf(tab, 'hooks');
  assert.match(text, /Throttled/);
  assert.doesNotMatch(text, /The key/);
});

test('a rate limit is shown as it was set', async () => {
  const data = new Data(await startServer());
  const queue = await data.addQueue('hooks', {rateLimits: {maxDispatchesPerSecond: 12.5}});
  await admin(data, 'keys:update', {queue, key: 'acme', rate: '100/m'});
  const tab = await open(pageOf('queue', queue), data.server.address);
  assert.match(await tab.text(), /limit 12\.5\/s/);
  await tab.go(pageOf('key', queue, '&key=acme'));
  assert.match(await tab.text(), /Current rate limit\s+100\/m.*Rate\s+100\/m/s);
});
