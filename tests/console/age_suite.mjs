// SPDX-License-Identifier: Apache-2.0

// Nothing that is old or partial looks current or complete.
import assert from 'node:assert/strict';
import {test} from 'node:test';

import {base64, Data} from './data.mjs';
import {look, newTab, open, options, pageOf, responses, shell, startServer, target} from './fixture.mjs';

const HOURLY = {retryConfig: {minBackoff: '3600s', maxBackoff: '3600s'}};
const PHONE = {viewport: {width: 390, height: 600}, hasTouch: true};
const OFFLINE = /ERR_CONNECTION|ERR_EMPTY|status of 503/;
responses.set('always-down', () => ({status: 500}));

/** A queue whose task `order` of the key `kate` has failed once. `mend` delivers it. @param {string[]} flags */
async function startRetrying(...flags) {
  const data = new Data(await startServer(...flags));
  const queue = await data.addQueue('hooks', HOURLY);
  responses.set('mended-later', () => ({status: 500}));
  const task = `${queue}/tasks/order`;
  await data.addTasks(queue, 1, () => ({name: task, httpRequest: {url: `${target.url}/mended-later`, headers: {'Sluice-Key': 'kate'}, body: base64('umbrella')}}));
  await data.until(task, ({state}) => state === 'RETRYING');
  const mend = async () => {
    responses.set('mended-later', () => ({status: 200}));
    await data.call('POST', `/v2/${task}:run`, {});
    await data.until(task, ({state}) => state === 'COMPLETED');
  };
  return {data, queue, task, mend};
}

/** @param {Data} data @param {string} queue */
const addScheduled = (data, queue) => data.addTasks(queue, 1, () => ({scheduleTime: new Date(Date.now() + 86_400_000).toISOString(), httpRequest: {url: target.url}}));

test('a search shows its age, and entering it again repeats it', async () => {
  const {data, queue, mend} = await startRetrying();
  const tab = await newTab(data.server.address);
  await tab.page.clock.install();
  await tab.go(pageOf('queue', queue));
  const search = async () => {
    await tab.page.locator('#sidebar').getByLabel('Find a task').fill('order');
    await tab.page.keyboard.press('Enter');
  };
  await search();
  await tab.row('Retrying', tab.page.locator('.card', {has: tab.page.locator('.finder')})).waitFor();
  await mend();
  await tab.page.clock.fastForward(300_000);
  await tab.refresh();
  assert.match(await tab.text(), /Searched at .* \(5 min ago\)/);
  assert.match(await tab.row('Retrying').innerText(), /5 min ago/);
  await look(tab, 'search-age');
  await search();
  await tab.row('Completed').waitFor();
});

test('a failure on the overview shows its age', async () => {
  const {data, queue, task, mend} = await startRetrying('--virtual-time');
  await addScheduled(data, queue);
  await data.call('POST', `/v2/${task}:run`, {});
  await data.until(task, ({state, dispatch_count: attempts}) => state === 'RETRYING' && attempts === 2);
  await mend();
  await data.call('POST', '/admin/v1/time:advance', {by: '11m'});
  const tab = await open('#/', data.server.address);
  assert.match(await tab.page.locator('.attention li').innerText(), /kate.*Last failure: 11 min ago/s);
  await look(tab, 'failure-age');
});

test('a lost connection and a stopped refresh are in view wherever the page is scrolled', async () => {
  const data = new Data(await startServer());
  await data.addTopic('news', {messageRetentionDuration: '600s'});
  await data.publish('news', Array.from({length: 20}, () => ({data: base64('sale')})));
  const tab = await open(pageOf('topic', data.topic('news'), '&tab=tail'), data.server.address, PHONE);
  tab.expectErrors(OFFLINE);
  const isInView = async (/** @type {string} */ text) => {
    await tab.table('Live tail').locator('tr').last().scrollIntoViewIfNeeded();
    return tab.page.getByText(text).evaluate((each) => scrollY > innerHeight && each.getBoundingClientRect().top >= 0);
  };
  await data.server.stop();
  await tab.refresh();
  try {
    assert.ok(await isInView('The server cannot be reached'));
    assert.equal(await tab.page.locator('main .pulse.good').count(), 0);
    if (options.screenshots) await tab.page.screenshot({path: `${options.screenshots}/offline-phone.png`});
  } finally {
    await data.server.start();
  }
  await tab.refresh();
  await tab.page.locator('main .pulse.good').waitFor();
  await tab.press('Stop refreshing');
  assert.ok(await isInView('You have stopped refreshing. This page shows data from'));
});

