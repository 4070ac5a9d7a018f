// SPDX-License-Identifier: Apache-2.0
// The dead letters of a queue or subscription: grouped by cause, searched, selected, redriven and deleted.

import {optional, rows} from './api.js';
import {Pager, Portions, Search} from './controls.js';
import {ask} from './dialogs.js';
import {h} from './dom.js';
import {icon} from './icons.js';
import {cache, live, outcome, parameter, remember} from './live.js';
import {may} from './permissions.js';
import {session} from './session.js';
import {count, counted, idOf} from './text.js';
import {action, ago, button, card, empty, refused, table, tooltipOf} from './widgets.js';

/**
 * @typedef {import('./api.js').Json} Json
 * @typedef {import('./dom.js').Child} Child
 * `which` has the members of a request that select dead letters. `names` or `cause` say the same to the user.
 * `notes` are what the user must know before a redrive. A dead letter is doubtful if it may already have been redriven.
 * @typedef {{which: Json, count: number, names?: string[], cause?: string, isPartial?: boolean, notes?: string[], repeats?: boolean}} Selection
 * @typedef {{id: string, name: string, href: string, detail?: Child, cells: Child[], isDoubtful?: boolean, isRedriven?: boolean}} Letter  `detail` is shown below the name
 * What an action has changed. `why` gives a reason for the `refused` ones, and `only` is the name of a single dead letter.
 * @typedef {{count: number, refused?: number, why?: string, only?: string}} Done
 * A queue or subscription with dead letters. `groups` returns `{count, is_complete, through, groups: [{key, text, count, time, doubtful}]}`.
 * `select` returns the `which` of one group or of all, or null if the API cannot express it. It covers only what was counted.
 * @typedef {{name: string, noun: string, hint: string, consequence: string, deletion?: string, columns: import('./widgets.js').Column[],
 *   state: () => Promise<{total: number, now: string, note?: Child}>, groups: (filter: string) => Promise<Json>,
 *   list: (filter: string, cause: string, token: string, now: string) => Promise<{letters: Letter[], next?: string}>,
 *   select: (found: Json, cause?: string) => Json | null,
 *   redrive: (which: Json) => Promise<Done>, remove: (which: Json) => Promise<Done>,
 *   edit: (id: string) => Promise<string | void>, editNeeds: string[]}} Source
 */

const GROUPS_MS = 10_000;
const GROUPS_SHOWN = 5;
const NAMES_SHOWN = 10;
const SELECTED_MAX = 1000; // of one request

/** Whether the server has counted only the oldest dead letters. @param {Json} found of `source.groups` */
export const isPartial = (found) => found.is_complete === false;

/** @param {Json} found of `source.groups` */
export const partialNote = (found) =>
  isPartial(found) &&
  h('div', {class: 'foot'}, 'There are too many dead letters to count them all, so these numbers cover only the oldest. Redriving or deleting a group affects only those that were counted.');

/** @param {Selection} selection */
const notesOf = (selection) => (selection.isPartial ? ['Only the oldest dead letters were counted. Newer ones stay, even if they have the same cause.'] : []);

export const REPEAT_NOTE = 'This dead letter has already been redriven, so its subscription would get it a second time.';

/** @param {number} [doubtful] the number of such dead letters */
export const doubtNotes = (doubtful) =>
  doubtful
    ? [`${counted(doubtful, 'dead letter')} may already have been redriven. Another subscription of the dead letter topic is done with its copy, and the server no longer remembers why.`]
    : [];

/** @param {Selection} selection */
const quoteOf = ({names, cause}) =>
  cause ??
  (names &&
    names.slice(0, NAMES_SHOWN).join(', ') +
      (names.length > NAMES_SHOWN ? ` and ${count(names.length - NAMES_SHOWN)} more` : ''));

/** Accounts for each dead letter that the question has named. @param {string} text @param {Selection} selection @param {Done} done */
function resultOf(text, selection, {count: changed, refused: left = 0, why}) {
  const gone = selection.count - changed - left;
  const parts = [
    changed > 0 && text,
    left > 0 && `Skipped ${counted(left, 'dead letter')}. ${why}`,
    gone > 0 && `${counted(gone, 'dead letter')} no longer existed. Someone may have redriven or deleted ${gone === 1 ? 'it' : 'them'}.`,
  ];
  return outcome(parts.filter(Boolean).join(' '), !left && gone <= 0);
}

/** @param {Source} source @param {Selection} selection @param {() => void} [then] */
export function redriveLetters(source, selection, then) {
  const what = counted(selection.count, source.noun);
  return ask({
    title: `Redrive ${what} of ${idOf(source.name)}?`,
    text: source.consequence,
    notes: [...(selection.repeats ? [REPEAT_NOTE] : []), ...rows(selection.notes), ...notesOf(selection)],
    quote: quoteOf(selection),
    action: `Redrive ${what}`,
    async submit() {
      const done = await source.redrive(selection.repeats ? {...selection.which, again: true} : selection.which).finally(then);
      return resultOf(`Redrove ${counted(done.count, source.noun)}.`, selection, done);
    },
  });
}

