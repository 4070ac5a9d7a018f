// SPDX-License-Identifier: Apache-2.0

// The pages of topics, subscriptions, messages and their dead letters.
import assert from 'node:assert/strict';
import {test} from 'node:test';

import {waitUntil} from '../conformance/node/server.mjs';
import {base64, Data, HOSTILE} from './data.mjs';
import {data, HOSTILE_SHOWN, look, open, pageOf, responses, shell, startServer, target} from './fixture.mjs';

const backlogOf = async (id) => (await data.explain(data.subscription(id))).backlog;

test('a topic and a subscription are created, edited, purged, replayed and deleted', async () => {
  const settings = () => data.call('GET', `/v1/${data.subscription('audit')}`);
  const tab = await open('#/topics?project=shop');
  tab.expectErrors(/status of 404/);
  await tab.press('Create topic');
  await tab.submit('Create topic', {Name: 'events', Labels: 'team: shop'});
  await tab.heading('Nobody receives its messages');
  await tab.press('Edit');
  await tab.submit('Save', {Retention: '1h'});
  const {labels, messageRetentionDuration} = await data.call('GET', `/v1/${data.topic('events')}`);
  assert.deepEqual([labels, messageRetentionDuration], [{team: 'shop'}, '3600s']);
  await tab.press('Create subscription');
  await tab.submit('Create subscription', {'Name': 'audit', 'Dead letter topic': 'lost', 'Create missing topics': false}, /has no topic "lost"/);
  await tab.submit('Create subscription', {'Create missing topics': true, 'Order by key': true, 'Expiration when unused': 'never'});
  assert.equal((await data.explain(data.subscription('audit'))).dead_letters.subscriptions, 1);
  await tab.heading('audit');
  const before = await settings();
  assert.deepEqual([before.enableMessageOrdering, before.expirationPolicy], [true, {}]);
  await tab.press('Edit');
  await tab.submit('Save', {'Acknowledgement deadline': '1m', 'Dead letter topic': ''});
  delete before.deadLetterPolicy;
  assert.deepEqual(await settings(), {...before, ackDeadlineSeconds: 60});

  await data.publish('events', [{data: base64('one')}, {data: base64('two')}]);
  await tab.press('Purge');
  await tab.says('now 2 messages');
  await tab.submit('Purge subscription');
  assert.equal(await backlogOf('audit'), 0);
  await tab.press('Seek');
  await tab.page.getByLabel('Go back by').fill('10m');
  await tab.press('Continue');
  await tab.says('This seek discards 0 messages and replays 2 messages.');
  await look(tab, 'seek');
  assert.equal(await backlogOf('audit'), 0);
  await tab.submit('Seek');
  await tab.says('After the seek, audit has a backlog of 2 messages.');
  await tab.press('Delete');
  await tab.says('the subscription audit in shop, with its backlog of 2 messages');
  await tab.submit('Delete subscription');
  await tab.link('lost').waitFor();
  await tab.checkAccessibility();
  await tab.follow('Topics');
  await tab.link('events').waitFor();
  await tab.checkAccessibility();
  await tab.follow('events');
  await tab.press('Delete');
  await tab.submit('Delete topic');
  await tab.heading('Topics');
  assert.equal(await tab.link('events').count(), 0);
});

test('the overview lists messages that no subscription received', async () => {
  await data.addTopic('unheard');
  await data.publish('unheard', [{data: base64('one')}, {data: base64('two')}]);
  const tab = await open('#/?project=shop');
  const row = tab.row('unheard', tab.table('Not delivered'));
  await row.getByText('2 messages').waitFor();
  await row.getByText('The topic had no subscription').waitFor();
  await tab.checkAccessibility();
});

