// SPDX-License-Identifier: Apache-2.0
// Gave up: tasks and messages whose attempts are used up, by queue and by subscription; send them again.

import {post} from './api.js';
import {choice, OpenRows, Pager} from './controls.js';
import {confirm} from './dialogs.js';
import {fill, h, Table} from './dom.js';
import {messageLetters} from './message_letters.js';
import {taskLetters} from './task_letters.js';
import {count, shortName} from './text.js';

/**
 * Where dead letters lie. A letter has what its row shows; `details` are shown when it is opened.
 * @typedef {{id: string, name: string, reason: string, about: string, attempts: number, ended: string,
 *   details: () => Node[]}} Letter
 * `total` counts all pages; null: `countWith` has to read them.
 * @typedef {{letters: Letter[], total: number | null, next: string}} Letters
 * `status` is the last HTTP status that letters must have; empty: any.
 * @typedef {{name: string, what: string, hasStatusFilter: boolean, warning: string,
 *   list: (token: string, status: string) => Promise<Letters>, countWith?: (status: string) => Promise<number>,
 *   send: (ids: string[] | null, status: string) => Promise<string>,
 *   remove: (ids: string[]) => Promise<string>, edit: (id: string) => Promise<string | void>}} Source
 */

const STATUSES = ['400', '401', '403', '404', '408', '409', '422', '429', '500', '502', '503', '504'];
const COLUMNS = [{title: 'Choose', hidden: true}, {title: 'Last answer', class: 'wait'}, {title: 'Name', class: 'name'},
  {title: 'What', class: 'name'}, {title: 'Attempts', class: 'n'}, {title: 'Gave up', class: 'n'},
  {title: 'Action', class: 'act', hidden: true}];

/** Queues and subscriptions that hold dead letters, those with the most first. @param {string} project empty: all */
async function findSources(project) {
  const [queues, subscriptions] = await Promise.all([
    post('/admin/v1/overview', {kind: 'queues', project, has_dead_letters: true, order_by: 'dead_letters', page_size: 200}),
    post('/admin/v1/overview', {kind: 'subscriptions', project, has_dead_letters: true, order_by: 'backlog', page_size: 200})]);
  return [...queues.queues.map((/** @type {any} */ each) => ({name: each.name, letters: each.dead_letters})),
    ...subscriptions.subscriptions.map((/** @type {any} */ each) => ({name: each.name, letters: each.backlog}))]
    .sort((a, b) => b.letters - a.letters);
}

/** @param {string} name @returns {Source} */
const sourceOf = (name) => (name.includes('/subscriptions/') ? messageLetters(name) : taskLetters(name));

class GaveUp {
  /** @param {import('./app.js').Context} context */
  constructor(context) {
    this.context = context;
    const name = context.parameters.get('name');
    this.source = name ? sourceOf(name) : null;
    /** @type {Set<string>} */
    this.chosen = new Set();
    this.open = new OpenRows(context.refresh);
    this.pager = new Pager(context.refresh);
    this.where = choice('In', [], () => {
      this.source = sourceOf(this.where.select.value);
      this.status.select.value = '';
      this.restart();
    });
    this.status = choice('Last answer', [['', 'any'], ['0', 'none'],
      ...STATUSES.map((each) => /** @type {[string, string]} */ ([each, each]))], () => this.restart());
    this.actions = h('div', {class: 'bar'});
    this.table = new Table('What gave up', COLUMNS, 'Nothing gave up here.');
    this.title = 'Gave up';
    this.elements = [h('h1', {}, 'Gave up'), h('p', {class: 'soft'}, 'Tasks and messages whose attempts are used up.'),
      h('div', {class: 'bar'}, this.where.element, this.status.element, this.pager.elements), this.actions, this.table.element];
  }

  restart() {
    this.pager.restart();
    this.chosen.clear();
    this.open.clear();
    this.context.refresh();
  }