/** @param {Source} source @param {Selection} selection @param {() => void} [then] */
export function deleteLetters(source, selection, then) {
  const what = counted(selection.count, 'dead letter');
  return ask({
    title: `Delete ${what} of ${idOf(source.name)}?`,
    text: 'Deleted dead letters cannot be restored.',
    notes: [...(source.deletion ? [source.deletion] : []), ...notesOf(selection)],
    quote: quoteOf(selection),
    action: `Delete ${what}`,
    isDangerous: true,
    async submit() {
      const done = await source.remove(selection.which).finally(then);
      return resultOf(`Deleted ${done.only ? `the dead letter ${done.only}` : counted(done.count, 'dead letter')}.`, selection, done);
    },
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
        const which = source.select(found, group.key);
        const selection = which && {
          which,
          count: group.count,
          cause: group.text + (found.filter && `, matching "${found.filter}"`),
          isPartial: isPartial(found),
          notes: doubtNotes(group.doubtful),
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
            group.time && !isPartial(found) && h('small', {}, 'Last seen ', ago(group.time, found.now)),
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

/** @param {Json} found of `source.groups` @param {string} cause @returns {Json | undefined} */
const groupOf = (found, cause) => rows(found.groups).find((group) => group.key === cause);

export class LetterList {
  pager = new Pager();
  /** The key of the group that the table shows; empty: all. */
  cause = parameter('cause');
  /** By id. @type {Map<string, Letter>} */
  selected = new Map();
  portions = new Portions();
  isSearching = false;
  /** @type {Json} */
  found = {};
  /** @type {ReturnType<typeof cache<Json>>} */
  cached = cache(GROUPS_MS);

  /** @param {Source} source */
  constructor(source) {
    this.source = source;
    this.search = new Search('Find dead letters', source.hint, this.restart);
  }

  /** The chosen cause and the search, as the page shows them. */
  get filterText() {
    return [this.cause && (groupOf(this.found, this.cause)?.text ?? this.cause), this.search.value].filter(Boolean).join(', ');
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
      cause,
    } = this;
    const {total, now, note} = await source.state();
    const grouped = await this.cached(`${total} ${filter}`, () => optional(source.groups(filter)));
    const page = grouped.refusal ? {letters: [], next: ''} : await source.list(filter, cause, token, now);
    if (filter !== this.search.value || cause !== this.cause) return; // the next refresh has the new request
    this.turnTo(page, token, (cause ? groupOf(grouped, cause)?.count : grouped.count) > 0);
    this.show({...grouped, ...page, token, filter, cause, now, total, note});
  }

  /** One call reads only a part of the dead letters. If a match is known to exist, the list searches on by itself.
   * @param {{letters?: Letter[], next?: string}} page @param {string} token @param {boolean} hasMatch */
  turnTo(page, token, hasMatch) {
    this.pager.loaded(token, page.next);
    this.isSearching = hasMatch && Boolean(page.next) && !rows(page.letters).length;
    if (this.isSearching) this.pager.skip();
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
          for (const letter of letters) {
            if (chosen === letters.length) this.selected.delete(letter.id);
            else if (this.selected.size < SELECTED_MAX) this.selected.set(letter.id, letter);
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
    const selection = {which: {ids: [id]}, count: 1, names: [name], notes: doubtNotes(letter.isDoubtful ? 1 : 0), repeats: letter.isRedriven};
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
    // The buttons of other causes would seem to belong to the chosen one.
    const groups = rows(found.groups).filter((group) => !found.cause || group.key === found.cause);
    const groupsShown = GROUPS_SHOWN * 4 ** (this.portions.count - 1);
    const which = groups.length > 1 && source.select(found);
    /** @param {Json} group */
    const show = (group) => groups.length > 1 && group.key && button('Show only these', () => this.choose(group.key));
    const missing = `${isPartial(found) ? 'None of the oldest dead letters' : 'No dead letter'} ${found.filter ? 'matches this search' : 'has this cause'}`;
    return card(
      'By cause',
      [
        which &&
          this.bulk(`${isPartial(found) ? 'these' : 'all'} ${count(found.count)}`, {
            which,
            count: found.count,
            cause: found.filter ? `Those that match "${found.filter}"` : undefined,
            isPartial: isPartial(found),
            notes: doubtNotes(groups.reduce((sum, group) => sum + (group.doubtful ?? 0), 0)),
          }),
        found.cause && button('Show all causes', () => this.choose('')),
        this.search.view(),
      ],
      groups.length ? groupsView(source, {...found, groups}, groupsShown, show, this.restart) : !found.letters.length && empty('search', missing),
      found.other_count > 0 &&
        !found.cause &&
        h('div', {class: 'foot'}, `Not shown: ${counted(found.other_count, 'dead letter')} with rarer causes. Use the search to find them.`),
      partialNote(found),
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
            names: [...selected.values()].map(({name}) => name),
            notes: doubtNotes([...selected.values()].filter((each) => each.isDoubtful).length),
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
        empty('search', this.isSearching ? 'Searching…' : 'No dead letter matches on this page'),
      ),
      this.pager.view(null, !letters.length),
    );
  }

  view() {
    const {source, found} = this;
    if (found.refusal) return refused(found);
    const note = found.note && h('p', {class: 'banner info'}, icon('info'), found.note);
    if (!found.total && note) return note;
    if (!found.total)
      return h(
        'div',
        {class: 'card'},
        empty('check', 'No dead letters', `A ${source.noun} appears here when it has failed and is no longer retried.`),
      );
    const matches = found.cause ? (groupOf(found, found.cause)?.count ?? 0) : found.count;
    const isFiltered = found.cause || found.filter;
    const title = !isFiltered
      ? counted(isPartial(found) ? found.total : matches, source.noun)
      : matches
        ? `${isPartial(found) ? 'At least ' : ''}${counted(matches, source.noun)}${found.cause && ' with this cause'}`
        : `Matching ${source.noun}s`;
    const mayHaveMatches = matches > 0 || found.letters.length > 0 || isPartial(found);
    return [note, this.causes(), mayHaveMatches && this.listCard(title)];
  }
}