test('the tail and the backlog show and search messages, and consume nothing', async (t) => {
  await data.addTopic('news');
  await data.addSubscription('reader', 'news');
  await data.addSubscription('picky', 'news', {filter: 'attributes.kind = "rare"'});
  const tab = await open(pageOf('topic', data.topic('news')));
  await tab.press('Publish');
  await tab.submit('Publish', {'Data': HOSTILE, 'Attributes': 'kind: new', 'Ordering key': '<b>key</b>'});
  await tab.row('<b>key</b>').getByText(HOSTILE_SHOWN).waitFor();
  await tab.press(/^\d{19}$/);
  await data.publish('news', [{data: base64('{"word":"needle"}')}, {data: base64([255, 0])}]);
  await tab.row('Binary, 2 bytes').waitFor();
  await tab.checkAccessibility();
  await tab.follow('What happened to it in each subscription');
  await tab.row('picky').getByText('Excluded by the filter').waitFor();
  await tab.checkAccessibility();

  await tab.go(pageOf('subscription', data.subscription('reader')));
  await tab.heading('No receiver is connected');
  await tab.checkAccessibility();
  for (const view of ['Backlog 3', 'Live tail']) {
    await tab.press(view);
    await tab.row('<b>key</b>').waitFor();
    await tab.find('NEEDLE');
    await tab.row('<b>key</b>').waitFor({state: 'detached'});
    await tab.row('needle').waitFor();
  }
  const {backlog, since_start: {delivered}} = await data.explain(data.subscription('reader'));
  assert.deepEqual([backlog, delivered], [3, 0]);

  // The tail skips ahead when the topic is faster than it.
  await tab.find('');
  await tab.row('<b>key</b>').waitFor();
  await data.publish('news', Array.from({length: 1000}, (_, i) => ({data: base64(`burst ${i}`)})));
  await tab.row('burst 999').waitFor();
  await tab.says('Skipped 800 messages');

  t.after(data.openStream(data.subscription('reader'), HOSTILE, 3));
  await tab.press(/^Receivers/);
  await tab.row(HOSTILE_SHOWN).getByText('3 of 3').waitFor();
  await tab.go(pageOf('subscription', data.subscription('picky')));
  await tab.heading('The filter drops every message');
});

test('a failing push names its message, the key that it blocks, and the response', async () => {
  responses.set('push', () => ({status: 500, body: '{"error":"no carrier"}'}));
  await data.addTopic('parcels');
  await data.addSubscription('shipping', 'parcels', {enableMessageOrdering: true, pushConfig: {pushEndpoint: `${target.url}/push`}});
  const [firstId] = await data.publish('parcels', ['first', 'second'].map((text) => ({data: base64(text), orderingKey: 'customer-7', attributes: {a: 'b'}})));
  await data.until(data.subscription('shipping'), ({failing_message: failing}) => failing?.blocked);
  const tab = await open(pageOf('subscription', data.subscription('shipping'), '&tab=receivers'));
  await tab.heading('A failing message blocks its ordering key');
  await tab.says('ordering key "customer-7"');
  await tab.says('HTTP 500: {"error":"no carrier"}');
  await tab.follow(`Show message ${firstId}`);
  await tab.heading('Responses');
  await tab.page.locator('details[open]').getByText('"no carrier"').first().waitFor();
  await tab.checkAccessibility();
  responses.delete('push');
});

test('a blocked key is found, its message retried and set aside, and the dead letter found by its id and redriven', async () => {
  for (const id of ['accounts', 'accounts-failed']) await data.addTopic(id);
  await data.addSubscription('parked', 'accounts-failed');
  await data.addSubscription('books', 'accounts', {
    enableMessageOrdering: true, labels: {'sluice-ordering': 'one-at-a-time'}, ackDeadlineSeconds: 600,
    retryPolicy: {minimumBackoff: '600s'}, deadLetterPolicy: {deadLetterTopic: data.topic('accounts-failed')}});
  const name = data.subscription('books');
  const [opened, closed] = await data.publish('accounts', ['ann-opened', 'ann-closed'].map((text) => ({data: base64(text), orderingKey: 'ann'})));
  const {receivedMessages: [{ackId}]} = await data.call('POST', `/v1/${name}:pull`, {maxMessages: 10});
  const tab = await open(pageOf('subscription', name));
  await tab.heading('Working through ordering keys in order');
  assert.doesNotMatch(await tab.text(), /block/i);
  await look(tab, 'key-busy');

  await data.call('POST', `/v1/${name}:modifyAckDeadline`, {ackIds: [ackId], ackDeadlineSeconds: 0});
  await tab.heading('A failing message blocks its ordering key');
  await tab.page.getByText('Blocked', {exact: true}).waitFor();
  assert.equal((await data.explain(name)).status, 'HEALTHY');
  await look(tab, 'key-blocked');
  const overview = await open('');
  await overview.page.getByRole('listitem').filter({hasText: 'books'}).getByText('Blocked', {exact: true}).waitFor();
  await tab.page.bringToFront();
  await tab.follow(`Show message ${opened}`);
  await tab.button('Retry now').waitFor();
  await tab.checkAccessibility();
  await look(tab, 'blocking-message');
  await tab.press('Retry now');
  await tab.says(`Message ${opened} was retried.`);
  await data.receive('books', 10, () => false);
  assert.equal((await data.explain(name)).blocking_message.failures, 2);
  await tab.press('Set aside');
  await look(tab, 'set-aside');
  await tab.submit('Set aside');
  await tab.heading('Moved to the dead letter topic');
  await look(tab, 'message-set-aside');

  await tab.press('Find its dead letter');
  await tab.row('ann-opened').waitFor();
  assert.equal(await tab.page.getByRole('searchbox').inputValue(), opened);
  await look(tab, 'dead-letter-found');
  await tab.click(tab.link(/^Message/, tab.row('ann-opened')));
  await tab.link(`message ${opened}`).waitFor();
  await tab.says('set aside by an operator');
  await look(tab, 'dead-letter-origin');
  await tab.press('Redrive');
  await tab.submit('Redrive 1 message');
  const backlog = async () => (await data.call('POST', '/admin/v1/messages:peek', {subscription: name})).messages.map((each) => atob(each.data));
  assert.deepEqual(await backlog(), ['ann-closed', 'ann-opened']);

  await tab.go(pageOf('message', name, `&id=${closed}`));
  await tab.heading(`Message ${closed}`);
  await tab.press('Delete');
  await tab.submit('Delete message');
  await tab.says(/^(Unknown|Done or dead letter)$/); // the first, once its topic has let go of the message
  await look(tab, 'message-done');
  assert.deepEqual(await backlog(), ['ann-opened']);
});

