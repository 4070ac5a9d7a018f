// SPDX-License-Identifier: Apache-2.0

// Rules that hold for every list and every role. The tests find the lists by following links and tabs, and the roles in the
// manual, so new ones are covered too. These walks are slow, so they run only in the soak.
import assert from 'node:assert/strict';
import {execFileSync} from 'node:child_process';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import {test} from 'node:test';

import {waitUntil} from '../conformance/node/server.mjs';
import {base64, Data} from './data.mjs';
import {look, open, options, overriding, pageOf, responses, startServer, target} from './fixture.mjs';

const BODY = '{"customer":"Zed Corp","items":[1,2]}';
const numbers = (count) => Array.from({length: count}, (_, i) => String(i).padStart(3, '0'));
const SLOW = {skip: !options.soak && 'it needs --soak'};

// Puts at least `count` rows into every list. Their names, keys and bodies all contain "zed" in some case.
async function fill(data, count) {
  const [queue, topic] = [data.queue('a-zed'), 'a-zed'];
  await data.addQueue('a-zed', {retryConfig: {maxAttempts: 1}, ...overriding({'Sluice-Queue': 'history=full'})});
  responses.set('rejected', () => ({status: 400, body: 'a private response'}));
  const task = (id, key, to, rest) => ({name: `${queue}/tasks/zed-${id}`, httpRequest: {url: `${target.url}/${to}`, headers: {'Sluice-Key': key}, body: base64(BODY)}, ...rest});
  const scheduleTime = new Date(Date.now() + 3_600_000).toISOString();
  await data.addTasks(queue, count, (i) => task(`failed-${i}`, 'A Zed Corp', 'rejected'));
  await data.addTasks(queue, 2 * count, (i) => task(`later-${i}`, i < count ? 'A Zed Corp' : `Zed Corp ${i}`, 'later', {scheduleTime}));
  await Promise.all([topic, 'a-zed-failed', ...numbers(count).map((n) => `zed-${n}`)].map((id) => data.addTopic(id)));
  await data.addSubscription('a-zed-letters', 'a-zed-failed');
  await data.addSubscription('a-zed', topic, {deadLetterPolicy: {deadLetterTopic: data.topic('a-zed-failed')}});
  const jobs = `${data.location}/jobs`;
  await Promise.all([
    ...numbers(count).flatMap((n) => [data.addQueue(`zed-${n}`), data.addSubscription(`zed-${n}`, topic)]),
    ...numbers(2 * count).map((n) => data.call('POST', `/v1/${jobs}`, {name: `${jobs}/zed-${n}`, schedule: '0 0 29 2 *', httpTarget: {uri: target.url}})),
  ]);
  const ids = await data.publish(topic, numbers(2 * count).map(() => ({data: base64(BODY)})));
  await data.call('POST', '/admin/v1/messages:set-aside', {subscription: data.subscription('a-zed'), ids: ids.slice(count)});
  await data.until(data.subscription('a-zed-letters'), ({backlog}) => backlog === count);
  await data.until(queue, ({dead_letters: letters}) => letters === count);
  return {queue, messageId: ids[0]};
}

const hashOf = (tab) => tab.page.evaluate(() => location.hash);

