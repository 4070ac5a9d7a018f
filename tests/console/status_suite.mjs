// SPDX-License-Identifier: Apache-2.0

// What the pages say about resources, tasks, messages and the server is true.
import assert from 'node:assert/strict';
import {test} from 'node:test';

import {base64, Data} from './data.mjs';
import {look, open, overriding, pageOf, responses, startServer, target} from './fixture.mjs';

const ALL_CLEAR = 'Nothing needs attention';
const HOURLY = {retryConfig: {minBackoff: '3600s', maxBackoff: '3600s'}};
const REFUSING = '/gone-receiver'; // The suites share the target, so each needs its own paths.
responses.set(REFUSING.slice(1), () => ({status: 410}));

const times = (count, make) => Promise.all(Array.from({length: count}, (_, i) => make(i)));
const admin = (data, method, body) => data.call('POST', `/admin/v1/${method}`, body);
const attentionOf = async (tab) => (await tab.page.locator('.attention li').allInnerTexts()).map((text) => text.replace(/\s+/g, ' ').trim());

async function startData() {
  return new Data(await startServer());
}

// The message of `billing` has failed four times, and was then set aside. Its dead letter waits in `kept`.
async function startWithLetter() {
  const data = await startData();
  for (const id of ['orders', 'failed']) await data.addTopic(id);
  await data.addSubscription('kept', 'failed');
  await data.addSubscription('billing', 'orders', {deadLetterPolicy: {deadLetterTopic: data.topic('failed'), maxDeliveryAttempts: 10}});
  const [billing, kept] = ['billing', 'kept'].map(data.subscription);
  const [id] = await data.publish('orders', [{data: base64('sale')}]);
  for (let i = 0; i < 4; ++i) await data.receive('billing', 1, () => false);
  await admin(data, 'messages:set-aside', {subscription: billing, ids: [id]});
  const [{message_id: letter}] = (await admin(data, 'messages:peek', {subscription: kept})).messages;
  return {data, billing, kept, messagePage: pageOf('message', billing, `&id=${id}`), letterPage: pageOf('message', kept, `&id=${letter}`)};
}

// A queue whose tasks with these ids are dead letters. An empty id is generated.
async function startWithDeadTasks(...ids) {
  const data = await startData();
  const queue = await data.addQueue('hooks', overriding({'Sluice-Queue': 'no-retry=410 history=full'}));
  await data.addTasks(queue, ids.length, (i) => ({name: ids[i] && `${queue}/tasks/${ids[i]}`, httpRequest: {url: target.url + REFUSING}}));
  await data.until(queue, ({dead_letters: letters}) => letters === ids.length);
  return {data, queue};
}

// Redrives the only dead letter to a URL that accepts it.
async function redriveAndDeliver(data, queue) {
  const [{name, key}] = (await admin(data, 'dead-letters:list', {queue})).dead_letters;
  responses.set(REFUSING.slice(1), () => ({status: 200}));
  const {tasks: [successor]} = await admin(data, 'dead-letters:redrive', {queue, key});
  await data.until(successor.name, ({state}) => state === 'COMPLETED');
  responses.set(REFUSING.slice(1), () => ({status: 410}));
  return name;
}

test('the overview finds a failing subscription behind many with older messages', async () => {
  const data = await startData();
  for (const id of ['old', 'new']) await data.addTopic(id);
  await times(60, (i) => data.addSubscription(`healthy-${i}`, 'old'));
  await data.addSubscription('poisoned', 'new');
  for (const id of ['old', 'old', 'new']) await data.publish(id, [{data: base64('sale')}]);
  for (let i = 0; i < 2; ++i) await data.receive('poisoned', 1, () => false);
  const tab = await open('#/', data.server.address);
  assert.deepEqual(await attentionOf(tab), ['poisoned subscription in shop Failing A message keeps failing']);

  // A shard of the last release cannot order them, and the page then gives no all-clear.
  tab.expectErrors(/status of 400/);
  await tab.page.route('**/admin/v1/overview', (route) => {
    const {kind, order_by: order} = route.request().postDataJSON();
    return kind && order === 'status' ? route.fulfill({status: 400, json: {error: {message: 'order_by'}}}) : route.fallback();
  });
  await tab.refresh();
  assert.doesNotMatch(await tab.text(), new RegExp(`${ALL_CLEAR}|order_by`));
});

