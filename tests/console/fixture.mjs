// SPDX-License-Identifier: Apache-2.0

// What the suites of pages_test.mjs share: the options, one browser, and a server with a target.
import {execFile} from 'node:child_process';
import {once} from 'node:events';
import fs from 'node:fs';
import net from 'node:net';
import os from 'node:os';
import path from 'node:path';
import {after, afterEach, before} from 'node:test';
import {parseArgs, promisify} from 'node:util';

import {Server} from '../conformance/node/server.mjs';
import {Browser, LAPTOP} from './browser.mjs';
import {Data, HOSTILE, Target} from './data.mjs';

export const {values: options} = parseArgs({options: {server: {type: 'string'}, modules: {type: 'string'}, screenshots: {type: 'string'},
  soak: {type: 'boolean'}}});
process.env.SLUICE_BINARY = options.server;

if (!Browser.isInstalled()) {
  console.log('there is no Chromium: skipped');
  process.exit(77);
}

export const HOSTILE_SHOWN = HOSTILE.replace('\u202e', '\\u202e').replace('\u0007', '\\x07');
const PHONE = {width: 390, height: 1100};
const browser = new Browser();
export const server = new Server();
export const data = new Data(server);
// Responses by the first part of the path; 200 for others.
export const responses = new Map();
export const target = new Target((request) => responses.get(request.path.split('/')[1])?.(request) ?? {status: 200});

export const overriding = (headers) => ({httpTarget: {headerOverrides: Object.entries(headers).map(([key, value]) => ({header: {key, value}}))}});
export const pageOf = (kind, name, rest = '') => `#/${kind}?name=${encodeURIComponent(name)}${rest}`;

const tabs = [];
const servers = [];

// A tab that is closed and checked for errors at the end of the test.
export async function newTab(address = server.address, tabOptions = {}) {
  tabs.push(await browser.newTab(address, tabOptions));
  return tabs.at(-1);
}

export const open = async (hash, ...rest) => (await newTab(...rest)).go(hash);

// Another server, for one test.
export async function startServer(...flags) {
  servers.push(await new Server(...flags).start());
  return servers.at(-1);
}

export async function freePorts(count) {
  const listeners = Array.from({length: count}, () => net.createServer().listen(0, '127.0.0.1'));
  await Promise.all(listeners.map((each) => once(each, 'listening')));
  const ports = listeners.map((each) => each.address().port);
  await Promise.all(listeners.map((each) => once(each.close(), 'close')));
  return ports;
}

// Shards of one server each, for one test. `layout` has the resources of each, and none for the last. Returns the
// servers by shard.
export async function startShards(layout) {
  const folder = fs.mkdtempSync(path.join(os.tmpdir(), 'sluice-shards-'));
  process.once('exit', () => fs.rmSync(folder, {recursive: true}));
  const [config, secret] = ['config.json', 'secret'].map((name) => path.join(folder, name));
  const ports = await freePorts(Object.keys(layout).length);
  const list = Object.entries(layout).map(([name, resources], i) => ({name, addresses: [`127.0.0.1:${ports[i]}`], resources}));
  fs.writeFileSync(secret, 'only-for-tests-0123456789abcdef\n');
  fs.writeFileSync(config, JSON.stringify({shards: {secret_file: secret, version: 1, list}}));
  const nodes = list.map(({name}, i) => Object.assign(new Server('--config', config, '--shard', name), {port: ports[i]}));
  servers.push(...nodes);
  await Promise.all(nodes.map((node) => node.start()));
  await Promise.all(nodes.map((node) => promisify(execFile)(options.server, ['shards', '--wait', '20s', '--server', node.address])));
  return Object.fromEntries(list.map(({name}, i) => [name, nodes[i]]));
}

// Checks that the page fits on a phone, and on a laptop in light and dark. With --screenshots FOLDER, it saves each.
// `rows` must be visible on the laptop without scrolling.
export async function look(tab, name, rows = 0) {
  const {page} = tab;
  for (const [kind, colorScheme, size] of [['phone', 'light', PHONE], ['dark', 'dark', LAPTOP], ['light', 'light', LAPTOP]]) {
    await page.emulateMedia({colorScheme});
    await page.setViewportSize(size);
    await page.waitForFunction('document.documentElement.scrollWidth <= innerWidth');
    if (options.screenshots) await page.screenshot({path: path.join(options.screenshots, `${name}-${kind}.png`), fullPage: size === PHONE});
  }
  await tab.checkLayout(rows);
}

export const shell = (command) => promisify(execFile)('sh', ['-c', command], {env: {...process.env, no_proxy: '*'}});

before(() => Promise.all([browser.start(options.modules), target.start(), server.start()]));

// Tabs first, since they would report the end of their server.
afterEach(async () => {
  try {
    await Promise.all(tabs.splice(0).map((tab) => tab.close()));
  } finally {
    await Promise.all(servers.splice(0).map((each) => each.end()));
  }
});

after(async () => {
  await browser.close();
  await server.end();
  target.end();
});