// Opens an address, clicks the tab with an index, or without either leaves the page and goes back. Then it waits for the new content.
// These tests take hundreds of such steps, so each is a single call to the browser.
const step = (tab, to) => tab.page.evaluate(async (where) => {
  const main = document.querySelector('main');
  const hashChange = () => new Promise((resolve) => addEventListener('hashchange', resolve, {once: true}));
  if (typeof where === 'number') {
    main.querySelectorAll('.tabs button')[where].click();
  } else {
    const previous = location.hash;
    location.hash = where ?? '#/jobs?find=elsewhere';
    if (location.hash !== previous) await hashChange();
    if (!where) await Promise.all([hashChange(), history.back()]);
  }
  while (!main.dataset.updates || main.querySelector('[aria-busy=true]')) {
    await new Promise((resolve) => new MutationObserver(resolve).observe(main, {attributes: true, subtree: true}));
  }
  const links = [...document.querySelectorAll('a[href^="#/"]')].map((each) => each.getAttribute('href'));
  const hasIdleBoxes = Boolean(main.querySelector('td input') && !main.querySelector('td button'));
  const hasControls = Boolean(main.querySelector('input[type=search], select, .foot button, .tab .segments'));
  const refusals = [...main.querySelectorAll('[role=alert], .tab .empty')].map((each) => each.textContent).join();
  return {hash: location.hash, tabs: main.querySelectorAll('.tabs button').length, links, text: main.textContent, hasIdleBoxes, hasControls, refusals};
}, to);

// What each tab of a page shows.
async function readTabs(tab, hash) {
  const views = [await step(tab, hash)];
  while (views.length < views[0].tabs) views.push(await step(tab, views.length));
  return views;
}

// The addresses of the tabs and pages that have a list with controls. It follows links from `hashes` to one page of each kind.
async function findViews(tab, hashes) {
  const kindOf = (hash) => `${hash.split('?')[0]} ${decodeURIComponent(hash).match(/\/(queues|topics|subscriptions)\//)?.[1]}`;
  const pages = new Map(hashes.map((hash) => [kindOf(hash), hash]));
  const views = [];
  for (const hash of pages.values()) {
    for (const view of await readTabs(tab, hash)) {
      if (view.hasControls) views.push(view.hash);
      for (const link of view.links) if (!pages.has(kindOf(link))) pages.set(kindOf(link), link);
    }
  }
  return views;
}

async function openFilled(count) {
  const server = await startServer('--dispatch-throttle=false');
  const data = new Data(server);
  const {queue, messageId} = await fill(data, count);
  const tab = await open('#/', server.address);
  const starts = [pageOf('queue', queue), pageOf('topic', data.topic('a-zed')), pageOf('message', data.topic('a-zed'), `&id=${messageId}`),
                  pageOf('subscription', data.subscription('a-zed')), pageOf('find-task', queue, '&find=zed')];
  return {tab, data, queue, views: await findViews(tab, starts)};
}

// The state of the controls, and the names in the lists.
const placeOf = (tab) => tab.page.locator('main').evaluate((main) => {
  const all = (selector, read) => [...main.querySelectorAll(selector)].map(read);
  return {
    controls: all('input[type=search], select', (each) => each.value),
    buttons: all('[aria-pressed=true], .foot button, .head button', (each) => each.textContent),
    rows: all('td.name a', (each) => each.textContent),
  };
});

test('the page, the filters and the order of every list survive Back and a reload', SLOW, async () => {
  const {tab, views} = await openFilled(55);
  const {page} = tab;
  const main = page.locator('main');
  const check = async (how, comeBack) => {
    await tab.refresh();
    const [hash, place] = [await hashOf(tab), await placeOf(tab)];
    await comeBack();
    await waitUntil(async () => !await main.locator('.pulse.info').count(), () => `${hash} keeps searching`);
    assert.deepEqual(await placeOf(tab), place, `${how} to ${hash}`);
  };
  const back = () => step(tab);
  const reload = () => page.reload().then(() => page.locator('main[data-updates]').waitFor());
  let [turned, filtered] = [0, 0];
  for (const view of views) {
    await step(tab, view);
    const next = main.getByRole('button', {name: /^(Next|Search further)$/});
    if (await next.count()) {
      const {rows} = await placeOf(tab);
      await next.first().dispatchEvent('click');
      await waitUntil(async () => String((await placeOf(tab)).rows) !== String(rows), () => `${view} has no second page`);
      await check('Back', back);
      turned += 1;
    }
    const before = await hashOf(tab);
    for (const list of await main.locator('select:not([aria-label=Queue])').all()) await list.selectOption({index: 1});
    for (const group of await main.locator('.segments').all()) await group.getByRole('button').nth(1).dispatchEvent('click');
    for (const box of await main.getByRole('searchbox').all()) {
      await box.fill('A Zed Corp');
      await page.waitForFunction((name) => location.hash.includes(`${name}=A+Zed`), await box.getAttribute('aria-label') === 'Key' ? 'key' : 'find');
    }
    const hasTimes = await tab.button('Any time').count();
    if (hasTimes) {
      await tab.press('Any time');
      await tab.submit('Apply', {'Ended from': '2h', 'Ended before': '1h'});
    }
    if (await hashOf(tab) === before) continue;
    await check('Back', back);
    filtered += 1;
  }
  assert.ok(turned >= 16 && filtered >= 16, `only ${turned} lists were turned, and ${filtered} filtered`);

  // Another tab starts at its own beginning.
  await tab.go(views.find((view) => view.startsWith('#/queue?')));
  await tab.press('Next');
  await tab.press('Keys');
  assert.doesNotMatch(await hashOf(tab), /page=/);
  await tab.press('Next');
  await tab.button('Previous').waitFor();
  // A reload reads the address as Back does, so one list stands for all.
  await check('A reload', reload);
});