test("a subscription's tail leaves out what its filter excludes, and shows an empty attribute", async () => {
  const data = new Data(await startServer());
  await data.addTopic('news');
  await data.addSubscription('all', 'news');
  await data.addSubscription('picky', 'news', {filter: 'attributes:urgent'});
  const [id] = await data.publish('news', [{data: base64('fire'), attributes: {urgent: ''}}, {data: base64('gossip')}]);
  const tab = await open(pageOf('subscription', data.subscription('picky'), '&tab=tail'), data.server.address);
  assert.deepEqual(await tab.table('Live tail').locator('td.wide').allInnerTexts(), ['fire']);
  await tab.press(id);
  assert.deepEqual(await tab.page.locator('.pairs dt').allInnerTexts(), ['urgent']);
  await assert.rejects(data.call('POST', '/admin/v1/messages:tail', {topic: data.topic('news'), subscription_filter: 'attributes:'}), /subscription_filter: /);
});

test('a bulk action says that it ignores the filter of its list', async () => {
  const data = new Data(await startServer());
  const queue = await data.addQueue('hooks');
  await addScheduled(data, queue);
  const tab = await open(pageOf('queue', queue, '&state=RETRYING'), data.server.address);
  await tab.press('Delete by key or time');
  await tab.page.locator('dialog form').evaluate((form) => form.requestSubmit());
  await tab.heading('Delete 1 waiting task of all keys?');
  assert.match(await tab.page.locator('dialog').innerText(), /ignores the list's filter "Retrying"/);
});

test('a run whose retries a pause cancels is counted', async () => {
  const data = new Data(await startServer());
  const job = `${data.location}/jobs/report`;
  const retryConfig = {retryCount: 3, minBackoffDuration: '3600s'};
  await data.call('POST', `/v1/${data.location}/jobs`, {name: job, schedule: '0 6 29 2 *', httpTarget: {uri: `${target.url}/always-down`}, retryConfig});
  await data.call('POST', `/v1/${job}:run`, {});
  await data.until(job, ({status}) => status === 'FAILING');
  assert.equal((await data.explain(job)).runs_cancelled, undefined);
  for (const verb of ['pause', 'resume']) await data.call('POST', `/v1/${job}:${verb}`, {});
  await data.server.stop();
  await data.server.start();
  const tab = await open(pageOf('job', job), data.server.address);
  assert.match(await tab.text(), /a pause cancelled its run.*0 succeeded, 0 failed, 0 skipped, 1 cancelled/s);
  assert.match(await (await tab.go('#/')).page.locator('.attention li').innerText(), /report.*Last failure: (now|.* ago)/s);
  assert.match((await shell(`'${options.server}' explain ${job} --server ${data.server.address}`)).stdout, /0 skipped, 1 cancelled/);
});

test('the notice of an action that got no response changes when the server is back', async () => {
  const data = new Data(await startServer());
  const tab = await open(pageOf('queue', await data.addQueue('hooks')), data.server.address);
  tab.expectErrors(OFFLINE);
  await data.server.stop();
  await tab.press('Pause');
  await tab.page.locator('#notices .bad').waitFor();
  await tab.says('This page shows older data');
  await data.server.start();
  await tab.refresh();
  assert.deepEqual(await tab.page.locator('#notices p').allInnerTexts(), ['The server is back. Your last action got no response, so check whether it took effect.']);
});
