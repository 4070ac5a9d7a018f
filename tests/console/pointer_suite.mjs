// SPDX-License-Identifier: Apache-2.0

// One gesture is one action: double clicks, double taps, and rows that would move under the pointer.
import assert from 'node:assert/strict';
import {test} from 'node:test';

import {pause, waitUntil} from '../conformance/node/server.mjs';
import {Data} from './data.mjs';
import {newTab, open, pageOf, responses, startServer, target} from './fixture.mjs';
import {tapAt} from './walk.mjs';

const REFRESH_MS = 2000;
const PHONE = {viewport: {width: 360, height: 640}, hasTouch: true};

async function middleOf(element) {
  await element.scrollIntoViewIfNeeded();
  const {x, y, width, height} = await element.boundingBox();
  return {x: x + width / 2, y: y + height / 2};
}

// The browser takes the count from the system, so a test can look at the page between the clicks of one gesture.
async function clickAs(clickCount, {page}, element) {
  const {x, y} = await middleOf(element);
  await page.mouse.move(x, y);
  await page.mouse.down({clickCount});
  await page.mouse.up({clickCount});
}

// Returns the function that counts the requests with this text in their method and path, from the moment that the page makes them.
async function watchRequests({page}) {
  await page.evaluate(() => {
    const send = window.fetch;
    window.requests = [];
    window.fetch = (path, options) => {
      window.requests.push(`${options.method} ${path}`);
      return send(path, options);
    };
  });
  return (text) => page.evaluate((part) => window.requests.filter((each) => each.includes(part)).length, text);
}

// A server with a paused queue, whose tasks are t0, t1 and so on.
async function startQueue(count) {
  const server = await startServer();
  const data = new Data(server);
  const queue = await data.addQueue('refunds', {}, true);
  for (let i = 0; i < count; i++) await data.addTasks(queue, 1, () => ({name: `${queue}/tasks/t${i}`, httpRequest: {url: target.url}}));
  return {server, data, queue};
}

// A page whose timers run only when the test says so.
async function openWithClock(hash, server) {
  const tab = await newTab(server.address);
  await tab.page.clock.install({time: 0});
  await tab.page.clock.pauseAt(Date.now());
  return tab.go(hash);
}

test('a double click runs a job once, and a later click or press of Enter runs it again', async () => {
  const server = await startServer();
  const data = new Data(server);
  const name = `${data.location}/jobs/invoices`;
  await data.call('POST', `/v1/${data.location}/jobs`, {name, schedule: '0 6 29 2 *', httpTarget: {uri: `${target.url}/invoices`}});
  const tab = await open(pageOf('job', name), server.address);
  const requests = await watchRequests(tab);
  const ran = async (count) => {
    await tab.says('Started a run of invoices.');
    await tab.page.evaluate(async () => (await import('./live.js')).clearNotices());
    await data.until(name, ({runs_succeeded: runs}) => runs >= count);
    assert.equal(await requests('jobs:run'), count);
  };
  await tab.button('Run now').dblclick();
  await ran(1);
  await clickAs(3, tab, tab.button('Run now'));
  await tab.refresh();
  assert.equal(await requests('jobs:run'), 1);

  await tab.press('Run now');
  await ran(2);
  await tab.page.keyboard.press('Enter');
  await ran(3);
});

