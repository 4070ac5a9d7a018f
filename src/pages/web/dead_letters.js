// SPDX-License-Identifier: Apache-2.0
// Dead letters: tasks and messages whose retries are exhausted, by queue and by subscription; redrive them.

import {post} from './api.js';
import {choice, OpenRows, Pager} from './controls.js';
import {confirm} from './dialogs.js';
import {fill, h, Table} from './dom.js';
import {messageLetters} from './message_letters.js';
import {taskLetters} from './task_letters.js';
import {count, shortName} from './text.js';

/**
 * A queue or subscription with dead letters. A letter has what its row shows; `details` are shown when it is opened.
 * @typedef {{id: string, name: string, reason: string, about: string, attempts: number, ended: string,
 *   details: () => Node[]}} Letter
 * `total` counts all pages; null: `countWith` has to read them.
 * @typedef {{letters: Letter[], total: number | null, next: string}} Letters
 * `status` is the last HTTP status that letters must have; empty: any.
 * @typedef {{name: string, what: string, hasStatusFilter: boolean, warning: string,
 *   list: (token: string, status: string) => Promise<Letters>, countWith?: (status: string) => Promise<number>,
 *   redrive: (ids: string[] | null, status: string) => Promise<string>,
 *   remove: (ids: string[]) => Promise<string>, edit: (id: string) => Promise<string | void>}} Source
 */

const STATUSES = ['400', '401', '403', '404', '408', '409', '422', '429', '500', '502', '503', '504'];
const COLUMNS = [{title: 'Select', hidden: true}, {title: 'Last response', class: 'wait'}, {title: 'Name', class: 'name'},
  {title: 'Content', class: 'name'}, {title: 'Attempts', class: 'n'}, {title: 'Failed', class: 'n'},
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

class DeadLetters {
  /** @param {import('./app.js').Context} context */
  constructor(context) {
    this.context = context;
    const name = context.parameters.get('name');
    this.source = name ? sourceOf(name) : null;
    /** @type {Set<string>} */
    this.selected = new Set();
    this.open = new OpenRows(context.refresh);
    this.pager = new Pager(context.refresh);
    this.where = choice('Source', [], () => {
      this.source = sourceOf(this.where.select.value);
      this.status.select.value = '';
      this.restart();
    });
    this.status = choice('Last response', [['', 'any'], ['0', 'none'],
      ...STATUSES.map((each) => /** @type {[string, string]} */ ([each, each]))], () => this.restart());
    this.actions = h('div', {class: 'bar'});
    this.table = new Table('Dead letters', COLUMNS, 'No dead letters.');
    this.title = 'Dead letters';
    this.elements = [h('h1', {}, 'Dead letters'), h('p', {class: 'soft'}, 'Tasks and messages whose retries are exhausted.'),
      h('div', {class: 'bar'}, this.where.element, this.status.element, this.pager.elements), this.actions, this.table.element];
  }

  restart() {
    this.pager.restart();
    this.selected.clear();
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

  /** Redrives dead letters after a confirmation. @param {string[] | null} ids null: all that the list shows @param {number | null} total */
  async redrive(ids, total) {
    const source = /** @type {Source} */ (this.source);
    const status = this.status.select.value;
    total ??= await source.countWith?.(status) ?? 0;
    const what = `${ids ? '' : 'all '}${count(total)} ${source.what}`;
    if (!await confirm(`Redrive ${what}?`, source.warning, `Redrive ${what}`)) return;
    const text = await source.redrive(ids, status);
    this.selected.clear();
    this.pager.restart();
    return text;
  }

  /** @param {number | null} total */
  drawActions(total) {
    const {act} = this.context;
    const size = this.selected.size;
    return [h('button', {class: 'main', 'data-key': 'all', onclick: () => act(() => this.redrive(null, total))},
      total === null ? 'Redrive all matching' : `Redrive all ${count(total)}`),
    h('button', {'data-key': 'selected', disabled: size === 0, onclick: () => act(() => this.redrive([...this.selected], size))},
      `Redrive ${count(size)} selected`)];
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
    const box = h('input', {type: 'checkbox', checked: this.selected.has(letter.id), 'aria-label': `Select ${letter.name}`,
      'data-key': `choose ${letter.id}`, onchange: () => {
        box.checked ? this.selected.add(letter.id) : this.selected.delete(letter.id);
        this.context.refresh();
      }});
    return box;
  }

  /** @param {Source} source @param {Letter} letter */
  drawButtons(source, letter) {
    /** @param {string} text @param {() => Promise<string | void>} action */
    const button = (text, action) => h('button', {'aria-label': `${text} ${letter.name}`, 'data-key': `${text} ${letter.id}`,
      onclick: () => this.context.act(action)}, text);
    return [button('Redrive', () => this.redrive([letter.id], 1)), button('Edit', () => source.edit(letter.id)),
      button('Delete', async () => {
        if (!await confirm(`Delete ${letter.name}?`, `This permanently deletes 1 of the ${source.what}.`, 'Delete 1', true)) return;
        this.selected.delete(letter.id);
        return source.remove([letter.id]);
      })];
  }
}

/** @param {import('./app.js').Context} context @returns {import('./app.js').Page} */
export const deadLetters = (context) => new DeadLetters(context);
