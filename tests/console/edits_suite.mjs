// SPDX-License-Identifier: Apache-2.0

// A form that is saved untouched changes nothing, and one edit changes one thing, however awkward the other values are.
import assert from 'node:assert/strict';
import {test} from 'node:test';

import {base64, Data} from './data.mjs';
import {open, overriding, pageOf, startServer, target} from './fixture.mjs';
import {Random, seeds} from './seeds.mjs';

/** @typedef {import('./browser.mjs').Tab} Tab */

const WORDS = ['', ' ', 'a:b', 'c: d', ':', ' left', 'right ', 'ünï 日本 😀', '"quoted"', '\t', 'x=1', '\ufeff'];
const LINE_ENDS = ['\r\n', '\r\n', '\n', '\r'];
/** Each value that the tests edit has this mark once. */
const [MARK, EDITED] = ['4711', '4712'];

/** @param {Random} random */
const awkwardLine = (random) => random.pick(WORDS) + random.pick(WORDS);

/** @param {Random} random @param {number} [lineCount] */
function awkwardText(random, lineCount = 1 + random.below(5)) {
  const marked = random.below(lineCount);
  const line = (/** @type {number} */ i) => (i === marked ? random.pick(WORDS) + MARK + random.pick(WORDS) : awkwardLine(random));
  return Array.from({length: lineCount}, (_, i) => (i ? random.pick(LINE_ENDS) : '') + line(i)).join('');
}

/** @param {Random} random @returns {Record<string, string>} */
function awkwardPairs(random) {
  const value = () => awkwardLine(random) + random.pick(['', '', '', '\n', '\r\nx: y']);
  return {...Object.fromEntries(Array.from({length: 5}, (_, i) => [`${random.pick(WORDS)}k${i}${random.pick(WORDS)}`, value()])), 'app:kind': '', 'n': MARK};
}

/** Opens a form, replaces a text in one of its fields as a user would, and submits it.
 * @param {Tab} tab @param {string} opener @param {string} [label] @param {string} [from] @param {string} [to] */
async function edit(tab, opener, label, from = MARK, to = EDITED) {
  await tab.button(opener).dispatchEvent('click');
  const dialog = tab.page.locator('dialog');
  if (label) {
    const field = dialog.getByLabel(label, {exact: true});
    const text = await field.inputValue();
    assert.ok(text.includes(from), `${label} shows ${JSON.stringify(text)}`);
    await field.fill(text.replace(from, to));
  }
  await dialog.locator('form').evaluate((form) => form.requestSubmit());
  await tab.page.waitForFunction(() => !document.querySelector('dialog') || document.querySelector('dialog [role=alert]'));
  assert.deepEqual(await dialog.getByRole('alert').allTextContents(), []);
}

/** The values of a resource by their paths, with its bytes decoded. @param {any} value @returns {Record<string, string>} */
function flat(value, path = '') {
  if (/Time$/.test(path)) return {};
  if (typeof value === 'object') return Object.assign({}, ...Object.entries(value).map(([key, each]) => flat(each, `${path}/${key}`)));
  return {[path]: /\/(body|data)$/.test(path) ? Buffer.from(value, 'base64').toString('latin1') : String(value)};
}

/** Saves a form untouched, and then once for each field with a mark.
 * @param {Tab} tab @param {string} hash @param {() => Promise<any>} read @param {string[]} labels @param {string} context */
async function checkForm(tab, hash, read, labels, context) {
  await tab.go(hash);
  let before = flat(await read());
  for (const label of [undefined, ...labels]) {
    await edit(tab, 'Edit', label);
    const after = flat(await read());
    const changed = Object.keys(after).filter((path) => after[path] !== before[path] && after[path] === before[path]?.replace(MARK, EDITED));
    assert.equal(changed.length, label ? 1 : 0, `${context}, ${label}: ${JSON.stringify({before, after})}`);
    assert.deepEqual(after, {...before, ...Object.fromEntries(changed.map((path) => [path, after[path]]))}, `${context}, ${label}`);
    before = after;
  }
}

