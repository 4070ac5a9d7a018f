// SPDX-License-Identifier: Apache-2.0

// The pages of one node show all shards, and never look complete without one.
import assert from 'node:assert/strict';
import {test} from 'node:test';

import {Data} from './data.mjs';
import {open, startShards} from './fixture.mjs';

const BANNER = 'Lists and totals are incomplete: shard';
const HEALTHY = 'Nothing needs attention';
const KINDS_BY_PAGE = {'#/': ['queue', 'subscription'], '#/queues': ['queue'], '#/subscriptions': ['subscription']};

// Opens each page, whose rows must be those of exactly these shards.
async function checkPages(tab, shards, checkMore) {
  for (const [hash, kinds] of Object.entries(KINDS_BY_PAGE)) {
    await tab.go(hash);
    const rows = await tab.page.locator('main tbody tr').allInnerTexts();
    assert.deepEqual(rows.map((row) => row.match(/^\s*(\S+)[^]* · shard (\S+)/)?.slice(1)),
                     kinds.flatMap((kind) => shards.map((shard) => [`${kind}-of-${shard}`, shard])), hash);
    await checkMore(hash, await tab.text());
  }
}

test('queues and subscriptions are listed with their shard, and a banner names a shard that is down', async () => {
  const shards = await startShards({billing: ['projects/billing'], mail: ['projects/mail'], main: undefined});
  for (const shard of Object.keys(shards)) {
    const data = new Data(shards.main, shard);
    await data.addQueue(`queue-of-${shard}`);
    await data.addTopic('events');
    await data.addSubscription(`subscription-of-${shard}`, 'events');
  }
  const tab = await open('#/', shards.main.address);
  await tab.says(HEALTHY);
  await checkPages(tab, ['billing', 'mail', 'main'], (hash, text) => assert.ok(!text.includes(BANNER), hash));

  tab.expectErrors(/status of 503/);  // for the topics of its project
  await shards.mail.kill();
  await checkPages(tab, ['billing', 'main'], async (hash, text) => {
    assert.deepEqual(text.match(new RegExp(`${BANNER} \\w+`, 'g')), [`${BANNER} mail`], hash);
    assert.ok(!text.includes(HEALTHY), hash);
  });
  for (const [hash, text] of [['#/topics', '2 topics'], ['#/dead-letters', 'No dead letters']]) {
    await tab.go(hash);
    await tab.says(`${BANNER} mail`);
    await tab.says(text);
  }
  await tab.checkAccessibility();
  await tab.go('#/nodes');
  for (const text of ['Shard billing', shards.billing.address, 'No backup', 'Shard mail is unreachable']) await tab.says(text);
  await tab.checkAccessibility();
});

test('the page of the nodes shows roles, lag and the age of the backup', async () => {
  const tab = await open('#/');
  const nodes = [{address: 'node1:8085', state: 'OWNER', version: '1.0'}, {address: 'node2:8085', state: 'CATCHING_UP', version: '1.0', behind: 1234},
                 {address: 'node3:8085', state: 'NEEDS_COPY', version: '', activity: 'copying from node1:8085: 5 of 900 MiB'}];
  const cluster = {name: 'shop', nodes, backups: {newest_age_seconds: 7 * 3600, restorable: false}};
  await tab.page.route('**/admin/v1/nodes', (route) => route.fulfill({json: {groups: [{cluster, version: '1.0'}]}}));
  await tab.go('#/nodes');
  for (const text of ['Cluster shop', 'Catching up', '1,234 records', '5 of 900 MiB', 'Newest backup: 7 h', 'Not enough to recover']) await tab.says(text);
  await tab.checkAccessibility();
});

test('banners name a shard that started empty, or may be missing work', async () => {
  const tab = await open('#/queues');
  await tab.page.route('**/admin/v1/nodes', (route) => route.fulfill({json: {groups: [{shard: 'shop', version: '1.0', started_empty: true, work_missing_since: '2027-01-04T02:00:00Z'}]}}));
  await tab.page.route('**/admin/v1/shards', (route) => route.fulfill({json: {shards: []}}));
  for (const hash of ['#/', '#/nodes']) {
    await tab.go(hash);
    await tab.says('The shard shop started without any data');
    await tab.says('The shard shop may be missing work');
    assert.ok(!(await tab.text()).includes(HEALTHY), hash);
  }
  await tab.checkAccessibility();
});
