// SPDX-License-Identifier: Apache-2.0

// Takes the pictures of the manual, or with --all those of every page in both colour schemes. It runs for over ten minutes,
// because a key counts as failing only after that time.
//
// Run: node screenshots.mjs --server BINARY --modules FOLDER --out docs/images [--all] [--seconds 640]
import assert from 'node:assert/strict';
import path from 'node:path';
import {parseArgs} from 'node:util';

import {pause, Server} from '../conformance/node/server.mjs';
import {Browser} from './browser.mjs';
import {Demo} from './demo.mjs';

const MANUAL = ['overview', 'queue', 'keys', 'key', 'dead-letters', 'subscription'];
const {values: options} = parseArgs({options: {server: {type: 'string'}, modules: {type: 'string'}, out: {type: 'string'},
                                               all: {type: 'boolean'}, seconds: {type: 'string', default: '640'}}});
process.env.SLUICE_BINARY = options.server;

// A version number would make the pictures look out of date after each release. A style rule outlasts the page's refreshes.
async function hideVersion(page) {
  await page.evaluate(() => document.styleSheets[0].insertRule('#sidebar .line + small { display: none !important }'));
  assert.doesNotMatch(await page.locator('#sidebar').innerText(), /Version/);
}

const server = await new Server().start();
const demo = await new Demo(server).start();
const browser = await new Browser().start(options.modules);
let isDone = false;
const traffic = (async () => {
  while (!isDone) await Promise.all([demo.tick(), pause(1000)]);
})();
try {
  await pause(1000 * Number(options.seconds));
  for (const colorScheme of options.all ? ['light', 'dark'] : ['light']) {
    const tab = await browser.newTab(server.address, {colorScheme, viewport: {width: 1360, height: 850}});
    for (const name of options.all ? Object.keys(demo.pages) : MANUAL) {
      await tab.go(demo.pages[name]);
      await hideVersion(tab.page);
      await tab.save(path.join(options.out, `${name}${colorScheme === 'dark' ? '-dark' : ''}.webp`));
    }
    await tab.close();
  }
} finally {
  isDone = true;
  await traffic;
  await browser.close();
  await server.end();
  demo.target.end();
}
