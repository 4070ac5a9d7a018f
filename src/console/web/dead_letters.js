// SPDX-License-Identifier: Apache-2.0
// Dead letters: the causes in all queues and subscriptions that have some, or with the parameter `name` the list of one.
// With the parameter `source`, the page shows where the dead letters of that subscription wait.

import {optional, rows} from './api.js';
import {Pager, Search} from './controls.js';
import {h} from './dom.js';
import {findHolders, findLetters} from './letter_holders.js';
import {groupsView, isPartial, LetterList, partialNote} from './letter_list.js';
import {NO_MATCH} from './lists.js';
import {address, cache, parameter} from './live.js';
import {messageLetters} from './message_letters.js';
import {taskLetters} from './task_letters.js';
import {counted, idOf, placeOf} from './text.js';
import {card, empty, heading, link, refused} from './widgets.js';

/**
 * @typedef {import('./api.js').Json} Json
 * @typedef {import('./live.js').Page} Page
 */

/** Of each kind. Grouping reads thousands of dead letters of each. */
const PAGE_SIZE = 5;
const GROUPS_SHOWN = 3;
const GROUPS_MS = 10_000;

/** @param {string} name */
const kindOf = (name) => (name.split('/')[2] === 'subscriptions' ? 'subscription' : 'queue');
/** @param {string} name @param {boolean} [distinct] */
const sourceOf = (name, distinct) => (kindOf(name) === 'queue' ? taskLetters(name) : messageLetters(name, undefined, distinct));

/** @param {Json} holder with its groups @param {string} now */
function holderCard(holder, now) {
  const {name} = holder;
  const more = rows(holder.groups).length - GROUPS_SHOWN;
  return h(
    'div',
    {key: name},
    card(
      [link(kindOf(name), name), h('small', {}, `${kindOf(name)} in ${placeOf(name)}`)],
      link('dead-letters', name, `${counted(holder.total, 'dead letter')}${more > 0 ? `, ${counted(more, 'more cause')}` : ''}`),
      holder.refusal
        ? refused(holder)
        : groupsView(sourceOf(name), {filter: '', ...holder, now}, GROUPS_SHOWN, (group) =>
            h('a', {class: 'button', href: address('dead-letters', {name, cause: group.key, find: holder.filter})}, 'Show'),
          ),
      partialNote(holder),
    ),
  );
}

/** @returns {Page} */
function allLetters() {
  const pager = new Pager();
  const search = new Search('Find queues and subscriptions', 'Find a queue or subscription', pager.restart);
  /** @type {ReturnType<typeof cache<Json[]>>} */
  const cached = cache(GROUPS_MS);
  /** @type {Json} */
  let found;
  return {
    title: 'Dead letters',
    section: 'dead-letters',
    async load() {
      const {token} = pager;
      const {holders, now, next} = await findLetters({filter: search.value, page_size: PAGE_SIZE, page_token: token});
      found = {
        now,
        holders: await cached(holders.map(({name}) => name).join(), () =>
          Promise.all(holders.map(async (each) => ({...each, ...(await optional(sourceOf(each.name).groups('')))}))),
        ),
      };
      pager.loaded(token, next);
    },
    view: () => [
      heading({
        title: 'Dead letters',
        about: 'Tasks and messages that have failed and are no longer retried, grouped by cause.',
        actions: search.view(),
      }),
      found.holders.length
        ? rows(found.holders).map((holder) => holderCard(holder, found.now))
        : h(
            'div',
            {class: 'card'},
            search.value || pager.token
              ? NO_MATCH
              : empty('check', 'No dead letters', 'A task appears here when it has failed and is no longer retried. So does a failed message, if its subscription has a dead letter topic.'),
          ),
      pager.view(),
    ],
  };
}

/** @param {string} source @param {string} filter @returns {Page} */
function lettersOfSource(source, filter) {
  const title = `Dead letters from ${idOf(source)}`;
  /** @type {Awaited<ReturnType<typeof findHolders>>} */
  let found;
  /** @type {Json[]} */
  let holders;
  /** @param {string} name */
  const read = async (name) => {
    const all = await optional(messageLetters(name).groups(filter));
    const groups = rows(all.groups).filter((group) => group.key === source);
    return {...all, name, filter, groups, total: groups[0]?.count ?? 0};
  };
  return {
    title,
    section: 'dead-letters',
    refreshMs: GROUPS_MS,
    async load() {
      found = await findHolders(source, filter);
      holders = (await Promise.all(found.names.map(read))).filter((each) => each.total || isPartial(each));
    },
    view: () => [
      heading({
        title,
        trail: [h('a', {href: address('dead-letters')}, 'Dead letters'), placeOf(source), link('subscription', source)],
        about: [filter && `Only those that match "${filter}". `, !found.isComplete && 'Not all subscriptions could be searched, so there may be others.'],
      }),
      holders.length
        ? holders.map((holder) => holderCard(holder, found.now))
        : h('div', {class: 'card'}, empty('search', 'No dead letter was found', 'Dead letters that were redriven, acknowledged or deleted, or that have expired, are not listed.')),
    ],
  };
}

/** @returns {Page} */
export function deadLetters() {
  if (parameter('source')) return lettersOfSource(parameter('source'), parameter('find'));
  const name = parameter('name');
  if (!name) return allLetters();
  const list = new LetterList(sourceOf(name, !parameter('copies')));
  const title = `Dead letters of ${idOf(name)}`;
  return {
    title,
    section: 'dead-letters',
    load: () => list.load(),
    view: () => [
      heading({title, trail: [h('a', {href: address('dead-letters')}, 'Dead letters'), placeOf(name), link(kindOf(name), name)]}),
      list.view(),
    ],
  };
}
