// SPDX-License-Identifier: Apache-2.0

// The user keeps their way: the scroll position, the focus, buttons within reach, and refusals in the words of their form.
import assert from 'node:assert/strict';
import {test} from 'node:test';

import {base64, Data} from './data.mjs';
import {look, open, overriding, pageOf, responses, startServer, target} from './fixture.mjs';
import {holdRequests} from './walk.mjs';

// A server with a paused queue, whose tasks are t0, t1 and so on.
async function startQueue(count) {
  const data = new Data(await startServer());
  const queue = await data.addQueue('refunds', {}, true);
  await data.addTasks(queue, count, (i) => ({name: `${queue}/tasks/t${i}`, httpRequest: {url: target.url}}));
  return {data, queue, tab: await open(pageOf('queue', queue), data.server.address)};
}

test('Back and a reload return to the same row, and Next to the top of the list', async () => {
  const {tab} = await startQueue(120);
  const {page} = tab;
  const link = tab.table('Tasks').locator('td.name a').nth(40);
  await link.scrollIntoViewIfNeeded();
  const [top, name] = [await page.evaluate('scrollY'), await link.textContent()];
  assert.ok(top > 1000);
  await link.click();
  await tab.heading(name);
  assert.equal(await page.evaluate('scrollY'), 0);
  await page.goBack();
  await link.waitFor();
  assert.deepEqual(await page.evaluate('[scrollY, document.activeElement.textContent]'), [top, name]);
  await page.reload();
  await link.waitFor();
  assert.equal(await page.evaluate('scrollY'), top);

  await tab.press('Next');
  await tab.button('Previous').waitFor();
  await page.waitForFunction(() => document.querySelector('tbody tr').getBoundingClientRect().top > 0);
});

test('when an action removes the focused row, the next row gets the focus', async () => {
  const {tab} = await startQueue(3);
  const {keyboard} = tab.page;
  await tab.button('Delete t1').press('Enter');
  await tab.page.locator('dialog').waitFor();
  await keyboard.press('Tab');
  await keyboard.press('Enter');
  await tab.link('t1').waitFor({state: 'detached'});
  assert.match(await tab.page.evaluate('document.activeElement.innerText'), /^t2/);
});

test("a row's buttons are in view at every width, and its times stay on one line", async () => {
  const data = new Data(await startServer());
  const queue = await data.addQueue('webhooks-of-european-customers', {retryConfig: {minBackoff: '3600s'}, ...overriding({'Sluice-Queue': 'no-retry=410'})});
  responses.set('wide', ({path}) => ({status: Number(path.slice(-3)), body: 'The receiver has no such endpoint'}));
  await data.addTasks(queue, 2, (i) => ({httpRequest: {url: `${target.url}/wide/${i ? 410 : 500}`, headers: {'Sluice-Key': 'a-customer-with-a-long-name'}}}));
  await data.until(queue, ({dead_letters: letters}) => letters === 1);
  const tab = await open('#/', data.server.address);
  for (const hash of ['#/queues', pageOf('queue', queue), pageOf('dead-letters', queue)]) {
    await tab.go(hash);
    for (const width of [360, 720, 800, 900, 1024, 1210]) {
      await tab.page.setViewportSize({width, height: 768});
      const overflows = await tab.page.locator('td.tools button:last-child').evaluateAll((all) =>
        all.map((button) => button.getBoundingClientRect().right > button.closest('.scroll').getBoundingClientRect().right));
      assert.deepEqual(overflows, [false], `${hash} at ${width} px`);
      assert.ok(await tab.page.locator('td.n time').evaluateAll((all) => all.every((time) => time.getClientRects().length === 1)), `a time wraps at ${width} px`);
    }
  }
});

test('a refusal is beside its field, and uses the labels of the form', async () => {
  const {tab, data} = await startQueue(0);
  tab.expectErrors(/status of 40[04]/);
  const refusal = async (action, label, fields) => {
    await tab.submit(action, fields, new RegExp(`^${label}`));
    assert.equal(await tab.page.getByLabel(label, {exact: true}).getAttribute('aria-invalid'), 'true');
    return tab.page.locator('dialog [role=alert]').textContent();
  };
  await tab.press('Edit');
  await tab.page.locator('dialog').waitFor();
  await tab.page.keyboard.press('ArrowDown');
  assert.equal(await tab.page.getByLabel('Preset').inputValue(), '');
  assert.match(await refusal('Save', 'Attempts per second', {'Attempts per second': '99999'}), /^Attempts per second must be/);
  assert.doesNotMatch(await refusal('Save', 'Minimum backoff', {'Attempts per second': '5', 'Minimum backoff': '2h'}), /_/);
  await refusal('Save', 'Dispatch deadline', {'Minimum backoff': '1s', 'Dispatch deadline': '1s'});
  assert.match(await refusal('Save', 'Rate of each key', {'Dispatch deadline': '1m', 'Rate of each key': '5/x'}), /^Rate of each key: write a rate as/);

  await data.addTopic('orders');
  await tab.go('#/subscriptions');
  await tab.press('Create subscription');
  await refusal('Create subscription', 'Topic', {Name: 'billing', Topic: 'odrers'});
  await refusal('Create subscription', 'Name', {Name: '1', Topic: 'orders'});
});