test('an action on a search for pasted text affects what the list shows, while the filter of a script selects no more than it did', async () => {
  const server = await startServer();
  const data = new Data(server);
  const {queue} = await fill(data, 2);
  const subscription = data.subscription('a-zed-letters');
  await data.addTasks(queue, 1, () => ({httpRequest: {url: `${target.url}/rejected`, body: base64(BODY.replace('Zed Corp', 'ZedCorp'))}}));
  await data.until(queue, ({dead_letters: letters}) => letters === 3);
  const filter = '"customer": "Zed Corp",';
  assert.equal((await data.call('POST', '/admin/v1/dead-letters:delete', {queue, filter})).deleted, 0);
  assert.equal((await data.call('POST', '/admin/v1/messages:delete', {subscription, filter})).deleted, 0);
  assert.equal((await data.call('POST', '/admin/v1/dead-letters:groups', {queue, filter: 'a zed corp', loose: true})).count, 2);
  const tab = await open('#/', server.address);
  for (const [name, noun] of [[queue, 'tasks'], [subscription, 'messages']]) {
    await tab.go(pageOf('dead-letters', name, `&find=${encodeURIComponent(filter)}`));
    assert.equal((await placeOf(tab)).rows.length, 2, noun);
    await tab.press('Delete 2 with this cause');
    await tab.submit('Delete 2 dead letters');
  }
  assert.deepEqual([(await data.explain(queue)).dead_letters, (await data.explain(subscription)).backlog], [1, 0]);
});

