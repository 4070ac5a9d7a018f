// SPDX-License-Identifier: Apache-2.0

// The rules of all dialogs and forms. One walk applies them to every action of every page, so a new form needs no entry here.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import {test} from 'node:test';

import {pause, waitUntil} from '../conformance/node/server.mjs';
import {base64, Data} from './data.mjs';
import {open, overriding, pageOf, responses, startServer, target} from './fixture.mjs';
import {holdRequests, pressTwice, submitInPage, tapAt, Walk} from './walk.mjs';

const PHONE = {viewport: {width: 360, height: 640}, hasTouch: true};
// The time between two taps, and how long the server takes to respond.
const DOUBLE_TAPS = [{gapMs: 400, delayMs: 0}, {gapMs: 800, delayMs: 0}, {gapMs: 765, delayMs: 600}];
const LONG = 'customerwebhooksoftheeuropeanshopsandtheirpartnersandalloftheirsubsidiaries';

async function addLetters(data, count) {
  const attributes = {CloudPubSubDeadLetterSourceSubscription: 'billing', CloudPubSubDeadLetterSourceSubscriptionProject: 'shop'};
  await data.publish('failed', Array.from({length: count}, () => ({data: base64('sale'), attributes})));
}

// A server with one resource of each kind. Its queue has a dead letter.
async function startShop(tabOptions = {}, ...flags) {
  const server = await startServer(...flags);
  const data = new Data(server);
  const queue = await data.addQueue(LONG, {retryConfig: {maxAttempts: 1}, ...overriding({'Sluice-Queue': 'history=full'})});
  responses.set('refusing', () => ({status: 404, body: 'no such hook'}));
  const key = 'acme';
  await data.addTasks(queue, 1, () => ({name: `${queue}/tasks/dead`, httpRequest: {url: `${target.url}/refusing`, headers: {'Sluice-Key': key}}}));
  await data.until(queue, ({dead_letters: letters}) => letters === 1);
  for (const id of ['orders', 'failed']) await data.addTopic(id);
  await data.addSubscription('billing', 'orders');
  await data.addSubscription('kept', 'failed');
  await addLetters(data, 3);
  const job = `${data.location}/jobs/report`;
  await data.call('POST', `/v1/${data.location}/jobs`, {name: job, description: ' Two\nlines ', schedule: '0 6 29 2 *', httpTarget: {uri: `${target.url}/of-job`}});
  const pages = {
    job: pageOf('job', job),
    queue: pageOf('queue', queue),
    key: pageOf('key', queue, `&key=${key}`),
    taskLetters: pageOf('dead-letters', queue),
    topic: pageOf('topic', data.topic('orders')),
    subscription: pageOf('subscription', data.subscription('billing')),
    messageLetters: pageOf('dead-letters', data.subscription('kept')),
  };
  const tab = await open('#/', server.address, tabOptions);
  tab.expectErrors(/status of 40[049]|ERR_FAILED/);
  return {data, queue, key, job, pages, tab};
}

// Runs `body` while the task `open` is in flight. The request is then aborted, or the server's end would wait for it.
async function withOpenRequest(data, queue, body) {
  responses.set('hanging', () => ({status: 200, delayMs: 60_000}));
  await data.addTasks(queue, 1, () => ({name: `${queue}/tasks/open`, httpRequest: {url: `${target.url}/hanging`, headers: {'Sluice-Key': 'acme'}}}));
  await data.until(queue, ({in_flight: requests}) => requests === 1);
  return body().finally(() => data.call('POST', '/admin/v1/queues:purge', {queue, cancel_attempts: true}));
}

// The page gets no response to the next such call that takes effect.
function loseResponse({page}, pattern, method = 'POST') {
  let isLost = false;
  return page.route(pattern, async (route) => {
    if (isLost || route.request().method() !== method) return route.continue();
    const response = await route.fetch();
    isLost = response.ok();
    return isLost ? route.abort() : route.fulfill({response});
  });
}