for (const [trouble, line] of [['failed its latest attempt', 'Errors'], ['is paused with tasks waiting', 'Paused']]) {
  test(`the overview gives no all-clear while a key ${trouble}`, async () => {
    const data = await startData();
    const taskOf = (key, path = '') => ({httpRequest: {url: target.url + path, headers: {'Sluice-Key': key}}});
    await times(30, async (i) => data.addTasks(await data.addQueue(`busy-${i}`), 2, () => ({...taskOf('a'), scheduleTime: new Date(Date.now() + 3_600_000)})));
    const queue = await data.addQueue('hooks', HOURLY);
    await data.addTasks(queue, 10, () => taskOf('globex'));
    if (line === 'Paused') await admin(data, 'keys:pause', {queue, key: 'acme'});
    await data.addTasks(queue, 1, () => taskOf('acme', REFUSING));
    await data.until(queue, ({tasks, in_flight: open, last_failure: failure}) => tasks === 1 && !open && (failure || line === 'Paused'));
    const tab = await open('#/', data.server.address);
    assert.match((await attentionOf(tab)).join('\n'), new RegExp(`^hooks queue in shop / local ${line} The key acme ${trouble}\\.`));
    await look(tab, `overview-key-${line.toLowerCase()}`);
    await tab.follow('hooks');
    await tab.heading(`Running, but a key ${trouble}`);
    if (line !== 'Paused') return;
    tab.expectErrors(/ERR_CONNECTION|ERR_EMPTY_RESPONSE|status of 503/);
    await data.server.stop();
    await data.server.start();
    await data.until(queue, ({troubled_keys: keys}) => keys?.[0].key === 'acme');
  });
}

test('the overview lists all that is paused, after what is failing', async () => {
  const data = await startData();
  await times(30, (i) => data.addQueue(`paused-${i}`, {}, true));
  await data.addTopic('orders');
  await data.addSubscription('retired', 'orders');
  await data.call('POST', `/v1/${data.subscription('retired')}:detach`);
  for (const [id, method] of [['resting', 'pause'], ['report', 'run']]) {
    const name = `${data.location}/jobs/${id}`;
    await data.call('POST', `/v1/${data.location}/jobs`, {name, schedule: 'every 12 hours', httpTarget: {uri: target.url + REFUSING}});
    await data.call('POST', `/v1/${name}:${method}`, {});
  }
  await data.until(`${data.location}/jobs/report`, ({status}) => status === 'FAILING');
  const tab = await open('#/', data.server.address);
  assert.deepEqual((await attentionOf(tab)).map((text) => text.match(/Failing|Paused/)[0]), ['Failing', ...Array(5).fill('Paused')]);
  await look(tab, 'overview-paused');
  await tab.press('Show all');
  await tab.refresh();
  const all = await attentionOf(tab);
  assert.equal(all.length, 33);
  assert.deepEqual(all.slice(-2), ['retired subscription in shop Paused Detached from its topic',
                                   'resting job in shop / local Paused The job does not run until it is resumed']);
});

test('dead letters are listed after their topic has left the policy, and after a restart', async () => {
  const {data, billing} = await startWithLetter();
  await data.call('PATCH', `/v1/${billing}`, {subscription: {}, updateMask: 'deadLetterPolicy'});
  for (const restarts of [false, true]) {
    if (restarts) await data.server.stop().then(() => data.server.start());
    const tab = await open('#/dead-letters', data.server.address);
    tab.expectErrors(/ERR_CONNECTION|ERR_EMPTY_RESPONSE|status of 503/);
    assert.match(await tab.text(), /kept.*1 dead letter/s);
    await tab.go('#/');
    assert.match((await attentionOf(tab)).join(), /^kept .* 1 dead letter$/);
  }
});

test('a dead letter that a client publishes again to its first topic does not turn that backlog into dead letters', async () => {
  const {data, billing, kept} = await startWithLetter();
  const [{attributes}] = (await admin(data, 'messages:peek', {subscription: kept})).messages;
  await data.publish('orders', [{data: base64('sale'), attributes}, {data: base64('refund')}]);
  await admin(data, 'messages:peek', {subscription: billing});
  const {subscriptions} = await admin(data, 'overview', {kind: 'subscriptions', has_dead_letters: true});
  assert.deepEqual(subscriptions.map(({name}) => name), [kept]);
});

test('a task with a generated id says that it was redriven, and does not offer to send it again', async () => {
  const {data, queue} = await startWithDeadTasks('');
  const tab = await open(pageOf('task', await redriveAndDeliver(data, queue)), data.server.address);
  assert.match(await tab.text(), /The redriven task is now:\s+Completed/);
  assert.doesNotMatch(await tab.text(), /Not delivered|Replay/);
  await look(tab, 'task-redriven');
  await tab.follow('Show what happened next');
  await tab.heading('Completed after 1 attempt');
  assert.match(await tab.text(), /Redriven\s+From \d+/);
});

test('a failed row of the history opens the run that failed', async () => {
  const {data, queue} = await startWithDeadTasks('order-1');
  await redriveAndDeliver(data, queue);
  const tab = await open(pageOf('queue', queue, '&tab=history'), data.server.address);
  await tab.click(tab.link('order-1', tab.row('Failed')));
  await tab.heading('order-1');
  assert.doesNotMatch(await tab.text(), /Completed after/);
  await tab.heading('Redriven');
});

