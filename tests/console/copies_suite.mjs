// SPDX-License-Identifier: Apache-2.0

// A failed message is one dead letter, however many subscriptions hold it.
import assert from 'node:assert/strict';
import {test} from 'node:test';

import {base64, Data} from './data.mjs';
import {look, open, options, pageOf, shell, startServer} from './fixture.mjs';
import {Random, seeds} from './seeds.mjs';

/** @typedef {import('./browser.mjs').Tab} Tab */

/** @param {Data} data @param {string} method @param {string} id of the subscription @param {Record<string, any>} [body] */
const messages = (data, method, id, body = {}) => data.call('POST', `/admin/v1/messages:${method}`, {subscription: data.subscription(id), ...body});
/** @param {Data} data @param {string} id */
const backlogOf = async (data, id) => (await data.explain(data.subscription(id))).backlog;
/** @param {Tab} tab */
const sidebarCount = async (tab) => (await tab.page.locator('#sidebar .count').allTextContents()).join();
/** @param {Data} data */
const restart = (data) => data.server.stop().then(() => data.server.start());

/** `ledger` and `mirror` have each set one message aside. The subscriptions `failed` and `alerts` hold both dead letters. */
async function startLedger() {
  const data = new Data(await startServer());
  for (const id of ['orders', 'failed']) await data.addTopic(id);
  for (const id of ['failed', 'alerts']) await data.addSubscription(id, 'failed');
  for (const id of ['ledger', 'mirror']) await data.addSubscription(id, 'orders', {deadLetterPolicy: {deadLetterTopic: data.topic('failed')}});
  await data.publish('orders', [{data: base64('sale')}]);
  for (const id of ['ledger', 'mirror']) await messages(data, 'set-aside', id, {all: true});
  const [{message_id: letter}] = (await messages(data, 'peek', 'failed')).messages;
  return {data, letter, tab: await open('#/dead-letters', data.server.address)};
}

test('a dead letter that two subscriptions hold is counted, listed and redriven once', async () => {
  const {data, letter, tab} = await startLedger();
  assert.equal(await sidebarCount(tab), '2');
  const rows = tab.page.locator('.groups li', {hasText: 'ledger'});
  assert.equal(await rows.count(), 1);
  await tab.click(tab.button('Redrive 1', rows));
  await tab.submit('Redrive 1 message');
  await rows.waitFor({state: 'detached'});
  assert.deepEqual([await sidebarCount(tab), await backlogOf(data, 'ledger'), await backlogOf(data, 'alerts')], ['1', 1, 2]);
  assert.equal(await (await tab.go('#/')).page.locator('.attention li').count(), 1);
  await (await tab.go(pageOf('dead-letters', data.subscription('alerts')))).says('This leaves out 2 dead letters');
  await tab.click(tab.page.getByRole('link', {name: 'Show all', exact: true}));
  await tab.row('Already redriven').waitFor();
  await tab.row('Also in another subscription').waitFor();

  await tab.go(pageOf('message', data.subscription('alerts'), `&id=${letter}`));
  await tab.press('Redrive');
  await tab.says('would get it a second time');
  await look(tab, 'letter-redriven-before');
  await tab.submit('Redrive 1 message');
  assert.equal(await backlogOf(data, 'ledger'), 2);
});

test('the command redrives a dead letter a second time only with --again', async () => {
  const {data} = await startLedger();
  const redrive = (/** @type {string} */ flags) => shell(`'${options.server}' subscriptions dead-letters redrive ledger --all --project shop --server ${data.server.address} ${flags}`);
  await redrive('--from failed');
  await assert.rejects(redrive('--from alerts'), /already been redriven.*--again/);
  assert.equal(await backlogOf(data, 'ledger'), 1);
  await redrive('--from alerts --again');
  assert.equal(await backlogOf(data, 'ledger'), 2);
  await assert.rejects(messages(data, 'delete', 'alerts', {all: true, again: true}), /only messages:redrive accepts/);
  await assert.rejects(messages(data, 'redrive', 'alerts', {all: true, replaced: true}), /only messages:delete accepts/);
});

test('an edited dead letter is not listed again, and after a restart a redrive says that it may repeat one', async () => {
  const {data, letter, tab} = await startLedger();
  await tab.go(pageOf('dead-letters', data.subscription('failed')));
  await tab.press(`Edit Message ${letter}`);
  await tab.submit('Republish', {Data: 'mended'});
  assert.equal(await sidebarCount(await tab.go('#/dead-letters')), '1');
  tab.expectErrors(/ERR_CONNECTION|ERR_EMPTY|status of 503/);
  await restart(data);
  await tab.go(pageOf('dead-letters', data.subscription('alerts')));
  await tab.row('May have been redriven').waitFor();
  await tab.press('Redrive 1');
  await tab.says('1 dead letter may already have been redriven');
  const command = `'${options.server}' subscriptions dead-letters`;
  const flags = `ledger --from alerts --project shop --server ${data.server.address}`;
  await shell(`${command} list ${flags} | grep -q 'may have been redriven'`);
  await shell(`${command} redrive --all ${flags} 2>&1 | grep -q '1 dead letter may have been redriven'`);
});