/** @param {Data} data @param {string} id @param {Record<string, any>} settings */
async function addJob(data, id, settings) {
  const name = `${data.location}/jobs/${id}`;
  await data.call('POST', `/v1/${data.location}/jobs`, {name, schedule: '0 6 29 2 *', ...settings});
  return {hash: pageOf('job', name), read: () => data.call('GET', `/v1/${name}`)};
}

async function start() {
  const data = new Data(await startServer());
  for (const id of ['orders', 'failed']) await data.addTopic(id);
  return {data, tab: await open('#/', data.server.address)};
}

test('the forms of jobs change only what was edited', async () => {
  const {data, tab} = await start();
  for (const seed of seeds(1, 30)) {
    const random = new Random(seed);
    const description = awkwardText(random, 1 + (seed % 2));
    const pubsubTarget = {topicName: data.topic('orders'), data: base64(awkwardText(random, 4)), attributes: awkwardPairs(random)};
    const message = await addJob(data, `message${seed}`, {description, pubsubTarget});
    await checkForm(tab, message.hash, message.read, ['Attributes', 'Data', 'Description'], `seed ${seed}`);
    const headers = {'X-Empty': '', 'If-Match': '"a: b"', 'X-Odd': random.pick(['ünï', 'a\tb', 'a:b']), 'X-Number': MARK};
    const body = base64(awkwardText(random));
    const request = await addJob(data, `request${seed}`, {description, httpTarget: {uri: `${target.url}/${MARK}?a=%20`, headers, body}, retryConfig: {minBackoffDuration: '1.000001s'}});
    await checkForm(tab, request.hash, request.read, ['Headers', 'Body'], `seed ${seed}`);
  }
});

test('the forms of topics, subscriptions, queues and keys change only what was edited', async () => {
  const {data, tab} = await start();
  for (const seed of seeds(1, 15)) {
    const random = new Random(seed);
    const id = `own${seed}`;
    const labels = {'empty': '', 'größe': random.pick(['日本', 'a-b', '']), 'n': MARK};
    const check = (/** @type {string} */ page, /** @type {string} */ version, /** @type {string} */ name, /** @type {string[]} */ fields) =>
      checkForm(tab, pageOf(page, name), () => data.call('GET', `/${version}/${name}`), fields, `seed ${seed}`);
    await data.addTopic(id, {labels, messageRetentionDuration: '600.5s'});
    await check('topic', 'v1', data.topic(id), ['Labels']);
    const pushConfig = {pushEndpoint: `${target.url}/${MARK}`, noWrapper: {writeMetadata: true}};
    await data.addSubscription(id, id, {labels, pushConfig, filter: ' attributes.a = "b: ü"\n', retryPolicy: {minimumBackoff: '0.000001s'}});
    await check('subscription', 'v1', data.subscription(id), ['Labels', 'Push endpoint']);
    const queue = await data.addQueue(id, overriding({'X-Odd': random.pick(['a: b', '"c"']), 'sluice-queue': `jitter user-agent=a:${MARK} history=full`}));
    await check('queue', 'v2', queue, ['User agent']);
    const key = random.pick(['a:b', 'a b', 'x=1']);
    await data.call('POST', '/admin/v1/keys:update', {queue, key, url: `${target.url}/${MARK}?a=b:c`, rate: '100/m'});
    const readKey = async () => (await data.call('POST', '/admin/v1/keys:list', {queue, key, idle: true})).keys[0].settings;
    await checkForm(tab, pageOf('key', queue, `&key=${encodeURIComponent(key)}`), readKey, ['URL'], `seed ${seed}`);
  }
});