test('a dead letter that was edited, or that somebody else has deleted, leaves the selection', async () => {
  const {data, queue} = await startWithDeadTasks('a', 'b', 'c');
  const tab = await open(pageOf('dead-letters', queue), data.server.address);
  const offered = () => tab.button(/^Delete \d+ selected/).textContent();
  await tab.page.getByLabel('Select this page').check();
  await tab.press('Edit a');
  await tab.submit('Redrive', {URL: target.url});
  await tab.refresh();
  assert.equal(await offered(), 'Delete 2 selected');
  await admin(data, 'dead-letters:delete', {queue, tasks: [`${queue}/tasks/b`]});
  await tab.refresh();
  assert.equal(await offered(), 'Delete 1 selected');
});

test('a message that was set aside shows its failed deliveries, as does its dead letter', async () => {
  const {data, messagePage, letterPage} = await startWithLetter();
  const tab = await open(messagePage, data.server.address);
  assert.match(await tab.text(), /Failed deliveries\s+4/);
  assert.match(await (await tab.go(letterPage)).text(), /Failed deliveries\s+4/);
});

test('a message is no longer called a dead letter once that is redriven or deleted', async () => {
  for (const [method, state] of [['redrive', 'Redriven'], ['delete', 'Dead letter removed']]) {
    const {data, kept, messagePage, letterPage} = await startWithLetter();
    await admin(data, `messages:${method}`, {subscription: kept, all: true});
    const tab = await open(messagePage, data.server.address);
    assert.equal(await tab.page.locator('main .badge').first().textContent(), state);
    if (method === 'delete') continue;
    await tab.follow('Show what happened next');
    await tab.heading('No receiver is connected');
    await (await tab.go(letterPage)).heading('Redriven');
  }
});

test('a message cannot be set aside without a dead letter topic', async () => {
  const data = await startData();
  await data.addTopic('orders');
  await data.addSubscription('billing', 'orders');
  const [id] = await data.publish('orders', [{data: base64('sale')}]);
  const tab = await open(pageOf('message', data.subscription('billing'), `&id=${id}`), data.server.address);
  assert.equal(await tab.button('Set aside').count(), 0);
  await tab.says('cannot be set aside');
});

test('the tail does not count what a filter had removed as skipped', async () => {
  const data = new Data(await startServer('--virtual-time'));
  await data.addTopic('news');
  await data.addSubscription('picky', 'news', {filter: 'attributes:wanted', ackDeadlineSeconds: 600});
  for (const kind of ['wanted', 'other', 'other', 'wanted']) await data.publish('news', [{data: base64(kind), attributes: {[kind]: 'yes'}}]);
  await data.call('POST', `/v1/${data.subscription('picky')}:pull`, {maxMessages: 10});
  for (let i = 0; i < 5; ++i) await admin(data, 'time:advance', {by: '1m'}); // the server releases what nobody needs
  const tab = await open(pageOf('subscription', data.subscription('picky'), '&tab=tail'), data.server.address);
  assert.equal(await tab.row(/wanted|other/, tab.table('Live tail')).count(), 2);
  assert.doesNotMatch(await tab.text(), /Skipped/);
});

test('a server that does not respond is not called live, and a page that waits for it says so', async () => {
  const tab = await open('#/queues');
  const status = () => tab.page.locator('#sidebar .pulse').textContent();
  let thaw;
  const thawed = new Promise((resolve) => (thaw = resolve));
  await tab.page.route('**/admin/v1/**', (route) => thawed.then(() => route.fallback()));
  try {
    await tab.follow('Subscriptions');
    await tab.says('The server is not responding. This page is still waiting');
    assert.equal(await status(), 'No response');
    await look(tab, 'server-frozen');
  } finally {
    thaw();
  }
  await tab.heading('Subscriptions');
  await tab.page.getByText('Live', {exact: true}).waitFor();
  assert.doesNotMatch(await tab.text(), /not responding/);
});

test('a filter that drops everything is not called healthy, and the settings show no hints as values', async () => {
  const data = await startData();
  await data.addTopic('news');
  await data.addSubscription('picky', 'news', {filter: 'attributes:wanted'});
  await data.publish('news', [{data: base64('other')}]);
  await data.until(data.subscription('picky'), ({warnings}) => warnings.some(({reason}) => reason === 'FILTER_DROPS_ALL'));
  const tab = await open('#/', data.server.address);
  assert.match((await attentionOf(tab))[0], /No match The filter drops every message/);
  await tab.go(pageOf('subscription', data.subscription('picky'), '&tab=settings'));
  assert.match(await tab.text(), /Minimum backoff\s+None\s+Maximum backoff\s+None\s+Dead letter topic\s+None\s+Maximum attempts\s+No limit/);
});