test('a dead letter counts in a subscription that no subscriber reads', async () => {
  const {data, letter} = await startLedger();
  const copyIn = async (/** @type {string} */ holder) => (await data.explain(`${data.subscription(holder)}/messages/${letter}`)).message.copy;
  assert.deepEqual([await copyIn('failed'), await copyIn('alerts')], [undefined, 'HELD_ELSEWHERE']);
  await data.call('POST', `/v1/${data.subscription('failed')}:modifyPushConfig`, {pushConfig: {pushEndpoint: 'http://127.0.0.1:9/'}});
  assert.deepEqual([await copyIn('failed'), await copyIn('alerts')], ['HELD_ELSEWHERE', undefined]);
});

test('a subscription leads to its own dead letters, if several subscriptions hold them', async () => {
  const {data, tab} = await startLedger();
  await (await tab.go(pageOf('subscription', data.subscription('ledger')))).press('Show dead letters');
  await tab.heading('Dead letters of failed');
  assert.deepEqual(await tab.table('Dead letters').locator('td.key').allInnerTexts(), ['ledger']);
});

test('a subscription leads to the dead letters in its earlier dead letter topic', async () => {
  const {data, tab} = await startLedger();
  await data.addTopic('later');
  await data.addSubscription('later', 'later');
  await data.call('PATCH', `/v1/${data.subscription('ledger')}`, {subscription: {deadLetterPolicy: {deadLetterTopic: data.topic('later')}}, updateMask: 'deadLetterPolicy'});
  const show = async () => (await tab.go(pageOf('subscription', data.subscription('ledger')))).press('Show dead letters');
  await show();
  await tab.heading('Dead letters of failed');
  await data.publish('orders', [{data: base64('refund')}]);
  await messages(data, 'set-aside', 'ledger', {all: true});
  await show();
  await tab.heading('Dead letters from ledger');
  assert.deepEqual(await tab.page.locator('main .card h2 a').allInnerTexts(), ['failed', 'later']);
  assert.doesNotMatch(await tab.text(), /mirror/);
  await look(tab, 'letters-of-source');
});

test('after a restart, a redriven message is not called done in a subscription that never got it', async () => {
  const {data, tab} = await startLedger();
  await data.addSubscription('picky', 'orders', {filter: 'attributes:rare', deadLetterPolicy: {deadLetterTopic: data.topic('failed')}});
  await messages(data, 'redrive', 'failed', {source: data.subscription('ledger')});
  const [{message_id: id}] = (await messages(data, 'peek', 'ledger')).messages;
  const stateIn = async (/** @type {string} */ subscription) => {
    await tab.go(pageOf('message', data.topic('orders'), `&id=${id}`));
    await tab.refresh();
    return tab.row(subscription).locator('.badge').textContent();
  };
  assert.equal(await stateIn('mirror'), 'Not received');
  tab.expectErrors(/ERR_CONNECTION|ERR_EMPTY|status of 503/);
  await tab.go('#/');
  await restart(data);
  assert.equal(await stateIn('mirror'), 'Unknown', 'while the message is stored');
  await data.receive('ledger', 1, () => true);
  await tab.go('#/');
  await restart(data);
  assert.equal(await stateIn('mirror'), 'Unknown');
  assert.match(await tab.row('picky').locator('.badge').textContent(), /Unknown|Filtered/);
  await tab.follow('mirror');
  await tab.says('This subscription may never have received it');
  assert.equal(await tab.button('Find its dead letter').count(), 0);
});

test('a dead letter whose topic was deleted cannot be edited, and the page says why', async () => {
  const {data, letter, tab} = await startLedger();
  await data.call('DELETE', `/v1/${data.topic('orders')}`);
  await tab.go(pageOf('dead-letters', data.subscription('failed')));
  await tab.press(`Edit Message ${letter}`);
  await tab.says('the topic of its original subscription ledger was deleted');
  assert.equal(await tab.page.locator('dialog').count(), 0);
});