  async update() {
    const project = this.source?.name.split('/')[1] ?? this.context.project;
    this.showSources(await findSources('').catch((error) => {
      if (error.status !== 403 || !project) throw error;
      return findSources(project);  // the role is bound to this project
    }));
    const source = this.source;
    this.where.element.hidden = !source;
    this.status.element.hidden = !source?.hasStatusFilter;
    const page = source ? await source.list(this.pager.token, this.status.select.value) : {letters: [], total: 0, next: ''};
    this.pager.update(page.next);
    fill(this.actions, this.context.hasActions && page.letters.length > 0 && this.drawActions(page.total));
    this.table.update(page.letters.map((letter) => this.drawLetter(/** @type {Source} */ (source), letter)));
  }

  /** @param {{name: string, letters: number}[]} sources */
  showSources(sources) {
    const wanted = this.source?.name ?? sources[0]?.name;
    if (wanted && !sources.some((each) => each.name === wanted)) sources.push({name: wanted, letters: 0});
    const texts = sources.map((each) => `${shortName(each.name)}: ${count(each.letters)}`);
    if ([...this.where.select.options].map((option) => option.text).join('\n') !== texts.join('\n')) {
      fill(this.where.select, sources.map((each, i) => h('option', {value: each.name, selected: each.name === wanted}, texts[i])));
    }
    if (wanted) this.source ??= sourceOf(wanted);
  }

  /** Asks, and sends letters again. @param {string[] | null} ids null: all that the list shows @param {number | null} total */
  async send(ids, total) {
    const source = /** @type {Source} */ (this.source);
    const status = this.status.select.value;
    total ??= await source.countWith?.(status) ?? 0;
    const what = `${ids ? '' : 'all '}${count(total)} ${source.what}`;
    if (!await confirm(`Send ${what} again?`, source.warning, `Send ${what} again`)) return;
    const text = await source.send(ids, status);
    this.chosen.clear();
    this.pager.restart();
    return text;
  }

  /** @param {number | null} total */
  drawActions(total) {
    const {act} = this.context;
    const size = this.chosen.size;
    return [h('button', {class: 'main', 'data-key': 'all', onclick: () => act(() => this.send(null, total))},
      total === null ? 'Send all of them again' : `Send all ${count(total)} again`),
    h('button', {'data-key': 'chosen', disabled: size === 0, onclick: () => act(() => this.send([...this.chosen], size))},
      `Send ${count(size)} chosen again`)];
  }

  /** @param {Source} source @param {Letter} letter @returns {import('./dom.js').Row} */
  drawLetter(source, letter) {
    const {hasActions} = this.context;
    return {key: letter.id, cells: [hasActions && this.drawBox(letter), h('span', {class: 'bad'}, letter.reason),
      this.open.button(letter.id, letter.name), letter.about, count(letter.attempts), letter.ended,
      hasActions && this.drawButtons(source, letter)],
    more: this.open.has(letter.id) ? letter.details() : undefined};
  }

  /** @param {Letter} letter */
  drawBox(letter) {
    const box = h('input', {type: 'checkbox', checked: this.chosen.has(letter.id), 'aria-label': `Choose ${letter.name}`,
      'data-key': `choose ${letter.id}`, onchange: () => {
        box.checked ? this.chosen.add(letter.id) : this.chosen.delete(letter.id);
        this.context.refresh();
      }});
    return box;
  }

  /** @param {Source} source @param {Letter} letter */
  drawButtons(source, letter) {
    /** @param {string} text @param {() => Promise<string | void>} action */
    const button = (text, action) => h('button', {'aria-label': `${text} ${letter.name}`, 'data-key': `${text} ${letter.id}`,
      onclick: () => this.context.act(action)}, text);
    return [button('Send again', () => this.send([letter.id], 1)), button('Edit', () => source.edit(letter.id)),
      button('Delete', async () => {
        if (!await confirm(`Delete ${letter.name}?`, `This deletes 1 of the ${source.what} for good.`, 'Delete 1', true)) return;
        this.chosen.delete(letter.id);
        return source.remove([letter.id]);
      })];
  }
}

/** @param {import('./app.js').Context} context @returns {import('./app.js').Page} */
export const gaveUp = (context) => new GaveUp(context);
