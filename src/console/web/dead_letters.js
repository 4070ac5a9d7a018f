// SPDX-License-Identifier: Apache-2.0
// Dead letters: the causes in all queues and subscriptions that have some, or with the parameter `name` the list of one.

import {optional, queryOverview, rows} from './api.js';
import {Pager, Search} from './controls.js';
import {h} from './dom.js';
import {groupsView, LetterList, partialNote} from './letter_list.js';
import {NO_MATCH} from './lists.js';
import {address, cache, parameter} from './live.js';
import {messageLetters} from './message_letters.js';
import {session} from './session.js';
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
/** @param {string} name */
const sourceOf = (name) => (kindOf(name) === 'queue' ? taskLetters(name) : messageLetters(name));

/** Queues and subscriptions that hold dead letters, those with the most first. @param {Json} request for the overview call */
export async function findLetters(request) {
  const common = {project: session.project, has_dead_letters: true, ...request};
  const [queues, subscriptions] = await Promise.all([
    queryOverview({...common, order_by: 'dead_letters'}),
    queryOverview({...common, kind: 'subscriptions', order_by: 'backlog'}),
  ]);
  return {
    now: queues.now,
    total: queues.dead_letters + subscriptions.backlog,
    next: queues.next_page_token ?? subscriptions.next_page_token,
    holders: [
      ...rows(queues.queues).map(({name, dead_letters: total}) => ({name, total})),
      ...rows(subscriptions.subscriptions).map(({name, backlog: total}) => ({name, total})),
    ],
  };
}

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
        : groupsView(sourceOf(name), {...holder, filter: '', now}, GROUPS_SHOWN, (group) =>
            h('a', {class: 'button', href: address('dead-letters', {name, cause: group.key})}, 'Show'),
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

/** @returns {Page} */
export function deadLetters() {
  const name = parameter('name');
  if (!name) return allLetters();
  const list = new LetterList(sourceOf(name));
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