// Runs in the page. Lists what is wider than the window or its own box, and texts that cover each other.
function findMisfits(root) {
  const all = (selector, within = root) => [...within.querySelectorAll(selector)].filter((each) => each.checkVisibility());
  const boxOf = (element) => element.getBoundingClientRect();
  const gap = 4;
  const meet = (a, b) => a.left < b.right + gap && b.left < a.right + gap && a.top < b.bottom && b.top < a.bottom;
  const overlaps = (group) => group.flatMap((a, i) =>
    group.slice(i + 1).filter((b) => meet(boxOf(a), boxOf(b))).map((b) => `"${a.textContent}" covers "${b.textContent}"`));
  return [
    document.documentElement.scrollWidth > innerWidth && 'the page is wider than the window',
    ...all('button, .button, input, select, textarea, h2, .fields')
        .filter((each) => boxOf(each).right > innerWidth || (each.matches('button, .fields') && each.scrollWidth > each.clientWidth + 1))
        .map((each) => `"${each.name || each.textContent}" is cut off`),
    ...all('form > .actions').filter((each) => boxOf(each).bottom > innerHeight).map(() => 'the buttons are below the window'),
    ...all('li, tr').flatMap((row) => overlaps(all('.name a, .badge', row))),
    ...all('.plot').flatMap((plot) => overlaps(all('text:not(.y)', plot))),
  ];
}

// Runs in the page. Returns the state of the field before the change.
function replaceValue(input, value) {
  const before = {initial: input.value, isRefused: input.ariaInvalid && input === document.activeElement};
  input.value = value;
  return before;
}

async function closeDialog(dialog) {
  await dialog.evaluate((element) => element.close());
  await dialog.waitFor({state: 'detached'});
}

// Taps a button, and then the button of the question that it opens, as if that had appeared under the finger. Returns whether the
// second tap has submitted the question.
async function confirmsByDoubleTap(button, title, {gapMs, delayMs}) {
  const page = button.page();
  const question = page.locator('dialog', {has: page.getByRole('heading', {name: title, exact: true})});
  await page.evaluate(() => dispatchEvent(new PointerEvent('pointerdown', {pointerType: 'mouse', clientX: -99}))); // ends the last gesture
  const release = await holdRequests(page);
  const began = Date.now();
  await tapAt(began, button);
  if (!await question.count()) await pause(delayMs);
  await release();
  await question.evaluate((element) => element.addEventListener('submit', () => element.classList.add('submitted')));
  await tapAt(began + gapMs, question.locator('.actions > :last-child'));
  return await page.locator('dialog:not(.submitted)').count() === 0;
}

const WRONG_VALUES = [['Headers', 'X Y: 1'], ['Headers', 'Host: shop.test'], ['Topic', 'a/b'], ['Name', 'a/b'], ['Name', 'a:publish'],
                      ['Delay', '1 5s'], ['Created from', '1 5s'], ['Ended before', '2030-02-31']];

