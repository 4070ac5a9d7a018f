// SPDX-License-Identifier: Apache-2.0

// Opens the web pages in Chromium and records what must not happen: errors in the console, requests to other
// hosts, dialogs of the browser, which only a script of a hostile text would open.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import {createRequire} from 'node:module';
import path from 'node:path';

import {waitUntil} from '../conformance/node/server.mjs';

export const LAPTOP = {width: 1366, height: 768};
const SLOW_MS = 20_000;
// Otherwise the browser looks for updates and services of its maker.
const QUIET = ['--disable-background-networking', '--disable-component-update', '--disable-sync', '--no-first-run',
               '--disable-quic', '--disable-gpu'];

// The accessibility of each kind of dialog is checked once.
const checkedDialogs = new Set();

function findChromium() {
  const folders = process.env.PATH.split(':');
  const names = folders.flatMap((folder) => ['chromium', 'google-chrome'].map((name) => path.join(folder, name)));
  return process.env.SLUICE_CHROMIUM ?? names.find((name) => fs.existsSync(name));
}

export class Browser {
  #chromium;
  #axe;

  static isInstalled() {
    return findChromium() !== undefined;
  }

  // `modules` has playwright-core and axe-core.
  async start(modules) {
    const require = createRequire(path.join(modules, 'anchor.js'));
    this.#axe = fs.readFileSync(require.resolve('axe-core/axe.min.js'), 'utf8');
    this.#chromium = await require('playwright-core').chromium.launch({executablePath: findChromium(), args: QUIET});
    return this;
  }

  async newTab(address, options = {}) {
    const context = await this.#chromium.newContext({viewport: LAPTOP, locale: 'en-GB',
                                                     permissions: ['clipboard-read', 'clipboard-write'], ...options});
    return new Tab(await context.newPage(), address, this.#axe);
  }

  async open(address, hash = '', options = {}) {
    return (await this.newTab(address, options)).go(hash);
  }

  close() {
    return this.#chromium.close();
  }
}

export class Tab {
  #axe;
  #wrong = [];
  #expected = [];
  clicks = 0;

