// SPDX-License-Identifier: Apache-2.0
// Controls with a state: search fields, choices, time ranges, pages of a list, and tabs. Each keeps its state in the address, so
// that a reload, a link and the Back button lead to the same place.

import {h} from './dom.js';
import {icon} from './icons.js';
import {live, parameter, remember} from './live.js';
import {may} from './permissions.js';
import {count} from './text.js';
import {button} from './widgets.js';

/** @typedef {import('./dom.js').Child} Child */

const TYPING_MS = 150;
/** The parameters of the controls that tabs contain. Another tab starts without them. */
const IN_TAB = ['find', 'state', 'cause', 'outcome', 'from', 'before', 'page', 'more', 'more-keys'];

export class Search {
  /** @param {string} label @param {string} hint @param {() => void} onchange @param {string} [name] of its parameter in the address */
  constructor(label, hint, onchange, name = 'find') {
    this.name = name;
    this.label = label;
    this.hint = hint;
    this.onchange = onchange;
    this.typed = parameter(name);
    this.value = this.typed.trim();
    this.timer = 0;
  }

  /** @param {HTMLInputElement} input */
  type(input) {
    this.typed = input.value;
    clearTimeout(this.timer);
    this.timer = setTimeout(() => input.isConnected && this.set(this.typed), TYPING_MS);
  }

  /** @param {string} text */
  set(text) {
    this.typed = text;
    this.value = text.trim();
    remember({[this.name]: this.value});
    this.onchange();
  }

  view(hint = this.hint) {
    return h(
      'div',
      {class: 'search'},
      icon('search'),
      h('input', {
        type: 'search',
        'aria-label': this.label,
        placeholder: hint,
        value: this.typed,
        spellcheck: 'false',
        oninput: (/** @type {any} */ event) => this.type(event.target),
      }),
    );
  }
}

/** One of some options, the first by default. */
export class Choice {
  /** @param {string} label @param {Record<string, string>} options texts by value @param {() => void} onchange */
  constructor(label, options, onchange) {
    this.label = label;
    this.options = options;
    this.onchange = onchange;
    const remembered = parameter(label.toLowerCase());
    this.value = Object.hasOwn(options, remembered) ? remembered : Object.keys(options)[0];
  }

  /** @param {string} value */
  choose(value) {
    this.value = value;
    remember({[this.label.toLowerCase()]: value});
    this.onchange();
    live.draw();
  }

  list() {
    return h(
      'select',
      {'aria-label': this.label, value: this.value, onchange: (/** @type {any} */ event) => this.choose(event.target.value)},
      Object.entries(this.options).map(([value, text]) => h('option', {value}, text)),
    );
  }

  /** @param {string} [style] @param {Record<string, number>} [counts] */
  buttons(style = 'segments', counts = {}) {
    return h(
      'div',
      {class: style, role: 'group', 'aria-label': this.label},
      Object.entries(this.options).map(([value, text]) =>
        h(
          'button',
          {type: 'button', 'aria-pressed': String(value === this.value), onclick: () => this.choose(value)},
          text,
          counts[value] > 0 && [' ', h('span', {class: 'count'}, count(counts[value]))],
        ),
      ),
    );
  }
}

/** The times by which a list is filtered, in RFC 3339. An empty one sets no limit. */
export class TimeRange {
  value = {from: parameter('from'), before: parameter('before')};

  /** @param {() => void} onchange */
  constructor(onchange) {
    this.onchange = onchange;
  }

  /** @param {{from: string, before: string}} value */
  choose(value) {
    this.value = value;
    remember(value);
    this.onchange();
  }
}

/** How many portions the user has asked for, of a list that grows instead of turning pages. */
export class Portions {
  /** @param {string} [name] of its parameter in the address */
  constructor(name = 'more') {
    this.name = name;
    this.count = 1 + (Math.abs(Number(parameter(name))) || 0);
  }