const RULES = {
  pages: {
    'each page fits a window of 360 px': ({page}) => page.locator('main').evaluate(findMisfits),
    'no page shows the backticks of a sentence of the server': async ({page}) => (await page.locator('main').textContent()).match(/`.*/)?.[0],
  },
  actions: {
    async 'a key that is pressed twice is one action'({page, opener}) {
      page.session ??= await page.context().newCDPSession(page);
      const faults = [];
      for (const key of ['Enter', ' ']) {
        const isAction = await opener.evaluate((button) => {
          window.clicks = 0;
          window.counting = new AbortController();
          addEventListener('click', (event) => {
            window.clicks += 1;
            event.stopPropagation();
          }, {capture: true, signal: window.counting.signal});
          button.focus();
          dispatchEvent(new KeyboardEvent('keydown', {key: 'Tab'}));
          return 'action' in button.dataset;
        });
        await pressTwice(page.session, key);
        const clicks = await page.evaluate(() => window.counting.abort() ?? window.clicks);
        faults.push(isAction && clicks !== 1 && `"${key}" clicks ${clicks} times`);
      }
      return faults;
    },
  },
  dialogs: {
    'each dialog fits a window of 360 px': ({dialog}) => dialog.evaluate(findMisfits),

    'each empty field shows what applies without a value': ({dialog}) => dialog.evaluate((element) =>
      [...element.querySelectorAll('input:is([type=text], [type=url]):not([required])')].filter((each) => !each.placeholder).map(({name}) => name)),

    async 'each dialog starts on its first text field or on Cancel, and a second Enter does not submit it'({page, dialog}) {
      const startsWell = await dialog.evaluate((element) => {
        window.isSubmitted = false;
        element.addEventListener('submit', () => (window.isSubmitted = true));
        return document.activeElement === element.querySelector('input:not([type=checkbox]), textarea, [type=button]');
      });
      await page.keyboard.press('Shift+Enter');
      return [!startsWell && 'the focus starts elsewhere', await page.evaluate('window.isSubmitted') && 'Enter submits it'];
    },

    async 'Tab reaches each field and button of a dialog, and Escape returns to its button without a change'({page, dialog, opener, writes}) {
      const count = await dialog.evaluate((element) => {
        const controls = [...element.querySelectorAll('input, select, textarea, button')];
        window.unreached = new Set(controls.slice(1));
        controls[0].focus();
        element.addEventListener('focusin', ({target: control}) => window.unreached.delete(control));
        return controls.length + 7 * element.querySelectorAll('[type=datetime-local]').length; // each part of a time is a stop
      });
      await Promise.all(Array.from({length: count - 1}, () => page.keyboard.press('Tab')));
      const unreached = await page.evaluate(() => [...window.unreached].map((each) => `Tab misses ${each.name || each.textContent}`));
      await page.keyboard.press('Escape');
      await dialog.waitFor({state: 'detached'});
      return [...unreached, ...writes, !await opener.evaluate((button) => button === document.activeElement) && 'the focus is lost'];
    },

    async 'each form refuses a wrong header, name, duration or time beside the field'({dialog, writes}) {
      const labels = await dialog.locator('label').allTextContents();
      const faults = [];
      for (const [label, text] of WRONG_VALUES.filter(([each]) => labels.includes(each))) {
        const field = dialog.getByLabel(label, {exact: true});
        const {initial} = await field.evaluate(replaceValue, text);
        await dialog.evaluate(submitInPage);
        if (!await field.count()) return `${label} accepts "${text}"`;
        const {isRefused} = await field.evaluate(replaceValue, initial);
        faults.push((!isRefused || writes.splice(0).length) && `${label} does not refuse "${text}"`);
      }
      return faults;
    },

    async 'a second tap does not answer a question, with a fast or a slow server'({dialog, opener}) {
      const title = await dialog.getByRole('heading', {level: 2}).textContent();
      if (!title.endsWith('?') || await dialog.locator('[required]').count()) return [];
      const isSecondStep = / by (key or )?time$/.test(await opener.textContent());
      const faults = [];
      for (const taps of DOUBLE_TAPS) {
        await closeDialog(dialog);
        if (isSecondStep) {
          await opener.dispatchEvent('click');
          await dialog.dispatchEvent('input');
        }
        const first = isSecondStep ? dialog.getByRole('button', {name: 'Count'}) : opener;
        faults.push(await confirmsByDoubleTap(first, title, taps) && JSON.stringify(taps));
      }
      return faults;
    },

    async 'no dialog opens over another page'({page, dialog, opener}) {
      await closeDialog(dialog);
      const release = await holdRequests(page);
      await opener.dispatchEvent('click');
      if (await dialog.count()) return release(); // it needs nothing from the server
      const leave = (how) => page.evaluate((isBack) => new Promise((done) => {
        addEventListener('hashchange', () => done(), {once: true});
        if (isBack) history.back();
        else location.hash = '#/jobs?find=elsewhere';
      }), how === 'back');
      await leave();
      await release();
      const isOpen = await dialog.count();
      await leave('back');
      await page.locator('main[data-updates]').waitFor();
      return isOpen && 'it opens late';
    },

    async 'a form that is submitted twice sends one request, and stays open if that is refused'({dialog, writes}) {
      await dialog.evaluate((element) => {
        for (const input of element.querySelectorAll('[required]')) input.value ||= input.type === 'url' ? 'http://shop.test/' : 'acme';
      });
      await dialog.evaluate(submitInPage, 2);
      return writes.length > 1 ? `${writes.length} requests` : writes.length && !await dialog.getByText('intercepted').count() && 'the refusal is not shown';
    },
  },
};

test('every page, action and dialog', async (t) => {
  const {tab, data, queue} = await startShop(PHONE);
  await data.call('PATCH', `/v1/${data.subscription('billing')}`, {subscription: {deadLetterPolicy: {deadLetterTopic: data.topic('failed')}}, updateMask: 'deadLetterPolicy'});
  await data.publish('orders', [{data: base64('sale')}]);
  await data.addTasks(queue, 1, () => ({name: `${queue}/tasks/done`, httpRequest: {url: target.url, headers: {'Sluice-Key': 'acme'}}}));
  await data.until(queue, ({tasks}) => tasks === 0);
  await data.addTasks(queue, 1, () => ({name: `${queue}/tasks/later`, scheduleTime: new Date(Date.now() + 3_600_000).toISOString(),
                                        httpRequest: {url: target.url, headers: {'Sluice-Key': 'acme'}}}));
  const {faults, titles} = await withOpenRequest(data, queue, () => new Walk(tab, RULES).run());
  await tab.go('#/find-task?all=1&find=absent');
  faults['each page fits a window of 360 px'].push(...(await tab.page.locator('main').evaluate(findMisfits)).filter(Boolean));
  for (const [rule, found] of Object.entries(faults)) await t.test(rule, () => assert.deepEqual(found, []));
  assert.ok(titles.length > 40, `only these dialogs: ${titles}`);
});

test('the question of a seek ignores a second tap, and does not open once its form was closed', async () => {
  const {tab, pages} = await startShop(PHONE);
  const dialog = tab.page.locator('dialog');
  const fillIn = async () => {
    await tab.button('Seek').dispatchEvent('click');
    await dialog.getByLabel('Go back by').fill('1h');
  };
  await tab.go(pages.subscription);
  for (const taps of DOUBLE_TAPS) {
    await fillIn();
    assert.equal(await confirmsByDoubleTap(tab.button('Continue'), 'Seek billing?', taps), false);
    await closeDialog(dialog);
  }
  await fillIn();
  const release = await holdRequests(tab.page);
  await tab.press('Continue');
  await tab.press('Close');
  await release();
  assert.equal(await dialog.count(), 0);
});

test('a slow double tap runs a job once', async () => {
  const {tab, pages} = await startShop(PHONE);
  await tab.go(pages.job);
  await tab.page.evaluate(() => document.addEventListener('click', () => {
    window.clicks = (window.clicks ?? 0) + 1;
  }));
  const began = Date.now();
  for (const time of [began, began + 800]) await tapAt(time, tab.button('Run now'));
  await tab.says('Started a run');
  assert.equal(await tab.page.evaluate('window.clicks'), 1);
});

test('the edit of a message does not republish a dead letter that was deleted meanwhile', async () => {
  const {tab, pages, data} = await startShop();
  await tab.go(pages.messageLetters);
  await tab.click(tab.page.getByRole('button', {name: /^Edit Message/}).first());
  await tab.page.locator('dialog').waitFor();
  await data.call('POST', '/admin/v1/messages:delete', {subscription: data.subscription('kept'), all: true});
  await tab.submit('Republish', {Data: 'edited'}, 'no longer exists');
  assert.equal((await data.explain(data.subscription('billing'))).backlog, 0);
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

test('running a task or job whose attempt is in flight asks first', async () => {
  const {tab, pages, data, queue, job} = await startShop();
  await withOpenRequest(data, queue, async () => {
    await tab.go(pages.queue);
    await tab.press('Run open');
    await tab.says('this task is still in flight');
    await tab.go(pages.job);
    await data.call('PATCH', `/v1/${job}?updateMask=httpTarget.uri`, {httpTarget: {uri: `${target.url}/hanging`}});
    await data.call('POST', '/admin/v1/jobs:run', {job});
    await data.until(job, ({status}) => status === 'RUNNING');
    await tab.press('Run now');
    await tab.says('this job is still in flight');
  }).finally(() => tab.page.close().then(() => data.server.kill())); // a stop would wait for the job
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
  for (const [hash, opener, action, route] of [[pages.queue, 'Create task', 'Create task', '/once'], [pages.taskLetters, 'Edit dead', 'Redrive', '/edited-once']]) {
    await tab.go(hash);
    await tab.press(opener);
    await loseResponse(tab, /\/tasks$|dead-letters:redrive$/);
    await tab.submit(action, {URL: target.url + route}, 'cannot be reached');
    await waitUntil(() => target.to(route).length, () => 'the task is not sent');
    await tab.submit(action);
    await data.until(queue, ({tasks}) => tasks === 0);
    assert.equal(target.to(route).length, 1);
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
  await tab.submit('Save', {'Dead letter topic': 'typo-dead'}, 'has no topic "typo-dead"');
  await tab.submit('Save', {'Dead letter topic': 'typo-dead', 'Maximum attempts': '3', 'Create missing topics': true}, 'between 5 and 100');
  assert.deepEqual(await names(), before);
  await tab.submit('Save', {'Dead letter topic': 'billing', 'Maximum attempts': '5'}, 'needs another name');
  assert.deepEqual(await names(), before);
});

test('a subscription whose response is lost keeps its new dead letter topic', async () => {
  const {tab, pages, data} = await startShop();
  await tab.go(pages.subscription);
  await tab.press('Edit');
  await loseResponse(tab, '**/subscriptions/billing', 'PATCH');
  await tab.submit('Save', {'Dead letter topic': 'new-dead', 'Create missing topics': true}, 'cannot be reached');
  assert.equal((await data.explain(data.subscription('billing'))).dead_letters.subscriptions, 1);
});

test('a task that had the name before is not taken for the one whose request was lost', async () => {
  const {tab, pages, data, queue} = await startShop();
  await data.call('POST', `/v2/${queue}/tasks`, {task: {name: `${queue}/tasks/taken`, scheduleTime: new Date(Date.now() + 3_600_000), httpRequest: {url: target.url}}});
  await tab.go(pages.queue);
  await tab.press('Create task');
  await tab.page.route('**/tasks', (route) => route.abort(), {times: 1});
  await tab.submit('Create task', {URL: target.url, Name: 'taken'}, 'cannot be reached');
  await tab.submit('Create task', {}, 'exists');
});

test('a refused edit of a dead letter leaves its name reserved', async () => {
  const {tab, pages, data, queue} = await startShop();
  await tab.go(pages.taskLetters);
  await tab.press('Edit dead');
  await tab.submit('Redrive', {URL: 'ftp://shop.test/'}, 'URL');
  await assert.rejects(data.call('POST', `/v2/${queue}/tasks`, {task: {name: `${queue}/tasks/dead`, httpRequest: {url: target.url}}}), /ALREADY_EXISTS/);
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
      const isNone = text === '0' && !shown && /^(None|0)$/.test(placeholder);
      if (refusal ? /TYPE_|google\.|JSON|not a method|Internal/.test(refusal) : !isNone && ![text, ...forms].includes(shown)) {
        faults.push(`${name}: ${text} gives ${refusal || shown}`);
      }
      if (refusal && !find('dialog [aria-invalid]')) faults.push(`${name}: "${refusal}" is not beside the field`);
    }
    await save(name, initial);
  }
  return faults;
}

test('each setting is stored as it was typed, or refused beside its field, and the others stay as they are', async () => {
  const {tab, pages, data, job} = await startShop();
  await tab.go(pages.job);
  await tab.press('Edit');
  await tab.submit('Save', {'Retries of a run': '1'});
  const faults = (await data.call('GET', `/v1/${job}`)).description === ' Two\nlines ' ? [] : ['the description has changed'];
  for (const hash of Object.values(pages)) {
    await tab.go(hash);
    if (!await tab.button('Edit').count()) continue;
    await tab.press('Edit');
    await tab.page.locator('dialog').waitFor();
    faults.push(...await tab.page.evaluate(findAlteredValues, {'0': ['0s'], '1.5': ['1s500ms', '1.5/s'], '1 5s': [], '500ms': [], 'a/b': []}));
    await tab.press('Cancel');
  }
  assert.deepEqual(faults, []);
});

test('the edit of a dead letter refuses a URL that its key replaces', async () => {
  const {tab, pages, data, queue, key} = await startShop();
  await data.call('POST', '/admin/v1/keys:update', {queue, key, url: `${target.url}/of-key`});
  await tab.go(pages.taskLetters);
  await tab.press('Edit dead');
  await tab.submit('Redrive', {URL: `${target.url}/edited`}, /^URL: .*has a URL/);
});

test('no form sends credentials to another host unless the user says so', async () => {
  const {tab, pages, data, queue, job} = await startShop();
  const elsewhere = `${target.url.replace('127.0.0.1', 'localhost')}/moved`;
  const consent = {'Send the credentials to a new host too': true};
  const [headers, oidcToken] = [{'X-Api-Key': 'hush'}, {serviceAccountEmail: 'a@shop.test'}];

  await data.call('PATCH', `/v1/${job}?updateMask=httpTarget`, {httpTarget: {uri: target.url, headers, oidcToken}});
  await tab.go(pages.job);
  await tab.press('Edit');
  await tab.submit('Save', {URL: elsewhere}, /^URL: This would send the header X-Api-Key and the token of a@shop.test/);
  await tab.submit('Save', consent);
  assert.equal((await data.call('GET', `/v1/${job}`)).httpTarget.uri, elsewhere);

  await data.call('POST', `/v1/${data.subscription('billing')}:modifyPushConfig`, {pushConfig: {pushEndpoint: target.url, oidcToken}});
  await tab.go(pages.subscription);
  await tab.press('Edit');
  await tab.submit('Save', {'Push endpoint': elsewhere}, /the token of a@shop.test/);
  await tab.submit('Save', {'Push endpoint': `${target.url}/same-host`});

  await data.addTasks(queue, 1, () => ({name: `${queue}/tasks/keyed`, httpRequest: {url: `${target.url}/refusing`, headers}}));
  await data.until(queue, ({dead_letters: letters}) => letters === 2);
  await tab.go(pages.taskLetters);
  await tab.press('Edit keyed');
  await tab.submit('Redrive', {URL: elsewhere}, /the header X-Api-Key/);
  await tab.submit('Redrive', {Headers: 'X-Api-Key: new'});
});

test("a subscription's form names the default backoff, and refuses the own topic for dead letters", async () => {
  const {tab, pages} = await startShop();
  await tab.go(pages.subscription);
  await tab.press('Edit');
  assert.match(await tab.page.getByLabel('Minimum backoff').getAttribute('placeholder'), /10s/);
  await tab.submit('Save', {'Dead letter topic': 'orders'}, /^Dead letter topic is .*own topic/);
});

test('deleting a topic or subscription says what depends on it', async () => {
  const {tab, data} = await startShop();
  await data.addSubscription('audit', 'orders', {deadLetterPolicy: {deadLetterTopic: data.topic('failed')}});
  await data.addQueue('mail', overriding({'Sluice-Queue': 'events=failed'}));
  await data.call('POST', `/v1/${data.location}/jobs`,
                  {name: `${data.location}/jobs/tick`, schedule: '0 6 29 2 *', pubsubTarget: {topicName: data.topic('failed'), data: base64('x')}});
  await data.call('PUT', `/v1/${data.project}/snapshots/before`, {subscription: data.subscription('kept')});
  const notesOf = async (kind, id, action = 'Delete') => {
    await tab.go(pageOf(kind, data[kind](id), `&for=${action}`));
    await tab.press(action);
    await tab.page.locator('dialog').waitFor();
    return (await tab.page.locator('dialog .note').allTextContents()).join('\n');
  };
  assert.match(await notesOf('topic', 'failed'), /dead letter topic of the subscription audit\..*\n.*target of the job tick\..*\n.*events of the queue mail\..*\n.*1 snapshot/);
  assert.equal(await notesOf('topic', 'orders'), '');
  assert.match(await notesOf('subscription', 'kept'), /holds 3 dead letters of the subscription billing.*\n.*only subscription .* the subscription audit\.$/);
  assert.match(await notesOf('subscription', 'kept', 'Purge'), /^It holds 3 dead letters/);
  assert.match(await notesOf('subscription', 'audit'), /sent to failed can then no longer be redriven/);
  assert.equal(await notesOf('subscription', 'billing'), '');
  await tab.page.route('**/jobs:list', (route) => route.abort());
  assert.match(await notesOf('topic', 'orders'), /^Could not check whether jobs publish to it/);
});

test('a viewer who can do nothing with dead letters gets no checkboxes', async (t) => {
  const folder = fs.mkdtempSync(path.join(os.tmpdir(), 'sluice-pages-'));
  t.after(() => fs.rmSync(folder, {recursive: true}));
  const config = path.join(folder, 'config.json');
  fs.writeFileSync(config, '{}');
  const {tab, pages, data} = await startShop({}, '--config', config);
  tab.expectErrors(/ERR_CONNECTION|status of 403/);
  await data.server.stop();
  fs.writeFileSync(config, JSON.stringify({access: {bindings: [{role: 'reader', members: ['allUsers']}]}}));
  await data.server.start();
  await tab.page.reload();
  for (const hash of [pages.taskLetters, pages.messageLetters]) {
    await tab.go(hash);
    await tab.table('Dead letters').waitFor();
    assert.equal(await tab.page.getByRole('checkbox').count(), 0);
  }
});

test('a key shows the body of its last failure, and points to Retry after Resume', async () => {
  const {tab, pages, data, queue, key} = await startShop();
  await tab.go(pages.key);
  const panel = tab.page.getByRole('region', {name: 'Explanation'});
  assert.match(await panel.textContent(), /Last failure.*HTTP 404: no such hook/s);
  await data.call('PATCH', `/v2/${queue}?updateMask=retryConfig`, {retryConfig: {maxAttempts: 9, minBackoff: '3000s'}});
  responses.set('closed', ({headers}) => ({status: 500, body: `${headers['x-cloudtasks-taskname']} is closed`}));
  const send = async (id, itsKey, route) => {
    await data.addTasks(queue, 1, () => ({name: `${queue}/tasks/${id}`, httpRequest: {url: `${target.url}/${route}`, headers: {'Sluice-Key': itsKey}}}));
    await data.until(`${queue}/tasks/${id}`, ({state}) => ['RETRYING', 'COMPLETED'].includes(state));
  };
  await send('first', key, 'closed');
  await send('second', key, 'fine');
  await send('third', 'other', 'closed'); // the queue's last failure is now that of another key
  await tab.press('Pause');
  await tab.press('Resume');
  await panel.getByText('press Retry').waitFor();
  assert.match(await panel.textContent(), /Last failure.*HTTP 500: first is closed/s);
  await tab.checkAccessibility();
});
