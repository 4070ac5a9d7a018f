// SPDX-License-Identifier: Apache-2.0

// The rules of all dialogs and forms. The walks press every action that a page offers, so a new form needs no entry here.
import assert from 'node:assert/strict';
import {test} from 'node:test';

import {waitUntil} from '../conformance/node/server.mjs';
import {base64, Data} from './data.mjs';
import {open, pageOf, responses, startServer, target} from './fixture.mjs';

const READS = /\/admin\/v1\/(overview|history|.*:(list|groups|peek|preview.*|select|history))$/;

async function addLetters(data, count) {
  const attributes = {CloudPubSubDeadLetterSourceSubscription: 'billing', CloudPubSubDeadLetterSourceSubscriptionProject: 'shop'};
  await data.publish('failed', Array.from({length: count}, () => ({data: base64('sale'), attributes})));
}

// A server with one resource of each kind. Its queue has a dead letter.
async function startShop() {
  const server = await startServer();
  const data = new Data(server);
  const queue = await data.addQueue('hooks', {retryConfig: {maxAttempts: 1}});
  responses.set('refusing', () => ({status: 404}));
  const key = 'acme';
  await data.addTasks(queue, 1, () => ({name: `${queue}/tasks/dead`, httpRequest: {url: `${target.url}/refusing`, headers: {'Sluice-Key': key}}}));
  await data.until(queue, ({dead_letters: letters}) => letters === 1);
  for (const id of ['orders', 'failed']) await data.addTopic(id);
  await data.addSubscription('billing', 'orders');
  await data.addSubscription('kept', 'failed');
  await addLetters(data, 3);
  const job = `${data.location}/jobs/report`;
  await data.call('POST', `/v1/${data.location}/jobs`, {name: job, schedule: '0 6 29 2 *', httpTarget: {uri: target.url}});
  const pages = {
    overview: '#/',
    jobs: '#/jobs',
    job: pageOf('job', job),
    queue: pageOf('queue', queue),
    key: pageOf('key', queue, `&key=${key}`),
    taskLetters: pageOf('dead-letters', queue),
    topic: pageOf('topic', data.topic('orders')),
    subscription: pageOf('subscription', data.subscription('billing')),
    messageLetters: pageOf('dead-letters', data.subscription('kept')),
  };
  const tab = await open(pages.overview, server.address);
  tab.expectErrors(/status of 40[049]|ERR_FAILED/);
  return {data, queue, key, pages, tab};
}

// Runs `body` while the task `open` is in flight. The request is then aborted, or the server's end would wait for it.
async function withOpenRequest(data, queue, body) {
  responses.set('hanging', () => ({status: 200, delayMs: 60_000}));
  await data.addTasks(queue, 1, () => ({name: `${queue}/tasks/open`, httpRequest: {url: `${target.url}/hanging`}}));
  await data.until(queue, ({in_flight: requests}) => requests === 1);
  await body().finally(() => data.call('POST', '/admin/v1/queues:purge', {queue, cancel_attempts: true}));
}

// Opens each dialog of the pages with Enter, and calls `visit`. Calls that would change something are refused, and listed in `writes`.
async function walkDialogs(tab, pages, visit) {
  const {page} = tab;
  const writes = [];
  await page.route(/\/(v1|v2|v2beta3)\//, (route) => {
    if (route.request().method() === 'GET' || READS.test(route.request().url())) return route.fallback();
    writes.push(route.request().url());
    return route.fulfill({status: 400, json: {error: {message: 'intercepted'}}});
  });
  let count = 0;
  for (const hash of Object.values(pages)) {
    await tab.go(hash);
    for (const button of await page.locator('main [data-action]:visible').all()) {
      await page.evaluate(async () => (await import('./live.js')).clearNotices());
      await button.press('Enter');
      await page.locator('dialog, #notices p').first().waitFor();
      writes.length = 0;
      if (!await page.locator('dialog').count()) continue;
      count += 1;
      await visit(await page.locator('dialog h2').textContent(), writes);
      await page.evaluate(() => document.querySelector('dialog')?.close());
      await page.locator('dialog').waitFor({state: 'detached'});
    }
  }
  assert.ok(count > 20, `only ${count} dialogs`);
}