test('the second click neither answers the dialog that the first has opened, nor reaches what a closed dialog has covered', async () => {
  const {server, queue} = await startQueue(2);
  const tab = await open(pageOf('queue', queue), server.address);
  const requests = await watchRequests(tab);
  await tab.press('Delete t0');
  for (const name of ['Delete task', 'Cancel']) await clickAs(2, tab, tab.button(name));
  assert.equal(await requests('DELETE'), 0);
  await tab.submit('Delete task');
  await tab.link('t0').waitFor({state: 'detached'});
  for (const element of [tab.button('Run t1'), tab.link('t1')]) await clickAs(2, tab, element);
  assert.deepEqual([await requests('DELETE'), await requests(':run')], [1, 0]);
  assert.match(await tab.page.evaluate(() => location.hash), /^#\/queue\?/);

  await tab.press('Edit');
  await clickAs(2, tab, tab.page.getByLabel('Jitter'));
  assert.equal(await tab.page.getByLabel('Jitter').isChecked(), false);
  await tab.page.getByLabel('Concurrent attempts').dblclick({position: {x: 20, y: 15}});
  await tab.page.keyboard.type('7');
  assert.equal(await tab.page.getByLabel('Concurrent attempts').inputValue(), '7');
});

test('on a phone, a double tap does not press the red button that opens under the finger', async () => {
  const {server, data, queue} = await startQueue(9);
  const tab = await open(pageOf('queue', queue), server.address, {viewport: {width: 390, height: 844}, hasTouch: true, isMobile: true});
  const requests = await watchRequests(tab);
  await tab.press('Delete t0');
  const red = await middleOf(tab.button('Delete task'));
  await tab.press('Cancel');
  const bin = await middleOf(tab.button('Delete t0'));
  await tab.page.evaluate((distance) => scrollBy(0, distance), bin.y - red.y);
  await tab.page.evaluate(() => {
    window.taps = [];
    addEventListener('click', (event) => window.taps.push([event.detail, event.target.closest('button')?.className]), {capture: true});
  });
  // With their own times, the taps are a double tap however slow the machine is.
  const browser = await tab.page.context().newCDPSession(tab.page);
  const began = Date.now() / 1000;
  for (const [i, type] of ['touchStart', 'touchEnd', 'touchStart', 'touchEnd'].entries()) {
    await browser.send('Input.dispatchTouchEvent', {type, timestamp: began + i * 0.06, touchPoints: i % 2 ? [] : [{x: bin.x, y: red.y}]});
  }
  await tab.page.waitForFunction('taps.length === 2');
  assert.deepEqual(await tab.page.evaluate('taps'), [[1, 'quiet'], [2, 'destroy']]);
  assert.equal(await requests('DELETE'), 0);
  await tab.submit('Delete task');
  assert.equal((await data.explain(queue)).tasks, 8);
});

// Opens the question whether to delete a task, and waits until it can be answered. `readAt` is the time from which that was so.
async function startQuestion() {
  const {server, queue} = await startQueue(1);
  const tab = await open(pageOf('queue', queue), server.address, PHONE);
  const requests = await watchRequests(tab);
  await tab.page.evaluate(() => {
    const {animate} = Element.prototype;
    Element.prototype.animate = function (...how) {
      window.reading = animate.apply(this, how);
      return window.reading;
    };
  });
  await tab.press('Delete t0');
  await tab.read();
  const readAt = await tab.page.evaluate('performance.timeOrigin + reading.startTime + reading.effect.getTiming().duration');
  return {tab, requests, readAt, red: tab.button('Delete task')};
}

test('a tap that came too early does not cost the next one', async () => {
  const {requests, readAt, red} = await startQuestion();
  await pause(300);
  await tapAt(readAt - 300, red);
  assert.equal(await requests('DELETE'), 0);
  await tapAt(readAt + 300, red);
  assert.equal(await requests('DELETE'), 1);
});

test('a button that ignores a repeated tap turns pale again', async () => {
  const {tab, requests, red} = await startQuestion();
  const {x, y} = await middleOf(red);
  const began = await tab.page.evaluate(([clientX, clientY]) => {
    addEventListener('click', () => (window.state = window.reading.playState), {capture: true});
    const down = new PointerEvent('pointerdown', {pointerType: 'touch', clientX, clientY}); // as on the button that opened the question
    dispatchEvent(down);
    return performance.timeOrigin + down.timeStamp;
  }, [x, y]);
  await pause(600);
  await tapAt(began + 600, red);
  assert.deepEqual([await requests('DELETE'), await tab.page.evaluate('state')], [0, 'running']);
});

test('a tap counts where a swipe has just begun', async () => {
  const {server, queue} = await startQueue(1);
  const tab = await open(pageOf('queue', queue), server.address, PHONE);
  const requests = await watchRequests(tab);
  const browser = await tab.page.context().newCDPSession(tab.page);
  const point = await middleOf(tab.button('Resume'));
  const began = Date.now() - 600;
  // The browser cancels a pointer when it starts to scroll.
  await browser.send('Input.dispatchTouchEvent', {type: 'touchStart', timestamp: began / 1000, touchPoints: [point]});
  await browser.send('Input.dispatchTouchEvent', {type: 'touchCancel', timestamp: (began + 50) / 1000, touchPoints: []});
  await tapAt(began + 600, tab.button('Resume'));
  assert.equal(await requests(':resume'), 1);
});

test('each of several quick clicks turns a page', async () => {
  const {server, data, queue} = await startQueue(0);
  await data.addTasks(queue, 120, () => ({httpRequest: {url: target.url}}));
  const tab = await open(pageOf('queue', queue), server.address);
  const first = () => tab.table('Tasks').getByRole('link').first().textContent();
  const seen = [await first()];
  for (const count of [1, 2]) {
    await clickAs(count, tab, tab.button('Next'));
    await waitUntil(async () => !seen.includes(await first()), () => `click ${count} does not turn the page`);
    seen.push(await first());
  }
});

test("timed refreshes wait for a pointer on a row's buttons, but not for ever, and an action's result does not wait", async () => {
  const {server, data, queue} = await startQueue(3);
  const tab = await openWithClock(pageOf('queue', queue), server);
  const requests = await watchRequests(tab);
  await tab.button('Run t0').hover();
  await data.call('DELETE', `/v2/${queue}/tasks/t0`);
  await tab.page.clock.runFor(1.5 * REFRESH_MS);
  assert.equal(await requests(''), 0);
  await tab.page.clock.runFor(1.5 * REFRESH_MS);
  await tab.link('t0').waitFor({state: 'detached'});

  const due = tab.row('t1').getByText('Due', {exact: true});
  await due.waitFor();
  await tab.press('Run t1');
  await due.waitFor({state: 'detached'});

  await tab.button('Run t2').hover();
  await data.call('DELETE', `/v2/${queue}/tasks/t2`);
  await tab.page.getByRole('heading', {name: 'refunds'}).hover();
  await tab.page.clock.runFor(REFRESH_MS);
  await tab.link('t2').waitFor({state: 'detached'});
});

test('a timed refresh that is in progress when the pointer reaches a group of dead letters does not move the group', async () => {
  const server = await startServer();
  const data = new Data(server);
  const queue = await data.addQueue('hooks', {retryConfig: {maxAttempts: 1}});
  responses.set('aimed', () => ({status: 404}));
  await data.addTasks(queue, 2, () => ({httpRequest: {url: `${target.url}/aimed`}}));
  await data.until(queue, ({dead_letters: letters}) => letters === 2);
  const tab = await openWithClock(pageOf('queue', queue, '&tab=dead-letters'), server);
  await data.call('POST', `/v2/${queue}:pause`, {});
  const held = [];
  await tab.page.route('**/explain/**', (route) => held.push(route), {times: 1});
  await tab.page.clock.runFor(REFRESH_MS);
  await waitUntil(() => held.length, () => 'there is no refresh');
  await tab.button('Redrive 2').hover();
  // A refresh has ended when it sets the timer of the next one.
  await tab.page.evaluate((delay) => {
    const start = window.setTimeout;
    window.setTimeout = (run, ms) => {
      window.hasEnded ||= ms === delay;
      return start(run, ms);
    };
  }, REFRESH_MS);
  await held[0].continue();
  await waitUntil(() => tab.page.evaluate('window.hasEnded'), () => 'the refresh does not end');
  assert.doesNotMatch(await tab.text(), /The queue is paused/);
  await tab.page.clock.runFor(3 * REFRESH_MS);
  await tab.heading('The queue is paused');
});
