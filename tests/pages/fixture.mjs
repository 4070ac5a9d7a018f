// SPDX-License-Identifier: Apache-2.0

// What the suites of pages_test.mjs share: the options, one browser, and a server with a target.
import {execFile} from 'node:child_process';
import {after, afterEach, before} from 'node:test';
import {parseArgs, promisify} from 'node:util';

import {Server} from '../conformance/node/server.mjs';
import {Browser} from './browser.mjs';
import {Data, HOSTILE, Target} from './data.mjs';

export const {values: options} = parseArgs({options: {server: {type: 'string'}, modules: {type: 'string'}}});
process.env.SLUICE_BINARY = options.server;

if (!Browser.isInstalled()) {
  console.log('there is no Chromium: skipped');
  process.exit(77);
}

export const HOSTILE_SHOWN = HOSTILE.replace('\u202e', '\\u202e').replace('\u0007', '\\x07');
const browser = new Browser();
export const server = new Server();
export const data = new Data(server);
// Responses by the first part of the path; 200 for others.
export const responses = new Map();
export const target = new Target((request) => responses.get(request.path.split('/')[1])?.(request) ?? {status: 200});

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
