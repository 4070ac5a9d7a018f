// SPDX-License-Identifier: Apache-2.0
// The dead letters of a queue or subscription: grouped by cause, searched, selected, redriven and deleted.

import {optional, rows} from './api.js';
import {Pager, Portions, Search} from './controls.js';
import {ask} from './dialogs.js';
import {h} from './dom.js';
import {cache, live, parameter, remember} from './live.js';
import {may} from './permissions.js';
import {session} from './session.js';
import {count, counted, idOf} from './text.js';
import {action, ago, button, card, empty, refused, table, tooltipOf} from './widgets.js';

/**
 * @typedef {import('./api.js').Json} Json
 * @typedef {import('./dom.js').Child} Child
 * `which` has the members of a request that select dead letters. `names` or `cause` say the same to the user.
 * @typedef {{which: Json, count: number, names?: string[], cause?: string}} Selection
 * @typedef {{id: string, name: string, href: string, detail?: Child, cells: Child[]}} Letter  `detail` is shown below the name
 * A queue or subscription with dead letters. `groups` returns `{count, groups: [{key, text, count, time}]}`.
 * `select` returns the `which` of some of these groups, or null if the API cannot express it. It leaves out what arrives later.
 * @typedef {{name: string, noun: string, hint: string, consequence: string, columns: import('./widgets.js').Column[],
 *   state: () => Promise<{total: number, now: string}>, groups: (filter: string) => Promise<Json>,
 *   list: (filter: string, cause: string, token: string, now: string) => Promise<{letters: Letter[], next?: string}>,
 *   select: (filter: string, groups: Json[], cause?: string) => Json | null,
 *   redrive: (which: Json) => Promise<string>, remove: (which: Json) => Promise<string>,
 *   edit: (id: string) => Promise<string | void>, editNeeds: string[]}} Source
 */

const GROUPS_MS = 10_000;
const GROUPS_SHOWN = 5;
const NAMES_SHOWN = 10;
const SELECTED_MAX = 1000; // of one request

/** @param {Selection} selection */
const quoteOf = ({names, cause}) =>
  cause ??
  (names &&
    names.slice(0, NAMES_SHOWN).join(', ') +
      (names.length > NAMES_SHOWN ? ` and ${count(names.length - NAMES_SHOWN)} more` : ''));

/** @param {Source} source @param {Selection} selection @param {() => void} [then] */
export function redriveLetters(source, selection, then) {
  const what = counted(selection.count, source.noun);
  return ask({
    title: `Redrive ${what} of ${idOf(source.name)}?`,
    text: source.consequence,
    quote: quoteOf(selection),
    action: `Redrive ${what}`,
    submit: () => source.redrive(selection.which).finally(then),
  });
}

/** @param {Source} source @param {Selection} selection @param {() => void} [then] */
export function deleteLetters(source, selection, then) {
  const what = counted(selection.count, 'dead letter');
  return ask({
    title: `Delete ${what} of ${idOf(source.name)}?`,
    text: 'Deleted dead letters cannot be restored.',
    quote: quoteOf(selection),
    action: `Delete ${what}`,
    isDangerous: true,
    submit: () => source.remove(selection.which).finally(then),
  });
}

/** Groups with their share, and the buttons for each.
 * @param {Source} source @param {Json} found of `source.groups`, with `filter` and `now` @param {number} shownMax
 * @param {(group: Json) => Child} show @param {() => void} [then] */
