// SPDX-License-Identifier: Apache-2.0

// The form that edits the dead letter of a task changes only what was edited, with one call.
import assert from 'node:assert/strict';
import {test} from 'node:test';

import {Data} from './data.mjs';
import {look, open, pageOf, responses, startServer, target} from './fixture.mjs';

responses.set('unreadable', () => ({status: 400}));

const HEADERS = {'X-Colon': 'a: b', 'X-Empty': '', 'X-Spaces': '  two  ', 'X-Name': 'Müller', 'X-Order': '1'};

// Makes a dead letter of each body, with the ids t0, t1 and so on. The queue is then paused.
async function startWithBodies(bodies) {
  const data = new Data(await startServer('--dispatch-throttle=false'));
  const queue = await data.addQueue('hooks');
  for (const [i, body] of bodies.entries()) {
    const httpRequest = {url: `${target.url}/unreadable/ä`, headers: HEADERS, body: Buffer.from(body).toString('base64')};
    await data.call('POST', `/v2beta3/${queue}/tasks`, {task: {name: `${queue}/tasks/t${i}`, httpRequest, retryConfig: {maxAttempts: 1}}});
  }
  await data.until(queue, ({dead_letters: letters}) => letters === bodies.length);
  await data.call('POST', `/v2/${queue}:pause`, {});
  const {dead_letters: letters} = await data.call('POST', '/admin/v1/dead-letters:list', {queue, view: 'FULL'});
  const tab = await open(pageOf('dead-letters', queue), data.server.address);
  const edit = async (id, label, change, error) => {
    await tab.press(`Edit ${id}`);
    const typed = label && {[label]: change(await tab.page.locator('dialog').getByLabel(label, {exact: true}).inputValue())};
    await tab.submit('Redrive', typed, error);
  };
  const stored = async (id) => {
    const {httpRequest: {url, headers, body = ''}, retryConfig} = await data.call('GET', `/v2beta3/${queue}/tasks/${id}?responseView=FULL`);
    return {url, headers, body: Buffer.from(body, 'base64'), attempts: retryConfig?.maxAttempts};
  };
  const expected = (body, headers) => ({url: letters[0].url, headers: {...letters[0].headers, ...headers}, body: Buffer.from(body), attempts: 1});
  return {tab, edit, stored, expected};
}

test('an edit of a body keeps its line ends, the headers and the retry settings', async () => {
  let seed = 1;
  const pick = (choices) => {
    seed = (seed * 48271) % 2147483647;
    return choices[seed % choices.length];
  };
  const bodies = [['\r\n'], ['\n'], ['\r'], ['\r\n', '\n'], ['\r\n', '\n', '\r']].map((ends) =>
    ['\ufeff', 'a 1', ' ', 'ü: 1 ', 'b', 'c 1', '--'].map((line) => line + pick(ends)).join('') + pick(['', 'end']));
  const {edit, stored, expected} = await startWithBodies([...bodies, 'a\r\nb\r\n', 'gone']);
  for (const [i, body] of bodies.entries()) {
    await edit(`t${i}`, 'Body', (text) => text.replaceAll('1', '2'));
    assert.deepEqual(await stored(`t${i}`), expected(body.replaceAll('1', '2')));
  }
  await edit('t5', 'Body', (text) => `first\n${text}last\n`);
  assert.deepEqual(await stored('t5'), expected('first\r\na\r\nb\r\nlast\r\n'));
  await edit('t6', 'Body', () => '');
  assert.deepEqual(await stored('t6'), expected(''));
});

test('the form keeps what it cannot show, and says so', async () => {
  const [binary, mixed] = [Buffer.from([0xff, 0, 13, 10]), 'a\r\nb\nc\r\nd'];
  const {tab, edit, stored, expected} = await startWithBodies([binary, mixed]);
  await tab.press('Edit t0');
  await tab.says('The body is not text');
  await tab.press('Cancel');
  await edit('t0', 'Headers', (text) => text.replace('X-Order: 1', 'X-Order: 2'));
  assert.deepEqual(await stored('t0'), expected(binary, {'X-Order': '2'}));

  await tab.press('Edit t1');
  await tab.says('They are kept');
  await look(tab, 'edit-task');
  await tab.press('Cancel');
  await edit('t1', 'Body', (text) => `new\n${text}!`);
  assert.deepEqual(await stored('t1'), expected(`new\r\n${mixed}!`));
});

test('an edit is one call that changes something, and its refusal leaves the dead letter', async () => {
  const {tab, edit, stored, expected} = await startWithBodies(['x']);
  const changes = [];
  tab.page.on('request', (request) => /:(redrive|delete|unlock)$|\/tasks$/.test(request.url()) && changes.push(request.url().split('/').at(-1)));
  tab.expectErrors(/status of 400/);
  await edit('t0', 'Headers', (text) => `${text}\nSluice-Key: ünï`, /^Headers: .*printable ASCII/);
  await tab.press('Cancel');
  await edit('t0', 'Body', () => 'y');
  assert.deepEqual(changes, ['dead-letters:redrive', 'dead-letters:redrive']);
  assert.deepEqual(await stored('t0'), expected('y'));
});