// The next such call takes effect, but the page gets no response.
const loseResponse = ({page}, pattern) => page.route(pattern, async (route) => {
  await route.fetch();
  await route.abort();
}, {times: 1});

test('each dialog starts on its first field or on Cancel, and a second Enter does not submit it', async () => {
  const {tab, pages, data, queue} = await startShop();
  await tab.page.evaluate(() => addEventListener('submit', () => (window.isSubmitted = true), {capture: true}));
  await withOpenRequest(data, queue, () => walkDialogs(tab, pages, async (title) => {
    assert.ok(await tab.page.evaluate(() => document.activeElement.matches('dialog :is(input, textarea, select, [type=button])')), title);
    await tab.page.keyboard.press('Enter');
    assert.equal(await tab.page.evaluate('window.isSubmitted'), undefined, title);
  }));
});

test('a held Enter is one action, and a click on a notice reaches nothing below it', async () => {
  const {tab, pages} = await startShop();
  await tab.go(pages.job);
  await tab.page.evaluate(() => addEventListener('click', () => (window.clicks = (window.clicks ?? 0) + 1)));
  await tab.button('Run now').focus();
  for (let i = 0; i < 3; i++) await tab.page.keyboard.down('Enter');
  await tab.says('Started a run');
  assert.deepEqual(await tab.page.locator('#notices span').evaluate((text) => {
    const {x, y} = text.getBoundingClientRect();
    return [window.clicks, document.elementFromPoint(x + 2, y + 2).closest('#notices') !== null];
  }), [1, true]);
});

test('running a task whose attempt is in flight asks first', async () => {
  const {tab, pages, data, queue} = await startShop();
  await withOpenRequest(data, queue, async () => {
    await tab.go(pages.queue);
    await tab.press('Run open');
    await tab.says('is still in flight');
  });
});

test('a redrive of messages leaves those that arrived after they were counted', async () => {
  const {tab, pages, data} = await startShop();
  await tab.go(pages.messageLetters);
  await tab.press('Redrive 3');
  await addLetters(data, 2);
  await tab.submit('Redrive 3 messages');
  assert.equal((await data.explain(data.subscription('kept'))).backlog, 2);
});

test('submitting again after a lost response creates no second task, and warns of a second message', async () => {
  const {tab, pages, data, queue} = await startShop();
  for (const [hash, opener, action, path] of [[pages.queue, 'Create task', 'Create task', '/once'], [pages.taskLetters, 'Edit dead', 'Redrive', '/edited-once']]) {
    await tab.go(hash);
    await tab.press(opener);
    await loseResponse(tab, '**/tasks');
    await tab.submit(action, {URL: target.url + path}, 'cannot be reached');
    await waitUntil(() => target.to(path).length, () => 'the task is not sent');
    await tab.submit(action);
    await data.until(queue, ({tasks}) => tasks === 0);
    assert.equal(target.to(path).length, 1);
  }
  await tab.go(pages.topic);
  await tab.click(tab.page.getByRole('button', {name: /^Publish/}).first());
  await loseResponse(tab, '**/*:publish');
  await tab.submit('Publish', {Data: 'once'}, 'may have arrived');
});

test('a refused subscription leaves no topics behind', async () => {
  const {tab, pages, data} = await startShop();
  const names = () => Promise.all(['topics', 'subscriptions'].map(async (kind) =>
    (await data.call('GET', `/v1/${data.project}/${kind}`))[kind].map(({name}) => name)));
  const before = await names();
  await tab.go(pages.subscription);
  await tab.press('Edit');
  await tab.submit('Save', {'Dead letter topic': 'typo-dead', 'Maximum attempts': '3', 'Create missing topics': true}, 'between 5 and 100');
  assert.deepEqual(await names(), before);
  await tab.submit('Save', {'Dead letter topic': 'billing', 'Maximum attempts': '5'}, 'needs another name');
  assert.deepEqual(await names(), before);
});