test('an edited message keeps its line ends, attributes and ordering key', async () => {
  const {data, tab} = await start();
  await data.addSubscription('kept', 'failed');
  await data.addSubscription('billing', 'orders', {deadLetterPolicy: {deadLetterTopic: data.topic('failed')}});
  const peek = async (/** @type {string} */ id) => (await data.call('POST', '/admin/v1/messages:peek', {subscription: data.subscription(id)})).messages[0];
  for (const seed of seeds(1, 30)) {
    const random = new Random(seed);
    const [text, attributes] = [`${awkwardText(random, 4)}\r\n`, awkwardPairs(random)];
    await data.publish('orders', [{data: base64(text), attributes, orderingKey: ' a:b '}]);
    for (const label of [undefined, 'Data']) {
      await data.call('POST', '/admin/v1/messages:set-aside', {subscription: data.subscription('billing'), all: true});
      await tab.go(pageOf('message', data.subscription('kept'), `&id=${(await peek('kept')).message_id}`));
      await edit(tab, 'Edit and republish', label);
      const sent = await peek('billing');
      assert.deepEqual([sent.data, sent.attributes, sent.ordering_key], [base64(label ? text.replace(MARK, EDITED) : text), attributes, ' a:b '], `seed ${seed}`);
    }
    await data.receive('billing', 1, () => true);
  }
});

test('lines that are added or removed leave the ends of the others alone', async () => {
  const tab = await open('#/');
  /** @type {[string, string, string, number][]} */
  const cases = seeds(300, 20_000).map((seed) => {
    const random = new Random(seed);
    const lines = Array.from({length: 3 + random.below(6)}, (_, i) => `line ${i}${random.pick(LINE_ENDS)}`);
    const at = 1 + random.below(lines.length - 1);
    const added = `new${lines[at - 1].replace(/^[^\r\n]*/, '')}`;
    const after = random.pick([lines.toSpliced(at, 1), lines.toSpliced(at, 0, added), lines.with(at, `more ${lines[at]}`).with(0, `more ${lines[0]}`)]);
    return [lines.join(''), after.join('').replace(/\r\n?/g, '\n'), after.join(''), seed];
  });
  const wrong = await tab.page.evaluate(async (all) => {
    const {withLineEnds} = await import('./line_ends.js');
    return all.filter(([original, edited, expected]) => withLineEnds(original, edited) !== expected);
  }, cases);
  assert.deepEqual(wrong.slice(0, 3), []);
});

test('a name with a colon survives an edit, and a form says what it keeps without showing it', async () => {
  const {data, tab} = await start();
  const attributes = {'app:kind': 'order', 'region': 'eu', 'note': 'two\nlines'};
  const bytes = base64([0xff, 0, 13, 10]);
  const {hash, read} = await addJob(data, 'report', {pubsubTarget: {topicName: data.topic('orders'), data: bytes, attributes}});
  await edit(await tab.go(hash), 'Edit', 'Attributes', 'region: eu', 'region: us');
  assert.deepEqual((await read()).pubsubTarget, {topicName: data.topic('orders'), data: bytes, attributes: {...attributes, region: 'us'}});
  await edit(tab, 'Edit', 'Attributes', 'app:kind: order', 'app:kind:refund\nsubject:Re: invoice');
  assert.deepEqual((await read()).pubsubTarget.attributes, {...attributes, 'region': 'us', 'app:kind': 'refund', 'subject': 'Re: invoice'});
  await tab.press('Edit');
  await tab.says('Kept, but not shown because it is binary');
  await tab.says('Kept, but not shown because of spaces or control characters: "note"');
});

test('leaving a preset brings back what was typed before it, and keeps what was typed after it', async () => {
  const tab = await open('#/queues');
  await tab.press('Create queue');
  const [attempts, backoff, preset] = ['Maximum attempts', 'Minimum backoff', 'Preset'].map((label) => tab.page.getByLabel(label, {exact: true}));
  await attempts.fill('3');
  await preset.selectOption({label: 'Webhooks'});
  assert.notEqual(await attempts.inputValue(), '3');
  await backoff.fill('7s');
  await preset.selectOption({label: 'None'});
  assert.deepEqual([await attempts.inputValue(), await backoff.inputValue()], ['3', '7s']);
});