test('in any history, each failed message that is still held counts once, and is redriven at most once', async () => {
  const server = await startServer();
  for (const seed of seeds(3, 100)) {
    const random = new Random(seed);
    const data = new Data(server, `seed${seed}`);
    for (const id of ['orders', 'failed']) await data.addTopic(id);
    await data.addSubscription('source', 'orders', {deadLetterPolicy: {deadLetterTopic: data.topic('failed')}});
    /** The data of the dead letters in each subscription. @type {Map<string, Set<string>>} */
    const held = new Map();
    const redriven = new Set();
    const addHolder = async () => {
      const id = `holder${held.size}`;
      await data.addSubscription(id, 'failed', {filter: random.pick(['', '', 'attributes:kind'])});
      held.set(id, new Set());
    };
    await addHolder();
    for (let step = 0; step < 25; ++step) {
      const context = `seed ${seed}, step ${step}`;
      const [holder, own] = random.pick([...held]);
      const chosen = (await messages(data, 'peek', holder, {page_size: 1000})).messages.filter(() => random.below(2));
      const action = random.pick(['fail', 'fail', 'add', 'redrive', 'redrive', 'delete']);
      if (action === 'add' && held.size < 4) {
        await addHolder();
      } else if (action === 'fail' || action === 'add' || !chosen.length) {
        const sent = Array.from({length: 1 + random.below(3)}, (_, i) => ({data: base64(`${step}.${i}`), attributes: {kind: 'sale'}}));
        await messages(data, 'set-aside', 'source', {ids: await data.publish('orders', sent)});
        for (const each of held.values()) for (const message of sent) each.add(message.data);
      } else {
        const done = await messages(data, action, holder, {ids: chosen.map((each) => each.message_id)});
        const removed = chosen.filter((each) => action === 'delete' || !redriven.has(each.data));
        assert.equal(done.redriven ?? done.deleted, removed.length, context);
        for (const each of removed) own.delete(each.data);
        for (const each of action === 'redrive' ? removed : []) redriven.add(each.data);
      }
      const expected = [...new Set([...held.values()].flatMap((each) => [...each])).difference(redriven)].sort();
      const overview = await data.call('POST', '/admin/v1/overview', {kind: 'subscriptions', has_dead_letters: true, project: `seed${seed}`});
      const listed = [];
      for (const {name, backlog, duplicate_dead_letters: duplicates = 0} of overview.subscriptions) {
        const request = {subscription: name, distinct: true};
        const page = await data.call('POST', '/admin/v1/messages:peek', {...request, page_size: 1000});
        const groups = await data.call('POST', '/admin/v1/messages:groups', request);
        assert.deepEqual([page.messages.length, groups.count], [backlog - duplicates, backlog - duplicates], context);
        listed.push(...page.messages.map((each) => each.data));
      }
      assert.deepEqual(listed.sort(), expected, context);
      assert.equal(overview.backlog - (overview.duplicate_dead_letters ?? 0), expected.length, context);
      for (const [id, letters] of held) assert.equal(await backlogOf(data, id), letters.size, context);
      assert.equal(await backlogOf(data, 'source'), redriven.size, context);
    }
  }
});

test('a subscription hides no dead letter from one with another filter or project', async () => {
  const data = new Data(await startServer());
  const other = new Data(data.server, 'other');
  for (const id of ['orders', 'failed']) await data.addTopic(id);
  for (const kind of ['sale', 'refund']) await data.addSubscription(kind, 'failed', {filter: `attributes:${kind}`});
  await other.addSubscription('all', '', {topic: data.topic('failed')});
  await data.addSubscription('source', 'orders', {deadLetterPolicy: {deadLetterTopic: data.topic('failed')}});
  await messages(data, 'set-aside', 'source', {ids: await data.publish('orders', [{attributes: {refund: '1'}}])});
  assert.equal((await messages(data, 'groups', 'refund', {distinct: true})).count, 1);
  assert.equal((await messages(other, 'groups', 'all', {distinct: true})).count, 1);
});

test('beyond its limits, the server counts a dead letter twice or doubts it, and never hides it', async () => {
  const [HOLDERS_COMPARED, REDRIVES_REMEMBERED] = [8, 10_000];
  const data = new Data(await startServer());
  for (const id of ['orders', 'failed']) await data.addTopic(id);
  await data.addSubscription('source', 'orders');
  const holders = Array.from({length: HOLDERS_COMPARED + 2}, (_, i) => `holder${i}`);
  for (const id of holders) await data.addSubscription(id, 'failed');
  const letter = {attributes: {CloudPubSubDeadLetterSourceSubscription: 'source', CloudPubSubDeadLetterSourceSubscriptionProject: 'shop'}};
  const copyIn = async (/** @type {string} */ holder, /** @type {string} */ id) => (await data.explain(`${data.subscription(holder)}/messages/${id}`)).message.copy;

  const [shared] = await data.publish('failed', [letter]);
  for (const id of holders.slice(0, HOLDERS_COMPARED)) {
    assert.equal(await copyIn(holders.at(-1), shared), 'HELD_ELSEWHERE');
    await messages(data, 'delete', id, {all: true});
  }
  assert.equal(await copyIn(holders.at(-1), shared), undefined);

  // Each redrive is a range of its own, because the dead letter after it stays.
  const redriveHalf = async (/** @type {number} */ count) => {
    const ids = (await data.publish('failed', Array(2 * count).fill(letter))).filter((_, i) => i % 2 === 0);
    assert.equal((await messages(data, 'redrive', 'holder1', {ids})).redriven, count);
    return ids[0];
  };
  const first = await redriveHalf(500);
  for (let done = 500; done < REDRIVES_REMEMBERED; done += 500) await redriveHalf(500);
  assert.equal(await copyIn('holder0', first), 'REDRIVEN');
  const last = await redriveHalf(1);
  assert.deepEqual([await copyIn('holder0', first), await copyIn('holder0', last)], ['MAYBE_REDRIVEN', 'REDRIVEN']);
  const {backlog, duplicate_dead_letters: duplicates = 0} = await data.explain(data.subscription('holder0'));
  assert.ok(backlog - duplicates >= (await messages(data, 'groups', 'holder0', {distinct: true})).count);
});
