// SPDX-License-Identifier: Apache-2.0
// Finds the queues and subscriptions that hold dead letters. Several subscriptions can hold copies of one dead letter, and the
// server says in which of them it counts.

import {explainSubscription, get, optional, pubsubPath, query, queryOverview, rows} from './api.js';
import {prepare} from './dialogs.js';
import {act, go} from './live.js';
import {mayHere} from './permissions.js';
import {session} from './session.js';
import {projectOf} from './text.js';
import {button} from './widgets.js';

/** The subscriptions that are searched for the dead letters of one source. */
const SEARCHED_MAX = 20;
const LISTED_MAX = 500;

/** The dead letters that count in a subscription, or in all that an overview lists.
 * @param {{backlog: number, duplicate_dead_letters?: number | null}} holder */
export const letterCount = ({backlog, duplicate_dead_letters: duplicates}) => Math.max(0, backlog - (duplicates ?? 0));

/** Queues and subscriptions that hold dead letters, those with the most first. @param {import('./api.js').Json} request for the overview call */
export async function findLetters(request) {
  const common = {project: session.project, has_dead_letters: true, ...request};
  const [queues, subscriptions] = await Promise.all([
    queryOverview({...common, order_by: 'dead_letters'}),
    queryOverview({...common, kind: 'subscriptions', order_by: 'backlog'}),
  ]);
  return {
    now: queues.now,
    total: queues.dead_letters + letterCount(subscriptions),
    next: queues.next_page_token ?? subscriptions.next_page_token,
    holders: [
      ...rows(queues.queues).map(({name, dead_letters: total}) => ({name, total})),
      ...rows(subscriptions.subscriptions).map((row) => ({name: row.name, total: letterCount(row)})),
    ],
  };
}

/** The subscriptions that may hold dead letters of a source, the likeliest first. Its dead letter topic may have changed, so that
 * topic's subscriptions are not enough. @param {string} source @param {string} [topic] */
async function candidatesOf(source, topic) {
  const request = {kind: 'subscriptions', has_dead_letters: true, project: session.viewer?.all_projects ? '' : projectOf(source), page_size: LISTED_MAX};
  const holders = mayHere('sluice.resources.overview') ? rows((await optional(queryOverview(request))).subscriptions) : [];
  /** @type {string[]} */
  const ofTopic = topic ? rows((await optional(get(`${pubsubPath(topic)}/subscriptions`))).subscriptions) : [];
  const known = holders.filter((each) => rows(each.dead_letters_of).includes(source));
  return [...new Set([...known.map(({name}) => name), ...ofTopic, ...holders.map(({name}) => name)])];
}

/** The subscriptions that hold dead letters of a source. `isComplete` is false if there may be others.
 * @param {string} source @param {string} [filter] the text that they must contain */
export async function findHolders(source, filter = '') {
  const {now, dead_letters: policy} = await explainSubscription(source);
  const candidates = await candidatesOf(source, policy?.topic);
  const pages = await Promise.all(
    candidates.slice(0, SEARCHED_MAX).map((subscription) => optional(query('messages:peek', {subscription, source, filter, distinct: true, page_size: 1}))),
  );
  return {
    now,
    // A long backlog that one call has not read to its end may have some too.
    names: candidates.filter((_, i) => pages[i]?.messages?.length || pages[i]?.next_after),
    isComplete: candidates.length <= SEARCHED_MAX && pages.every((page) => !page.refusal || page.isMissing),
  };
}

/** A button that opens the dead letters of a subscription, wherever they wait.
 * @param {string} text @param {string} source @param {string} [find] what to search for */
export const lettersButton = (text, source, find = '') =>
  button(text, () =>
    act(async () => {
      const {names} = await prepare(findHolders(source, find));
      go('dead-letters', names.length === 1 ? {name: names[0], cause: source, find} : {source, find});
    }),
  );
