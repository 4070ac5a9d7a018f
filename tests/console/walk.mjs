// SPDX-License-Identifier: Apache-2.0

// Finds every page by its links and tabs, and every dialog by its button, so that a rule also covers those that are added later.
import {waitUntil} from '../conformance/node/server.mjs';

const READS = /\/admin\/v1\/(overview|history|.*:(list|groups|peek|tail|find|search|preview.*|select|history))$/;
// The filter by time is the only form of a page that changes nothing, and therefore is not marked as an action.
const OPENERS = 'main [data-action]:visible, main .head button:text-matches("time"):visible';

// Presses a key twice. With their own times, the presses are 100 ms apart however slow the machine is.
export async function pressTwice(browser, key) {
  const began = Date.now() / 1000;
  const codes = key === 'Enter' ? {text: '\r', windowsVirtualKeyCode: 13} : {text: ' ', windowsVirtualKeyCode: 32};
  for (const [i, type] of ['keyDown', 'keyUp', 'keyDown', 'keyUp'].entries()) {
    await browser.send('Input.dispatchKeyEvent', {type, key, timestamp: began + i * 0.05, ...codes});
  }
}

// Taps the middle of an element at a given time, in milliseconds since 1970. With their own times, two taps are a fixed time apart
// however slow the machine is. Returns once the page has seen the click.
export async function tapAt(time, element) {
  const page = element.page();
  page.session ??= await page.context().newCDPSession(page);
  const point = await element.evaluate((each) => {
    each.scrollIntoView({block: 'nearest'});
    window.tapped = new Promise((done) => addEventListener('click', () => done(), {capture: true, once: true}));
    const {x, y, width, height} = each.getBoundingClientRect();
    return {x: x + width / 2, y: y + height / 2};
  });
  await page.session.send('Input.dispatchTouchEvent', {type: 'touchStart', timestamp: time / 1000, touchPoints: [point]});
  await page.session.send('Input.dispatchTouchEvent', {type: 'touchEnd', timestamp: (time + 30) / 1000, touchPoints: []});
  await page.evaluate(() => window.tapped);
}

// Keeps the page's requests from the server. Returns the function that releases them, and waits until the page has no more.
export async function holdRequests(page) {
  await page.evaluate(() => {
    const send = window.fetch;
    const gate = Promise.withResolvers();
    let open = 0;
    window.fetch = async (...request) => {
      open += 1;
      try {
        const response = await gate.promise.then(() => send(...request));
        const text = await response.text();
        return {ok: response.ok, status: response.status, text: () => text};
      } finally {
        open -= 1;
      }
    };
    window.release = async () => {
      gate.resolve();
      do await new Promise((done) => setTimeout(done, 2));
      while (open);
      window.fetch = send;
    };
  });
  return () => page.evaluate(() => window.release());
}

// A rule returns the faults that it finds, if any. The rules of `pages` get the page, and those of `actions` also a button.
// The rules of `dialogs` get the page, the open dialog, its button, and `writes`. That lists the calls that would have changed
// something, all of which are refused.
export class Walk {
  faults = {};
  titles = [];
  #writes = [];
  #pressed = new Set();

  constructor(tab, rules) {
    this.tab = tab;
    this.page = tab.page;
    this.dialog = tab.page.locator('dialog');
    this.rules = rules;
    for (const name of Object.values(rules).flatMap(Object.keys)) this.faults[name] = [];
  }

