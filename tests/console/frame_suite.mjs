// SPDX-License-Identifier: Apache-2.0

// What all pages share: refreshing, the keyboard, narrow windows, hostile addresses, and who may use them.
import assert from 'node:assert/strict';
import {execFileSync} from 'node:child_process';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import {test} from 'node:test';

import {waitUntil} from '../conformance/node/server.mjs';
import {HOSTILE} from './data.mjs';
import {data, HOSTILE_SHOWN, newTab, open, options, pageOf, server, shell, startServer, target} from './fixture.mjs';

test('a browser that opens the address gets the pages, a program the liveness check', async () => {
  const response = await fetch(`http://${server.address}/`, {headers: {Accept: 'text/html'}});
  assert.equal(new URL(response.url).pathname, '/ui/');
  assert.equal(await (await fetch(`http://${server.address}/`)).text(), 'Ok');
});

test('a refresh keeps typed text, focus and selection, also in a row that moves', async () => {
  const [first, second] = [await data.addQueue('moving-1', {}, true), await data.addQueue('moving-2', {}, true)];
  const fill = (queue, count) => data.addTasks(queue, count, () => ({httpRequest: {url: target.url}}));
  const tab = await open('#/queues?order=backlog');
  const state = () => tab.page.evaluate(() => [document.activeElement.ariaLabel, String(getSelection())]);
  await tab.page.getByRole('searchbox').pressSequentially('movin');
  await tab.says('2 queues with');
  await tab.page.keyboard.type('g ');
  await tab.refresh();
  assert.equal(await tab.page.getByRole('searchbox').inputValue(), 'moving ');
  await tab.button('Resume moving-2').focus();
  await tab.link('moving-2').evaluate((link) => getSelection().selectAllChildren(link));
  for (const [queue, count] of [[second, 1], [first, 2]]) {
    await fill(queue, count);
    await tab.refresh();
    assert.match(await tab.page.locator('tbody tr').first().innerText(), new RegExp(`^${queue.slice(-8)}`));
    assert.deepEqual(await state(), ['Resume moving-2', 'moving-2']);
  }
});

test('a hostile name in the address is text on each page, and any text is one word of a shell', async () => {
  const tab = await open(`#/?project=${encodeURIComponent(HOSTILE)}`);
  tab.expectErrors(/status of 40[04]/);
  assert.ok((await tab.choice('Project').textContent()).includes(HOSTILE_SHOWN));
  for (const page of ['queue', 'key', 'task', 'dead-letters', 'subscription', 'topic', 'message']) {
    await tab.go(pageOf(page, data.queue(HOSTILE), `&id=${encodeURIComponent(HOSTILE)}&key=${encodeURIComponent(HOSTILE)}`));
    await tab.page.getByRole('alert').waitFor();
    assert.doesNotMatch(await tab.text(), /[\u202e\u0007]|Internal error/);
    assert.equal(await tab.page.locator('main img, main script').count(), 0);
  }
  await tab.checkAccessibility();
  const words = [HOSTILE, '', "''", 'a\n\n', '\t\r\x1b[201~', '$HOME `id` \\ "', '~', '*'];
  const quoted = await tab.page.evaluate(async (texts) => texts.map((await import('./curl.js')).quote), words);
  assert.doesNotMatch(quoted.join(), /[\t\r\x1b\u202e]/);
  assert.equal((await shell(`printf '%s|' ${quoted.join(' ')}`)).stdout, `${words.join('|')}|`);
});

test('a hidden tab asks for nothing, and a page outlasts a restart of the server', async () => {
  const own = await startServer('--queues', 'mail');
  const tab = await newTab(own.address);
  tab.expectErrors(/ERR_CONNECTION|ERR_EMPTY|status of 503/);
  await tab.page.clock.install();
  await tab.go('#/queues');
  await own.stop();
  await tab.refresh();
  await tab.says('The server cannot be reached. Check that it is running. This page shows older data');
  await tab.link('mail').waitFor();
  await own.start();
  await tab.refresh();
  assert.equal(await tab.page.getByRole('alert').count(), 0);
  await tab.page.evaluate(() => {
    Object.defineProperty(document, 'hidden', {value: true, configurable: true});
    window.calls = 0;
    window.fetch = () => new Promise(() => { window.calls += 1; });
  });
  await tab.page.clock.runFor(60_000);
  assert.equal(await tab.page.evaluate(() => window.calls), 0);
  await tab.page.evaluate(() => delete document.hidden);
  await waitUntil(async () => {
    await tab.page.clock.runFor(2000);
    return tab.page.evaluate(() => window.calls > 0);
  }, () => 'a visible tab does not ask');
});

