// SPDX-License-Identifier: Apache-2.0

// A form that changes more than its fields names what was lost, with the old value.
import assert from 'node:assert/strict';
import {test} from 'node:test';

import {Data} from './data.mjs';
import {look, open, pageOf, startServer, target} from './fixture.mjs';

const TOKEN = {serviceAccountEmail: 'push@example.com', audience: 'https://billing.example.com'};

// Submits the form, and returns the warnings that it left. `meanwhile` runs while the form is open.
async function save(tab, fields, meanwhile) {
  await tab.page.evaluate(async () => (await import('./live.js')).clearNotices());
  await tab.press('Edit');
  await tab.page.getByRole('dialog').waitFor();
  await meanwhile?.();
  await tab.submit('Save', fields);
  await tab.says('Saved the settings');
  return tab.page.locator('#notices .warn').allInnerTexts();
}

// The next read of the resource gets the answer for a viewer without that permission.
function denyReading(tab, path) {
  tab.expectErrors(/status of 403/);
  return tab.page.route(`**${path}`, (route) => route.fulfill({status: 403, json: {error: {message: 'denied'}}}), {times: 1});
}

test('a new rate keeps the burst size, unless that was derived', async () => {
  const server = await startServer();
  const data = new Data(server);
  const queue = await data.addQueue('hooks');
  const setBurst = (maxBurstSize) => data.call('PATCH', `/v2beta3/${queue}?updateMask=rateLimits.maxBurstSize`, {rateLimits: {maxBurstSize}});
  const tab = await open(pageOf('queue', queue), server.address);
  const burstAt = async (rate, meanwhile) => {
    assert.deepEqual(await save(tab, {'Attempts per second': rate}, meanwhile), []);
    return (await data.call('GET', `/v2/${queue}`)).rateLimits.maxBurstSize;
  };
  assert.deepEqual([await burstAt('77'), await burstAt('2')], [15, 10]);
  await setBurst(33);
  assert.equal(await burstAt('1'), 33);
  assert.equal(await burstAt('3', () => setBurst(2)), 2);
  assert.equal(await burstAt('4', () => denyReading(tab, `/v2/${queue}`)), 2);
  assert.equal((await data.call('GET', `/v2/${queue}`)).rateLimits.maxDispatchesPerSecond, 4);
});

test('emptying a push endpoint or a dead letter topic names the settings that go with it', async () => {
  const server = await startServer();
  const data = new Data(server);
  const path = `/v1/${data.subscription('billing')}`;
  const setPush = (extras) => data.call('POST', `${path}:modifyPushConfig`, {pushConfig: {pushEndpoint: target.url, ...extras}});
  const stop = {'Push endpoint': ''};
  for (const id of ['orders', 'failed']) await data.addTopic(id);
  await data.addSubscription('billing', 'orders', {deadLetterPolicy: {deadLetterTopic: data.topic('failed'), maxDeliveryAttempts: 20}});
  await setPush({});
  const tab = await open(pageOf('subscription', data.subscription('billing')), server.address);
  assert.deepEqual(await save(tab, stop), []);

  // Another endpoint keeps the settings, even those that were added after the form had opened.
  await setPush({});
  const extras = {oidcToken: TOKEN, noWrapper: {writeMetadata: true}};
  assert.deepEqual(await save(tab, {'Push endpoint': `${target.url}/other`}, () => setPush(extras)), []);
  assert.deepEqual(await save(tab, stop), [
    'Removing the push endpoint of billing also removed the token for push@example.com with the audience https://billing.example.com ' +
      'and noWrapper with writeMetadata. A new endpoint does not restore them.',
  ]);
  await look(tab, 'lost-push-settings');

  await setPush({attributes: {'x-goog-version': 'v1beta2'}});
  assert.match((await save(tab, stop)).join(), /also removed the attribute x-goog-version=v1beta2\./);
  await setPush({noWrapper: {}});
  assert.match((await save(tab, stop, () => denyReading(tab, path))).join(), /also removed noWrapper\. A new endpoint does not restore it\.$/);
  assert.equal((await data.call('GET', path)).pushConfig?.pushEndpoint, undefined);
  assert.deepEqual(await save(tab, {'Dead letter topic': ''}), ['Removing the dead letter topic of billing also removed its maximum of 20 attempts.']);
});
