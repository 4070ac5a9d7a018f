// SPDX-License-Identifier: Apache-2.0
// What the lists of several pages have: choices, pages, and rows that open.

import {h} from './dom.js';

/** A labelled list of choices. @param {string} label @param {[string, string][]} options @param {() => void} onchange */
export function choice(label, options, onchange) {
  const select = h('select', {onchange}, options.map(([value, text]) => h('option', {value}, text)));
  return {select, element: h('label', {}, label, select)};
}

/** Buttons that go through the pages of a list by the tokens of the API. */
export class Pager {
  /** @param {() => void} refresh */
  constructor(refresh) {
    this.tokens = [''];  // of the pages up to this one
    this.next = '';
    this.earlier = h('button', {onclick: () => {
      this.tokens.pop();
      refresh();
    }}, 'Previous');
    this.later = h('button', {onclick: () => {
      this.tokens.push(this.next);
      refresh();
    }}, 'Next');
    this.elements = [this.earlier, this.later];
  }

  get token() {
    return this.tokens[this.tokens.length - 1];
  }

  /** Replaces this page, which has nothing to show, by the next one. @param {string} next */
  skip(next) {
    this.tokens[this.tokens.length - 1] = next;
  }

  restart() {
    this.tokens = [''];
  }

  /** @param {string | undefined} next the token of the next page @param {boolean} [isEmpty] nothing on this one matched */
  update(next, isEmpty = false) {
    this.next = next ?? '';
    this.earlier.hidden = this.tokens.length === 1;
    this.later.hidden = !this.next;
    this.later.textContent = isEmpty ? 'Search further' : 'Next';
  }
}

/** Rows whose details are shown, and the buttons that open them. */
export class OpenRows {
  /** @param {() => void} refresh */
  constructor(refresh) {
    this.refresh = refresh;
    /** @type {Set<string>} */
    this.keys = new Set();
  }

  /** @param {string} key */
  has(key) {
    return this.keys.has(key);
  }

  clear() {
    this.keys.clear();
  }

  /** @param {string} key @param {string} text */
  button(key, text) {
    return h('button', {'aria-expanded': String(this.has(key)), 'data-key': key, onclick: () => {
      this.has(key) ? this.keys.delete(key) : this.keys.add(key);
      this.refresh();
    }}, text);
  }
}