test('the pages are used by keyboard, on a phone, in the dark', async () => {
  const tab = await open(pageOf('queue', data.queue('retried')), server.address, {colorScheme: 'dark', viewport: {width: 360, height: 700}});
  await tab.button('Edit').focus();
  await tab.page.keyboard.press('Enter');
  await tab.read();
  await tab.checkAccessibility('dialog');
  await tab.page.keyboard.press('Escape');
  await tab.page.getByRole('dialog').waitFor({state: 'detached'});
  assert.equal(await tab.page.evaluate(() => document.activeElement.textContent), 'Edit');
  const background = () => tab.page.evaluate(() => getComputedStyle(document.body).backgroundColor);
  const dark = await background();
  await tab.button('Switch between light and dark').press('Space');
  assert.notEqual(await background(), dark);
  await tab.page.keyboard.press('Space');
  await tab.page.getByRole('img', {name: /^Backlog: at most 2 /}).press('ArrowLeft');
  await tab.says(/^at \d\d:\d\d:\d\d \S+$/);
  await tab.checkAccessibility();
  for (const hash of [pageOf('task', `${data.queue('retried')}/tasks/json`), '#/dead-letters', pageOf('subscription', data.subscription('billing')),
    pageOf('dead-letters', data.queue('failed')), pageOf('queue', data.queue('retried')), '#/']) {
    await tab.go(hash);
    assert.ok(await tab.page.evaluate(() => document.documentElement.scrollWidth <= innerWidth), `${hash} is wider than the phone`);
  }
  await tab.checkAccessibility();
});

test('read-only pages have no actions, and there can be none at all', async () => {
  const readOnly = await startServer('--ui', 'read-only', '--queues', 'mail');
  const tab = await open('', readOnly.address);
  const actions = tab.page.getByRole('button', {name: /Pause|Purge|Create|Edit|Delete/});
  await tab.says('read-only');
  assert.equal(await actions.count(), 0);
  await tab.follow('mail');
  await tab.heading('Nothing to send');
  assert.equal(await actions.count(), 0);
  const none = await startServer('--ui', 'off');
  assert.equal((await fetch(`http://${none.address}/ui/`)).status, 404);
  assert.equal(await (await fetch(`http://${none.address}/`, {headers: {Accept: 'text/html'}})).text(), 'Ok');
});

test('opening the log-in is not a refused access, but a wrong token is', async (t) => {
  const folder = fs.mkdtempSync(path.join(os.tmpdir(), 'sluice-pages-'));
  t.after(() => fs.rmSync(folder, {recursive: true}));
  const [tokens, config] = ['tokens', 'config.json'].map((name) => path.join(folder, name));
  execFileSync(options.server, ['token', 'create', 'guest', '--file', tokens], {stdio: 'pipe'});
  fs.writeFileSync(config, JSON.stringify({access: {tokens, bindings: [{role: 'reader', members: ['serviceAccount:guest']}]}}));
  const guarded = await startServer('--config', config);
  const tab = await open('', guarded.address);
  tab.expectErrors(/status of 401/);
  await tab.page.getByLabel('Token').fill('wrong');
  await tab.page.keyboard.press('Enter');
  await waitUntil(() => guarded.log.includes('access_refused'), () => guarded.log);
  assert.doesNotMatch(guarded.log, /there are no credentials/);
});

test('the log-in reports a wrong token, opens the project of a reader, and logs out', async (t) => {
  const folder = fs.mkdtempSync(path.join(os.tmpdir(), 'sluice-pages-'));
  const [tokens, config] = ['tokens', 'config.yaml'].map((name) => path.join(folder, name));
  const [guest, app] = ['guest', 'app'].map((name) =>
    execFileSync(options.server, ['token', 'create', name, '--file', tokens], {encoding: 'utf8', stdio: 'pipe'}).trim());
  fs.writeFileSync(config, JSON.stringify({queues: [{name: data.queue('mail')}, {name: 'projects/other/locations/local/queues/secret'}],
    access: {tokens, bindings: [{role: 'reader', members: ['serviceAccount:guest'], resources: [data.project, 'projects/vacant']},
      {role: 'sender', members: ['serviceAccount:app'], resources: [data.project]}]}}));
  const guarded = await startServer('--config', config);
  const tab = await open('', guarded.address);
  t.after(() => fs.rmSync(folder, {recursive: true}));
  tab.expectErrors(/status of 40[13]/);  // the browser itself reports these
  const logIn = async (token) => {
    await tab.page.getByLabel('Token').fill(token);
    await tab.page.keyboard.press('Enter');
  };
  await logIn('wrong');
  await tab.says('The server did not accept this token. Check that you copied all of it.');
  await tab.checkAccessibility();
  await logIn(` Bearer ${guest} `);
  await tab.follow('mail');
  assert.equal(await tab.choice('Project').inputValue(), 'shop');
  await tab.says(/^guest$/);
  await tab.page.getByRole('heading', {name: 'mail'}).waitFor();
  assert.equal(await tab.page.getByRole('button', {name: 'Pause', exact: true}).count(), 0);
  await tab.follow('Dead letters');
  await tab.says('No dead letters');
  await tab.go('#/?project=vacant');
  await tab.says('export SLUICE_TOKEN_FILE=');
  await tab.choice('Project').selectOption('Other…');
  await tab.submit('Open', {Project: 'other'});
  await tab.says('You do not have permission to see this');
  await tab.press('Log out');
  assert.equal(await tab.page.evaluate((token) => JSON.stringify([sessionStorage, localStorage]).includes(token), guest), false);

  await logIn(app);
  await tab.says('sluice.resources.overview');
  fs.writeFileSync(tokens, '');
  await waitUntil(async () => (await fetch(`http://${guarded.address}/admin/v1/whoami`, {headers: {Authorization: `Bearer ${app}`}})).status === 401,
                  () => 'the token is still valid');
  await tab.refresh();
  await tab.says('The server did not accept this token. It may have expired or been revoked.');
});