  /** @param {number} count */
  set(count) {
    this.count = count;
    remember({[this.name]: count > 1 ? String(count - 1) : ''});
  }

  add = () => {
    this.set(this.count + 1);
    live.draw();
    live.refresh();
  };
}

/** Goes through the pages of a list by the tokens of the API. */
export class Pager {
  next = '';

  /** @param {string} [name] of its parameter in the address */
  constructor(name = 'page') {
    this.name = name;
    /** Of the pages up to this one. No token has a line break. */
    this.tokens = parameter(name).split('\n');
  }

  get token() {
    return this.tokens[this.tokens.length - 1];
  }

  /** @param {string[]} tokens */
  show(tokens) {
    this.tokens = tokens;
    this.next = '';
    return live.refresh();
  }

  /** @param {string[]} tokens */
  move(tokens) {
    remember({[this.name]: tokens.join('\n')});
    return this.show(tokens);
  }

  /** Goes to another page, and shows the top of its list. @param {Event} event of a button below the list @param {string[]} tokens */
  async turn({target}, tokens) {
    const list = /** @type {Element} */ (target).closest('.card, .stack');
    await this.move(tokens);
    if (list && list.getBoundingClientRect().top < 0) list.scrollIntoView();
  }

  restart = () => this.move(['']);

  /** Takes the token that the page `token` returned, unless the user has left that page.
   * @param {string} token @param {string | undefined} next */
  loaded(token, next) {
    if (token === this.token) this.next = next ?? '';
  }

  /** Replaces this page, which has nothing to show, by the next one. The address stays, because browsers limit how often it changes. */
  skip() {
    if (this.next) this.show([...this.tokens.slice(0, -1), this.next]);
  }

  /** @param {Child} [text] @param {boolean} [isEmpty] nothing on this page matched */
  view(text, isEmpty = false) {
    const hasEarlier = this.tokens.length > 1;
    return (
      (text || hasEarlier || this.next) &&
      h(
        'div',
        {class: 'foot'},
        h('span', {}, text),
        h(
          'div',
          {class: 'actions'},
          hasEarlier && button('Previous', (event) => this.turn(event, this.tokens.slice(0, -1))),
          this.next && button(isEmpty ? 'Search further' : 'Next', (event) => this.next && this.turn(event, [...this.tokens, this.next])),
        ),
      )
    );
  }
}

/** Parts of which one is shown. The others read nothing. */
export class Tabs {
  /** @param {Record<string, [string, () => import('./live.js').Part, import('./permissions.js').Need?]>} all the title and the maker of each,
   * and what the viewer needs to see it */
  constructor(all) {
    const tabs = Object.fromEntries(Object.entries(all).filter(([, [, , need]]) => !need || may(need)));
    this.choice = new Choice('Tab', Object.fromEntries(Object.entries(tabs).map(([key, [title]]) => [key, title])), () => {
      remember(Object.fromEntries(IN_TAB.map((name) => [name, ''])));
      this.part = tabs[this.choice.value][1]();
      live.refresh();
    });
    /** Absent if the viewer may see no tab. @type {import('./live.js').Part | undefined} */
    this.part = tabs[this.choice.value]?.[1]();
    /** @type {import('./live.js').Part | undefined} */
    this.loadedPart = undefined;
  }

  async load() {
    const {part} = this;
    await part?.load();
    this.loadedPart = part;
  }

  /** @param {Record<string, number>} [counts] @param {Child} [tools] shown beside the tabs */
  view(counts, tools) {
    if (!this.part) return null;
    const isLoaded = this.loadedPart === this.part;
    return [
      h('div', {class: 'tab-bar'}, this.choice.buttons('tabs', counts), h('div', {class: 'actions'}, tools)),
      h('div', {key: this.choice.value, class: 'tab stack', 'aria-busy': String(!isLoaded)}, isLoaded && this.part.view()),
    ];
  }
}