test('a form whose token is no longer accepted leads to the login', async () => {
  const {tab} = await startQueue(0);
  tab.expectErrors(/status of 401/);
  await tab.press('Create task');
  await tab.page.route('**/tasks', (route) => route.fulfill({status: 401, json: {error: {message: 'Set SLUICE_TOKEN_FILE.'}}}));
  await tab.submit('Create task', {URL: target.url});
  await tab.heading('Log in to Sluice');
  assert.doesNotMatch(await tab.page.locator('body').innerText(), /SLUICE_TOKEN_FILE/);
});

test('a form that was closed while it waited reports its success, and leaves the user on their page', async () => {
  const {tab} = await startQueue(0);
  await tab.go('#/topics');
  await tab.press('Create topic');
  const dialog = tab.page.locator('dialog');
  await dialog.getByLabel('Name', {exact: true}).fill('orders');
  const release = await holdRequests(tab.page);
  await tab.click(tab.button('Create topic', dialog));
  await tab.press('Close');
  await release();
  await tab.says('Created the topic orders');
  assert.equal(await tab.page.evaluate('location.hash'), '#/topics');
});

test('the filter by time takes a time of today', async () => {
  const {data, queue} = await startQueue(0);
  const tab = await open(pageOf('queue', queue, '&tab=history'), data.server.address, {timezoneId: 'Asia/Tokyo'});
  await tab.press('Any time');
  await tab.submit('Apply', {'Ended from': '9:30'});
  await tab.button('Change time range').waitFor();
  const from = new URLSearchParams(tab.page.url().split('?')[1]).get('from');
  assert.match(from, /T00:30:00/);
  assert.ok(Math.abs(Date.parse(from) - Date.now()) < 24 * 3_600_000);
});

test('a search finds an attribute as it is typed, and data as its row shows it', async () => {
  const data = new Data(await startServer());
  await data.addTopic('orders');
  await data.addSubscription('billing', 'orders');
  await data.publish('orders', [{data: base64('first\n  sale'), attributes: {region: 'eu'}}, {data: base64('second\n  sale'), attributes: {region: 'us'}}]);
  const tab = await open('#/', data.server.address);
  for (const text of ['region: eu', 'region=eu', 'first sale']) {
    await tab.go(pageOf('subscription', data.subscription('billing'), `&find=${encodeURIComponent(text)}`));
    assert.deepEqual(await tab.table('Messages').locator('td.wide').allInnerTexts(), ['first sale'], text);
  }
});

test('refusals that the server words for other clients are in the words of the form', async () => {
  const {tab, data} = await startQueue(0);
  tab.expectErrors(/status of 40[04]/);
  await tab.press('Edit');
  await tab.submit('Save', {'Attempts per second': '-1'}, /^Attempts per second must be more than 0\.$/);
  await tab.submit('Save', {'Attempts per second': '501'}, /^Attempts per second must be at most 500, got 501/);
  await tab.page.getByLabel('Flow control').selectOption('off');
  await tab.submit('Save', {'Attempts per second': '5', 'Rate of each key': '5/s'}, /^Rate of each key: This needs flow control/);

  await data.addTopic('orders');
  await (await tab.go('#/subscriptions')).press('Create subscription');
  await tab.submit('Create subscription', {'Name': 'billing', 'Topic': 'orders', 'Dead letter topic': 'nope'}, /^Dead letter topic: The project "shop" has no topic "nope"\.$/);
  await (await tab.go('#/jobs')).press('Schedule a request');
  const job = {'Name': 'report', 'Schedule': '0 6 * * *', 'Time zone': 'Mars/Base', 'URL': target.url};
  await tab.submit('Create job', job, /^Time zone: the time zone "Mars\/Base" is unknown/);
});

test("a message's id is whole, its buttons fit a finger, and setting it aside keeps the focus nearby", async () => {
  const data = new Data(await startServer());
  for (const id of ['orders', 'failed']) await data.addTopic(id);
  await data.addSubscription('kept', 'failed');
  await data.addSubscription('billing', 'orders', {deadLetterPolicy: {deadLetterTopic: data.topic('failed')}});
  const [id] = await data.publish('orders', [{data: base64('sale')}]);
  const tab = await open(pageOf('message', data.subscription('billing'), `&id=${id}`), data.server.address, {hasTouch: true});
  await tab.button('Set aside').press('Enter');
  await tab.page.locator('dialog form').evaluate((form) => form.requestSubmit());
  await tab.heading('Moved to the dead letter topic');
  assert.ok(await tab.page.evaluate(() => document.activeElement.matches('main .heading')));

  for (const hash of [pageOf('subscription', data.subscription('kept')), pageOf('dead-letters', data.subscription('kept'))]) {
    await tab.go(hash);
    for (const width of [1280, 800]) {
      await tab.page.setViewportSize({width, height: 800});
      assert.ok(await tab.page.locator('td.name').evaluate((cell) => cell.scrollWidth <= cell.clientWidth), `${hash} at ${width} px`);
    }
  }
  await look(tab, 'letters-by-touch');
  await tab.page.setViewportSize({width: 390, height: 800});
  assert.deepEqual(await tab.page.locator('td.tools button').evaluateAll((all) => all.map((each) => each.offsetWidth)), [44, 44, 44]);
});