// Runs in the page. Saves each text in each empty or numeric field, and lists what is neither refused nor shown again as typed.
async function findAlteredValues(texts) {
  const until = async (condition) => {
    while (!condition()) await new Promise((done) => setTimeout(done, 2));
  };
  const find = (selector) => document.querySelector(selector);
  const input = (name) => find('dialog form').elements.namedItem(name);
  // Returns the refusal, or else opens the form again.
  const save = async (name, text) => {
    input(name).value = text;
    find('dialog form').requestSubmit();
    await until(() => !find('dialog [aria-disabled]'));
    if (find('dialog')) return find('dialog [role=alert]')?.textContent ?? input(name).validationMessage;
    [...document.querySelectorAll('main [data-action]')].find((each) => each.textContent === 'Edit').click();
    await until(() => find('dialog'));
    return '';
  };
  const faults = [];
  for (const {name, value: initial, placeholder} of document.querySelectorAll('dialog input[type=text][placeholder]:not([list])')) {
    for (const [text, forms] of Object.entries(texts)) {
      const refusal = await save(name, text);
      const shown = input(name).value;
      const isNone = text === '0' && !shown && /^(None|0|Not set)$/.test(placeholder);
      if (refusal ? /TYPE_|google\.|JSON|not a method|Internal/.test(refusal) : !isNone && ![text, ...forms].includes(shown)) {
        faults.push(`${name}: ${text} gives ${refusal || shown}`);
      }
      if (refusal) input(name).value = initial;
      else await save(name, initial);
    }
  }
  return faults;
}

test('each setting is stored as it was typed, or refused in plain words', async () => {
  const {tab, pages} = await startShop();
  const faults = [];
  for (const hash of Object.values(pages)) {
    await tab.go(hash);
    if (!await tab.button('Edit').count()) continue;
    await tab.press('Edit');
    await tab.page.locator('dialog').waitFor();
    faults.push(...await tab.page.evaluate(findAlteredValues, {'0': ['0s'], '1.5': ['1s500ms', '1.5/s'], '1 5s': [], 'a/b': []}));
    await tab.press('Cancel');
  }
  assert.deepEqual(faults, []);
});

test('each form refuses a wrong header, and a name with a slash, beside the field', async () => {
  const {tab, pages} = await startShop();
  let count = 0;
  await walkDialogs(tab, pages, async (title, writes) => {
    for (const [label, text] of [['Headers', 'X Y: 1'], ['Topic', 'a/b'], ['Name', 'a/b']]) {
      const field = tab.page.locator('dialog').getByLabel(label, {exact: true});
      if (!await field.count()) continue;
      count += 1;
      await field.fill(text);
      await field.evaluate(({form}) => Object.assign(form, {noValidate: true}).requestSubmit());
      await tab.page.locator('dialog [role=alert]').waitFor();
      assert.deepEqual([await field.getAttribute('aria-invalid'), writes], ['true', []], `${title}: ${label}`);
      await field.fill('');
    }
  });
  assert.ok(count > 8);
});

test('a form refuses a URL that the key replaces and the own topic for dead letters, and names the default backoff', async () => {
  const {tab, pages, data, queue, key} = await startShop();
  await data.call('POST', '/admin/v1/keys:update', {queue, key, url: `${target.url}/of-key`});
  await tab.go(pages.taskLetters);
  await tab.press('Edit dead');
  await tab.submit('Redrive', {URL: `${target.url}/edited`}, 'has a URL');
  await tab.press('Cancel');
  await tab.go(pages.subscription);
  await tab.press('Edit');
  await tab.submit('Save', {'Dead letter topic': 'orders'}, 'own topic');
  assert.match(await tab.page.getByLabel('Minimum backoff').getAttribute('placeholder'), /10s/);
});