export const groupsView = (source, found, shownMax, show, then) =>
  h(
    'ul',
    {class: 'groups'},
    rows(found.groups)
      .slice(0, shownMax)
      .map((group) => {
        const which = source.select(found.filter, [group], group.key);
        const selection = which && {
          which,
          count: group.count,
          cause: group.text + (found.filter && `, matching "${found.filter}"`),
        };
        return h(
          'li',
          {key: group.key},
          h(
            'div',
            {class: 'share'},
            h('strong', {}, count(group.count)),
            h('svg', {'aria-hidden': 'true'}, h('rect', {width: `${(100 * group.count) / found.count}%`, height: 4})),
          ),
          h(
            'div',
            {class: 'cause'},
            h('code', {}, group.text),
            group.time && h('small', {}, 'Last seen ', ago(group.time, found.now)),
          ),
          h(
            'div',
            {class: 'actions'},
            show(group),
            selection && [
              action(['sluice.deadLetters.redrive', source.name], `Redrive ${count(group.count)}`, () => redriveLetters(source, selection, then), {
                icon: 'redrive',
                style: 'primary',
              }),
              action(['sluice.deadLetters.delete', source.name], '', () => deleteLetters(source, selection, then), {
                icon: 'trash',
                style: 'quiet',
                label: `Delete ${count(group.count)} with this cause`,
              }),
            ],
          ),
        );
      }),
  );

export class LetterList {
  pager = new Pager();
  /** The key of the group that the table shows; empty: all. */
  cause = parameter('cause');
  /** Names by id. @type {Map<string, string>} */
  selected = new Map();
  portions = new Portions();
  /** @type {Json} */
  found = {};
  /** @type {ReturnType<typeof cache<Json>>} */
  cached = cache(GROUPS_MS);

  /** @param {Source} source */
  constructor(source) {
    this.source = source;
    this.search = new Search('Find dead letters', source.hint, this.restart);
  }

  restart = () => {
    this.selected.clear();
    this.pager.restart();
  };

  /** @param {string} cause */
  choose(cause) {
    this.cause = cause;
    remember({cause});
    this.restart();
  }

  async load() {
    const {
      source,
      pager: {token},
      search: {value: filter},
    } = this;
    const {total, now} = await source.state();
    const grouped = await this.cached(`${total} ${filter}`, () => optional(source.groups(filter)));
    if (this.cause && !rows(grouped.groups).some((group) => group.key === this.cause)) this.cause = '';
    const {cause} = this;
    const page = grouped.refusal ? {letters: [], next: ''} : await source.list(filter, cause, token, now);
    this.pager.loaded(token, page.next);
    this.show({...grouped, ...page, token, filter, cause, now, total});
  }

  /** Takes a page that was loaded. What has left that page was redriven, edited or deleted, so it is no longer selected.
   * @param {Json} found */
  show(found) {
    const before = this.found;
    this.found = found;
    if (['token', 'filter', 'cause'].some((name) => before[name] !== found[name])) return;
    const present = new Set(rows(found.letters).map(({id}) => id));
    for (const {id} of rows(before.letters)) if (!present.has(id)) this.selected.delete(id);
  }

  /** @param {Letter[]} letters @param {string} label */
  checkbox(letters, label) {
    const chosen = letters.filter((letter) => this.selected.has(letter.id)).length;
    return (
      session.hasActions &&
      ['sluice.deadLetters.redrive', 'sluice.deadLetters.delete'].some((permission) => may([permission, this.source.name])) &&
      h('input', {
        type: 'checkbox',
        'aria-label': label,
        checked: chosen === letters.length,
        indeterminate: chosen > 0 && chosen < letters.length,
        onchange: () => {
          for (const {id, name} of letters) {
            if (chosen === letters.length) this.selected.delete(id);
            else if (this.selected.size < SELECTED_MAX) this.selected.set(id, name);
          }
          live.draw();
        },
      })
    );
  }