const attributes = {
  'Content-Type': 'text/csv', 'customer': 'acme', 'empty': '', 'Host': 'other.invalid', 'X-Google-Thing': 'x',
  'two words': 'x', 'lines': 'a\nb', 'X-Goog-Pubsub-Message-Id': '1',
};
const full = {data: base64('a,b'), orderingKey: 'customer-7', attributes};
// The admin API and a push differ in how they write the trailing zeros of a time.
const pushes = [
  {id: 'wrapped', seconds: '01.734930', message: full},
  {id: 'only-data', seconds: '02.500', message: {data: full.data}},
  {id: 'only-attributes', seconds: '03', message: {attributes}},
  {id: 'unwrapped', seconds: '04', message: full, noWrapper: {}},
  {id: 'with-metadata', seconds: '05.123400', message: full, noWrapper: {writeMetadata: true}},
];
for (const {id, seconds, message, noWrapper} of pushes) {
  test(`the curl command of a message repeats its push: ${id}`, async () => {
    const server = await startServer('--virtual-time');
    const data = new Data(server);
    const minute = new Date(Date.now() + 120_000).toISOString().slice(0, 16);
    responses.set(id, () => ({status: 500}));
    await data.call('POST', '/admin/v1/time:advance', {to: `${minute}:${seconds}Z`});
    await data.addTopic(id);
    await data.addSubscription(id, id, {pushConfig: {pushEndpoint: `${target.url}/${id}`, noWrapper}});
    const [messageId] = await data.publish(id, [message]);
    await waitUntil(() => target.to(`/${id}`).length, () => 'there is no push');
    const tab = await open(pageOf('message', data.subscription(id), `&id=${messageId}`), server.address);
    await shell(await tab.copyAsCurl());
    const [pushed, copied] = [false, true].map((isCurl) => {
      const {headers, body} = target.to(`/${id}`).find((request) => request.headers['user-agent'].startsWith('curl') === isCurl);
      return {headers: {...headers, 'user-agent': '', 'accept': ''}, body: noWrapper ? body : JSON.parse(body)};
    });
    assert.deepEqual(copied, pushed);
  });
}

test('dead-lettered messages are redriven to their own subscription only, edited and deleted', async () => {
  for (const id of ['sales', 'sales-failed']) await data.addTopic(id);
  await data.addSubscription('kept', 'sales-failed');
  for (const id of ['billing', 'ledger']) await data.addSubscription(id, 'sales', {deadLetterPolicy: {deadLetterTopic: data.topic('sales-failed')}});
  await data.publish('sales', Array.from({length: 3}, (_, i) => ({data: base64(`sale ${i}`), attributes: {customer: HOSTILE}})));
  await waitUntil(async () => {
    for (const id of ['billing', 'ledger']) await data.receive(id, 3, () => false);
    return await backlogOf('kept') === 6;
  }, () => 'the messages are not in the dead letter topic');

  const tab = await open(pageOf('dead-letters', data.subscription('kept')));
  await tab.click(tab.button('Redrive 3', tab.page.getByRole('listitem').filter({hasText: 'billing'})));
  await tab.submit('Redrive 3 messages');
  await tab.heading('3 messages');
  assert.deepEqual(await Promise.all(['billing', 'ledger', 'kept'].map(backlogOf)), [3, 0, 3]);
  await tab.click(tab.row('sale 0').getByRole('button', {name: /^Delete/}));
  await tab.submit('Delete 1 dead letter');
  await tab.click(tab.link(/^Message/, tab.row('sale 1')));
  await tab.says(HOSTILE_SHOWN);
  await tab.press('Edit and republish');
  await tab.submit('Republish', {Data: 'corrected'});
  await tab.heading('1 message');
  const {messages} = await data.call('POST', '/admin/v1/messages:peek', {subscription: data.subscription('ledger')});
  assert.deepEqual(messages.map((each) => [atob(each.data), each.attributes]), [['corrected', {customer: HOSTILE}]]);
});