  async run() {
    const {page} = this;
    await page.route(/\/(v1|v2|v2beta3)\//, (route) => {
      const request = route.request();
      if (request.method() === 'GET' || READS.test(request.url())) return route.fallback();
      this.#writes.push(request.url());
      return route.fulfill({status: 400, json: {error: {message: 'intercepted'}}});
    });
    const hashes = new Set(['#/']);
    for (const hash of hashes) {
      await this.tab.go(hash);
      for (const tab of [null, ...await page.locator('.tabs [aria-pressed=false]').evaluateAll((all) => all.map((each) => each.firstChild.data))]) {
        if (tab) await page.locator('.tabs button', {hasText: tab}).evaluate((button) => button.click());
        await page.locator('.tab[aria-busy=true]').waitFor({state: 'detached'});
        for (const link of await page.locator('a[href^="#/"]').evaluateAll((all) => all.map((each) => each.hash))) {
          if (!/[?&](tab|cause)=/.test(link)) hashes.add(link);
        }
        await this.#visitPage(`${decodeURIComponent(hash)} ${tab ?? ''}`);
      }
    }
    return this;
  }

  async #apply(name, rule, place, context) {
    const faults = [await rule({page: this.page, ...context})].flat().filter(Boolean);
    this.faults[name].push(...faults.map((fault) => `${place}: ${fault}`));
  }

  async #visitPage(place) {
    for (const [name, rule] of Object.entries(this.rules.pages)) await this.#apply(name, rule, place);
    // Buttons are alike if they have the same verb and the same neighbours.
    const kinds = await this.page.locator(OPENERS).evaluateAll((all) => all.map((button) =>
      [button, ...button.parentElement.children].map((each) => each.textContent.replace(/\d+/g, '') || each.ariaLabel?.split(' ')[0]).join()));
    for (const [i, kind] of kinds.entries()) {
      const key = `${place.match(/[\w-]+/)} ${kind}`;
      if (this.#pressed.has(key)) continue;
      this.#pressed.add(key);
      const opener = this.page.locator(OPENERS).nth(i);
      const [verb] = kind.split(',');
      if (!this.#pressed.has(verb)) for (const [name, rule] of Object.entries(this.rules.actions)) await this.#apply(name, rule, verb, {opener});
      this.#pressed.add(verb);
      await this.#visitDialog(opener, () => this.#press(opener));
    }
  }

  // Returns when the button has opened its dialog, or has reported a result.
  async #press(opener) {
    await opener.evaluate(async (button) => {
      (await import('./live.js')).clearNotices();
      button.focus();
      button.click();
    });
    await this.#until(() => document.querySelector('dialog, #notices p') !== null);
  }

  #until = (condition) => waitUntil(() => this.page.evaluate(condition), () => `never ${condition}`);

  // Of the open dialog, once that is not busy.
  async #title() {
    let title;
    await waitUntil(async () => {
      title = await this.page.evaluate(() => !document.querySelector('dialog [aria-disabled]') && document.querySelector('dialog[open] h2')?.textContent);
      return title !== false;
    }, () => 'a dialog stays busy');
    return title;
  }

  #close = () => this.#until(() => {
    document.querySelector('dialog')?.close();
    return !document.querySelector('dialog');
  });

  async #visitDialog(opener, open) {
    await open();
    const title = await this.#title();
    if (!title || this.titles.includes(title)) return this.#close();
    this.titles.push(title);
    let leadsToAnother = false;
    let shown = title;
    for (const [name, rule] of Object.entries(this.rules.dialogs)) {
      if (shown !== title) await this.#close().then(open);
      this.#writes.length = 0;
      await this.#apply(name, rule, title, {dialog: this.dialog, opener, writes: this.#writes});
      shown = await this.#title();
      leadsToAnother ||= ![title, undefined].includes(shown);
    }
    await this.#close();
    if (leadsToAnother) await this.#visitDialog(opener, () => open().then(() => this.dialog.evaluate(submitInPage)));
  }
}

// Runs in the page. Submits a dialog, even if required fields are empty, and waits for the result.
export async function submitInPage(dialog, times = 1) {
  const form = Object.assign(dialog.querySelector('form'), {noValidate: true});
  for (let i = 0; i < times; i++) form.requestSubmit();
  while (document.querySelector('dialog [aria-disabled]')) await new Promise((done) => setTimeout(done, 2));
}