test('every search box finds part of a name in any case, and one that searches content finds text copied from a page', SLOW, async () => {
  const {tab, queue, views} = await openFilled(2);
  const main = tab.page.locator('main');
  await tab.go(pageOf('task', `${queue}/tasks/zed-later-0`));
  // A field turns the line breaks of a pasted text into spaces.
  const pasted = (await main.locator('.payload pre').first().textContent()).replaceAll('\n', ' ').slice(3, -3);
  assert.match(pasted, /"customer": "Zed Corp", +"items": \[ +1/);
  let [boxes, contents] = [0, 0];
  for (const view of views) {
    await step(tab, view);
    for (const box of await main.getByRole('searchbox').all()) {
      const hint = await box.getAttribute('placeholder');
      const searchesContent = /body|data|text/.test(hint);
      for (const text of searchesContent ? [pasted, 'zED'] : ['zED']) {
        await box.fill(text);
        await tab.page.waitForFunction((value) => [...new URLSearchParams(location.hash.split('?')[1]).values()].includes(value), text.trim());
        await tab.refresh();
        // A field that needs an exact key offers the matching keys.
        if (/exact key|Only this key/.test(hint)) await tab.press('A Zed Corp').then(() => tab.refresh());
        await waitUntil(() => main.locator('tbody tr, .groups li').count(), () => `${view}: "${hint}" does not find ${text}`);
      }
      boxes += 1;
      contents += searchesContent;
    }
  }
  assert.ok(boxes >= 17 && contents >= 8, `only ${boxes} boxes, of which ${contents} search content`);

  // The sidebar searches all queues from here.
  await tab.go('#/topics');
  await tab.page.getByRole('textbox', {name: 'Find a task'}).fill('a zed c');
  await tab.page.keyboard.press('Enter');
  await tab.table('Matching keys').waitFor();
  await look(tab, 'search-keys');
  await tab.follow('A Zed Corp');
  await tab.heading('A Zed Corp');

  // The form of a bulk action gets a key only if the list shows no other.
  for (const [text, preset] of [['a zed', 'A Zed Corp'], ['zed', 'zed']]) {
    await tab.go(pageOf('queue', queue, `&tab=keys&find=${text}`));
    await tab.press('Delete by key or time');
    assert.equal(await tab.page.locator('dialog').getByLabel('Key', {exact: true}).inputValue(), preset);
    await tab.press('Cancel');
  }
});

test('a search among very many keys reads a bounded number of them once, and still finds an exact name', async () => {
  const server = await startServer();
  const data = new Data(server);
  const queue = await data.addQueue('many', {}, true);
  await data.addTasks(queue, 10_100, (i) => ({httpRequest: {url: target.url, headers: {'Sluice-Key': `Key-${String(i).padStart(5, '0')}`}}}));
  const tab = await open('#/', server.address);
  let scans = 0;
  tab.page.on('request', (request) => {
    scans += request.url().endsWith('keys:list') && !request.postDataJSON().key;
  });
  await tab.go(pageOf('queue', queue, '&tab=keys&find=y-10099'));
  await tab.says('Searched only 10,000 keys so far.');
  await look(tab, 'keys-so-far');
  const first = scans;
  await tab.find('Key-10099');
  await tab.link('Key-10099').waitFor();
  await tab.find('y-1009');
  await tab.page.waitForURL(/find=y-1009$/);
  await tab.refresh();
  assert.ok(first <= 11 && scans === first, `${first} calls, and then ${scans}`);
  await tab.press('Search more keys');
  await tab.link('Key-10090').waitFor();
});

test('every role sees what the APIs let it read, and is offered nothing that they refuse', SLOW, async (context) => {
  const manual = fs.readFileSync(new URL('../../docs/reference/permissions.md', import.meta.url), 'utf8');
  const roles = [...manual.split('| Role | Meaning |')[1].split('\n\n')[0].matchAll(/^\| `(\S+)` \|/gm)].map(([, role]) => role);
  assert.ok(roles.length >= 26);
  const folder = fs.mkdtempSync(path.join(os.tmpdir(), 'sluice-roles-'));
  context.after(() => fs.rmSync(folder, {recursive: true}));
  const [file, config] = ['tokens', 'config.json'].map((name) => path.join(folder, name));
  const tokens = roles.map((_, i) => execFileSync(options.server, ['token', 'create', `member-${i}`, '--file', file], {encoding: 'utf8', stdio: 'pipe'}).trim());
  fs.writeFileSync(config, JSON.stringify({access: {tokens: file, bindings: roles.map((role, i) => ({role, members: [`serviceAccount:member-${i}`]}))}}));
  const server = await startServer('--config', config);
  const data = new Data(server, 'shop', tokens[roles.indexOf('admin')]);
  const {queue} = await fill(data, 1);
  const [topic, subscription, task, job] = [data.topic('a-zed'), data.subscription('a-zed'), `${queue}/tasks/zed-later-0`, `${data.location}/jobs/zed-000`];
  // A page, a text on it, and the call that reads this text.
  const readings = [
    ['#/queues', 'zed-000', `/v2/${data.location}/queues`],
    [pageOf('queue', queue), 'As the API returns it', `/v2/${queue}`],
    [pageOf('queue', queue), 'zed-later-0', `/v2/${queue}/tasks`],
    [pageOf('queue', queue), 'Last success', '/admin/v1/keys:list', {queue}],
    [pageOf('key', queue, '&key=A+Zed+Corp'), 'Current rate limit', '/admin/v1/keys:list', {queue}],
    [pageOf('task', task), '"items"', `/v2/${task}?responseView=FULL`],
    [pageOf('find-task', queue, '&find=zed-later-0'), 'The task has this id', `/v2/${queue}/tasks`],
    [pageOf('dead-letters', queue), 'a private response', '/admin/v1/dead-letters:list', {queue}],
    ['#/topics', 'zed-000', `/v1/${data.project}/topics`],
    [pageOf('topic', topic), 'As the API returns it', `/v1/${topic}`],
    [pageOf('topic', topic), 'zed-000', `/v1/${topic}/subscriptions`],
    ['#/subscriptions', 'zed-000', `/v1/${data.project}/subscriptions`],
    [pageOf('subscription', subscription), 'As the API returns it', `/v1/${subscription}`],
    [pageOf('subscription', subscription), '"items"', '/admin/v1/messages:peek', {subscription}],
    ['#/jobs', 'zed-000', `/v1/${data.location}/jobs`],
    [pageOf('job', job), '0 0 29 2 *', `/v1/${job}`],
  ];
  const tab = await open('#/', server.address);
  tab.expectErrors(/status of 40[13]/);
  const faults = [];
  for (const [i, role] of roles.entries()) {
    const caller = new Data(server, 'shop', tokens[i]);
    const allowed = await Promise.all(readings.map(([, , call, body]) => caller.call(body ? 'POST' : 'GET', call, body).then(() => true, () => false)));
    const mine = readings.filter((_, n) => allowed[n]);
    if (!mine.length) continue;
    await tab.page.getByLabel('Token').fill(tokens[i]);
    await tab.page.keyboard.press('Enter');
    await tab.button('Log out').waitFor();
    const sections = await tab.page.getByRole('navigation', {name: 'Pages'}).getByRole('link').evaluateAll((all) => all.map((each) => each.getAttribute('href')));
    for (const [hash] of mine) if (!hash.includes('?') && !sections.includes(hash)) faults.push(`${role} has no link to ${hash}`);
    for (const hash of new Set([...mine.map(([each]) => each), ...sections, ...(sections.length ? ['#/?home'] : [])])) {
      const views = await readTabs(tab, hash);
      const text = views.map((view) => view.text).join();
      if (views.some((view) => view.hasIdleBoxes)) faults.push(`${role} has checkboxes without an action on ${hash}`);
      if (views.some((view) => /permission|cannot be shown|Internal error/.test(view.refusals))) faults.push(`${role} is refused on ${hash}`);
      for (const [n, [page, wanted]] of readings.entries()) {
        // The overview call gives support the names of subscriptions.
        if (page === hash && text.includes(wanted) !== (allowed[n] || (role === 'support' && hash === '#/subscriptions'))) faults.push(`${role} ${allowed[n] ? 'lacks' : 'sees'} ${wanted} on ${hash}`);
      }
      if (role.startsWith('roles/') && text.includes('a private response')) faults.push(`${role} sees a response on ${hash}`);
    }
    if (role === 'roles/cloudtasks.viewer' && !faults.length) {
      await tab.go(pageOf('queue', queue, '&tab=history'));
      await tab.press('Any time');
      await tab.submit('Apply', {'Ended from': '1h'});
      await look(tab, 'viewer-queue');
    }
    if (role === 'roles/cloudscheduler.admin' && !faults.length) {
      await step(tab, pageOf('job', job));
      await tab.press('Run now');
      await tab.says('Started a run');
    }
    await tab.button('Log out').dispatchEvent('click');
  }
  assert.deepEqual(faults, []);
});