  /** @param {Letter} letter @returns {import('./widgets.js').Row} */
  row(letter) {
    const {source} = this;
    const {id, name} = letter;
    const selection = {which: {ids: [id]}, count: 1, names: [name]};
    const unselect = () => this.selected.delete(id);
    return {
      key: id,
      cells: [
        this.checkbox([letter], `Select ${name}`),
        [h('a', {href: letter.href, title: tooltipOf(name)}, name), letter.detail],
        ...letter.cells,
        [
          action(['sluice.deadLetters.redrive', source.name], '', () => redriveLetters(source, selection, unselect), {
            icon: 'redrive',
            style: 'quiet',
            label: `Redrive ${name}`,
          }),
          action([source.editNeeds, source.name], '', () => source.edit(id), {icon: 'edit', style: 'quiet', label: `Edit ${name}`}),
          action(['sluice.deadLetters.delete', source.name], '', () => deleteLetters(source, selection, unselect), {icon: 'trash', style: 'quiet', label: `Delete ${name}`}),
        ],
      ],
    };
  }

  /** @param {string} text @param {Selection} selection */
  bulk = (text, selection) => [
    action(['sluice.deadLetters.redrive', this.source.name], `Redrive ${text}`, () => redriveLetters(this.source, selection, this.restart), {icon: 'redrive'}),
    action(['sluice.deadLetters.delete', this.source.name], `Delete ${text}`, () => deleteLetters(this.source, selection, this.restart), {style: 'danger'}),
  ];

  causes() {
    const {source, found} = this;
    const groups = rows(found.groups);
    const groupsShown = GROUPS_SHOWN * 4 ** (this.portions.count - 1);
    const which = groups.length > 1 && source.select(found.filter, found.other_count ? [{time: found.now}] : groups);
    /** @param {Json} group */
    const show = (group) =>
      groups.length > 1 &&
      group.key &&
      h(
        'button',
        {
          type: 'button',
          'aria-pressed': String(group.key === found.cause),
          onclick: () => this.choose(group.key === found.cause ? '' : group.key),
        },
        'Show only these',
      );
    return card(
      'By cause',
      [
        which &&
          this.bulk(`all ${count(found.count)}`, {
            which,
            count: found.count,
            cause: found.filter ? `All that match "${found.filter}"` : undefined,
          }),
        this.search.view(),
      ],
      groups.length
        ? groupsView(source, found, groupsShown, show, this.restart)
        : empty('search', 'No dead letter matches this search'),
      found.other_count > 0 &&
        h('div', {class: 'foot'}, `Not shown: ${counted(found.other_count, 'dead letter')} with rarer causes. Use the search to find them.`),
      found.is_complete === false &&
        h('div', {class: 'foot'}, 'There are too many dead letters to count them all. Redriving or deleting a group affects only those that were counted.'),
      groups.length > groupsShown &&
        h(
          'div',
          {class: 'foot'},
          counted(groups.length - groupsShown, 'more cause'),
          button('Show more', this.portions.add),
        ),
    );
  }

  /** @param {string} title @param {Child} [tools] */
  listCard(title, tools) {
    const {source, selected} = this;
    /** @type {Letter[]} */
    const letters = this.found.letters;
    return card(
      title,
      [
        selected.size > 0 &&
          this.bulk(`${count(selected.size)} selected`, {
            which: {ids: [...selected.keys()]},
            count: selected.size,
            names: [...selected.values()],
          }),
        tools,
      ],
      table(
        'Dead letters',
        [
          {title: 'Select', style: 'box', head: this.checkbox(letters, 'Select this page') || ' '},
          ...source.columns,
          {title: 'Actions', style: 'tools'},
        ],
        letters.map((letter) => this.row(letter)),
        empty('search', 'No dead letter matches on this page'),
      ),
      this.pager.view(null, !letters.length),
    );
  }

  view() {
    const {source, found} = this;
    if (found.refusal) return refused(found);
    if (!found.total)
      return h(
        'div',
        {class: 'card'},
        empty('check', 'No dead letters', `A ${source.noun} appears here when it has failed and is no longer retried.`),
      );
    const total = rows(found.groups).find((group) => found.cause && group.key === found.cause)?.count ?? found.count;
    return [
      this.causes(),
      (found.count > 0 || found.next) && this.listCard(`${counted(total, source.noun)}${found.cause && ' with this cause'}`),
    ];
  }
}
