// SPDX-License-Identifier: Apache-2.0

// A new user's first hour: from an empty server to the cause of failed webhooks, and their redrive.
import assert from 'node:assert/strict';
import {test} from 'node:test';

import {base64, Data} from './data.mjs';
import {open, responses, startServer, target} from './fixture.mjs';

const WORDS = '{"error":"unsupported currency CHF"}';

test('38 of 1,000 webhooks fail: their cause is found within three clicks, and they are redriven', async () => {
  const server = await startServer();
  const data = new Data(server, 'local');
  const queue = data.queue('webhooks');
  const tab = await open('', server.address);
  await tab.heading('Welcome to Sluice');
  await tab.says(`sluice queues create webhooks --server ${server.address}`);
  for (const name of ['Create topic', 'Create subscription']) await tab.button(name).waitFor();
  await tab.checkAccessibility();
  await tab.press('Create queue');
  await tab.submit('Create queue', {'Name': 'webhooks', 'Maximum attempts': '1'});
  await tab.says('sluice tasks create webhooks');

  responses.set('hooks', ({body}) => (body.includes('CHF') ? {status: 422, body: WORDS} : {status: 200}));
  await data.addTasks(queue, 1000, (i) => ({httpRequest: {url: `${target.url}/hooks`, headers: {'Content-Type': 'application/json'},
    body: base64(JSON.stringify({order: i, currency: i % 26 === 25 ? 'CHF' : 'EUR'}))}}));
  await data.until(queue, ({tasks, dead_letters: letters}) => tasks === 0 && letters === 38);

  await tab.go('#/');
  tab.clicks = 0;
  await tab.says(WORDS);
  await tab.checkAccessibility();
  await tab.follow('38 dead letters');
  const group = tab.page.getByRole('listitem').filter({hasText: WORDS});
  await group.getByText('38', {exact: true}).waitFor();
  responses.delete('hooks');
  await tab.click(tab.button('Redrive 38', group));
  await tab.page.getByRole('dialog').getByText(WORDS).waitFor();
  await tab.submit('Redrive 38 tasks');
  assert.equal(tab.clicks, 3);
  await tab.says('Redrove 38 tasks.');
  await tab.says('No dead letters');
  await data.until(queue, ({tasks}) => tasks === 0);
  const resent = target.to('/hooks').slice(1000).map((each) => JSON.parse(each.body));
  assert.deepEqual(resent.map((each) => each.currency), Array(38).fill('CHF'));
  assert.equal(new Set(resent.map((each) => each.order)).size, 38);
});