  constructor(page, address, axe) {
    this.page = page;
    this.address = address;
    this.#axe = axe;
    page.setDefaultTimeout(SLOW_MS);
    page.on('console', (message) => message.type() === 'error' && this.#wrong.push(message.text()));
    page.on('pageerror', (error) => this.#wrong.push(String(error)));
    page.on('dialog', (dialog) => this.#wrong.push(`dialog: ${dialog.message()}`));
    page.on('request', (request) => request.url().startsWith(`http://${address}/`) || request.url().startsWith('data:') ||
            this.#wrong.push(`request to ${request.url()}`));
  }

  async go(hash) {
    await this.page.evaluate(() => document.getElementById('main')?.removeAttribute('data-updates'));
    await this.page.goto(`http://${this.address}/ui/${hash}`);
    await this.page.locator('main[data-updates]').waitFor();
    return this;
  }

  // Refreshes the page as its timer does, without the wait.
  async refresh() {
    await this.page.evaluate(async () => (await import('./live.js')).live.refresh());
  }

  table(name) {
    return this.page.getByRole('table', {name, exact: true});
  }

  // On the overview, pass a table as `within`: a resource can also appear under "Disk space" at any time.
  row(text, within = this.page) {
    return within.getByRole('row').filter({hasText: text});
  }

  link(name, within = this.page) {
    return within.getByRole('link', {name, exact: typeof name === 'string'}).first();
  }

  async follow(name) {
    await this.click(this.link(name));
  }

  async heading(name) {
    await this.page.getByRole('heading', {name, exact: true}).waitFor();
  }

  async find(text) {
    await this.page.getByRole('searchbox').fill(text);
  }

  async copyAsCurl() {
    const clipboard = () => this.page.evaluate(() => navigator.clipboard.readText());
    await this.page.evaluate(() => navigator.clipboard.writeText(''));
    await this.press('Copy as curl');
    await waitUntil(clipboard, () => 'nothing is copied');
    return clipboard();
  }

  choice(name) {
    return this.page.getByRole('combobox', {name});
  }

  button(name, within = this.page) {
    return within.getByRole('button', {name, exact: true});
  }

  async click(element) {
    this.clicks += 1;
    // The button of a new dialog ignores clicks while it fades in.
    await element.evaluate((each) => Promise.allSettled(each.getAnimations().map(({finished}) => finished)));
    await element.click();
  }

  async press(name) {
    await this.click(this.button(name));
  }

  // Waits until the open dialog accepts a click, which it does once its user can have read it.
  async read() {
    await this.page.locator('dialog').evaluate((dialog) => Promise.allSettled(dialog.getAnimations({subtree: true}).map((each) => each.finished)));
  }

  // Fills in and submits the dialog that the last button opened. With `error`, the dialog must stay open and show it.
  async submit(name, fields = {}, error = undefined) {
    const dialog = this.page.locator('dialog');
    await dialog.waitFor();
    for (const [label, value] of Object.entries(fields)) {
      const field = dialog.getByLabel(label, {exact: true});
      await (typeof value === 'boolean' ? this.read().then(() => field.setChecked(value)) : field.fill(value));
    }
    await this.read();
    const kind = await dialog.evaluate((element) => [...element.querySelectorAll('label, button:last-child')]
        .map((each) => each.textContent.replace(/[\d,]+|s$/g, '')).join());
    if (!checkedDialogs.has(kind)) await this.checkAccessibility('dialog');
    checkedDialogs.add(kind);
    await this.click(this.button(name, dialog));
    await (error ? dialog.getByRole('alert').filter({hasText: error}).waitFor() : dialog.waitFor({state: 'detached'}));
  }

  async says(text) {
    await this.page.getByText(text).first().waitFor();
  }

  async text() {
    return this.page.locator('main').innerText();
  }

  async checkAccessibility(selector = 'html') {
    if (!await this.page.evaluate(() => 'axe' in window)) await this.page.evaluate(this.#axe);
    const found = await this.page.evaluate((context) => axe.run(context, {resultTypes: ['violations']}), selector);
    assert.deepEqual(found.violations.map((each) => `${each.id}: ${each.nodes.map((node) => node.html).slice(0, 3)}`), []);
  }

  // No column or button may be cut off. With `rows`, the tabs and that many rows must be visible without scrolling.
  async checkLayout(rows = 0) {
    const faults = await this.page.evaluate((wanted) => {
      const all = (selector) => [...document.querySelectorAll(selector)];
      const describe = (problem) => (element) => `${problem}: ${element.ariaLabel ?? element.textContent.slice(0, 60)}`;
      const isCutOff = (element) => {
        const frame = element.closest('.scroll, .card, .why, main').getBoundingClientRect();
        return element.getBoundingClientRect().right > Math.min(frame.right, innerWidth) + 1 || element.scrollWidth > element.clientWidth + 1;
      };
      const firstRows = all('.tab tbody tr, .tab .groups li').slice(0, wanted);
      const top = wanted ? [...all('.tabs'), ...firstRows] : [];
      return [
        ...all('main :is(table, th, button, .button)').filter(isCutOff).map(describe('cut off')),
        ...top.filter((each) => each.getBoundingClientRect().bottom + scrollY > innerHeight).map(describe('below the window')),
        ...(firstRows.length < wanted ? [`only ${firstRows.length} rows`] : []),
      ];
    }, rows);
    assert.deepEqual(faults, [], this.page.url());
  }

  // For the whole life of the tab, since the browser may report an error late.
  expectErrors(pattern) {
    this.#expected.push(pattern);
  }

  async close() {
    await this.page.context().close();
    assert.deepEqual(this.#wrong.filter((text) => !this.#expected.some((pattern) => pattern.test(text))), []);
  }

  // As WebP, which the browser encodes: without loss if that is smaller.
  async save(file) {
    const png = (await this.page.screenshot()).toString('base64');
    const blank = await this.page.context().newPage();
    const webp = await blank.evaluate(async (data) => {
      const image = new Image();
      image.src = `data:image/png;base64,${data}`;
      await image.decode();
      const canvas = document.createElement('canvas');
      canvas.width = image.width;
      canvas.height = image.height;
      canvas.getContext('2d').drawImage(image, 0, 0);
      const encoded = [0.8, 1].map((quality) => canvas.toDataURL('image/webp', quality).split(',')[1]);
      return encoded.sort((a, b) => a.length - b.length)[0];
    }, png);
    await blank.close();
    fs.mkdirSync(path.dirname(file), {recursive: true});
    fs.writeFileSync(file, Buffer.from(webp, 'base64'));
  }
}
