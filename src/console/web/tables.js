// SPDX-License-Identifier: Apache-2.0
// Tables of queues and subscriptions, from rows of the overview call.

import {h} from './dom.js';
import {letterCount} from './letter_holders.js';
import {setRunning} from './queue_actions.js';
import {between, capitalised, count, idOf, rate, rateLimit, span} from './text.js';
import {headlineOf, statusBadge, statusOf} from './why.js';
import {action, badge, link, nameCell, table} from './widgets.js';

/**
 * @typedef {import('./dom.js').Child} Child
 */

/** @param {number} n */
const figure = (n) => h('span', {class: !n && 'soft'}, count(n));

/** @param {Admin.Queue} queue */
export const queueRate = (queue) => rate(queue.executed_last_minute / 60);

/** The state of a queue in Google's API, which says nothing about its health. @param {string} state */
export const stateBadge = (state) => badge(capitalised(state.toLowerCase()), state === 'RUNNING' ? 'info' : 'calm');

/** @param {Admin.Queue[]} queues @param {Child} otherwise */
export const queueTable = (queues, otherwise) =>
  table(
    'Queues',
    [
      {title: 'Queue', style: 'name'},
      {title: 'Status'},
      {title: 'Why', style: 'wide'},
      {title: 'Backlog', style: 'n'},
      {title: 'In flight', style: 'n'},
      {title: 'Rate', style: 'n'},
      {title: 'Dead letters', style: 'n'},
      {title: 'Actions', style: 'tools'},
    ],
    queues.map((row) => {
      const isPaused = row.state !== 'RUNNING';
      return {
        key: row.name,
        cells: [
          nameCell('queue', row.name, row.shard),
          statusBadge(statusOf(row)),
          headlineOf(row),
          figure(row.tasks),
          figure(row.in_flight),
          [queueRate(row), h('small', {}, `of ${rateLimit(row.max_dispatches_per_second)}`)],
          row.dead_letters ? link('dead-letters', row.name, h('span', {class: 'count'}, count(row.dead_letters))) : figure(0),
          action(['cloudtasks.queues.pause', row.name], '', () => setRunning(row.name, isPaused), {
            icon: isPaused ? 'play' : 'pause',
            style: 'quiet',
            label: `${isPaused ? 'Resume' : 'Pause'} ${idOf(row.name)}`,
          }),
        ],
      };
    }),
    otherwise,
  );

/** The server only counts deliveries: a rate is the difference between two refreshes. */
export class DeliveryRates {
  /** @type {Map<string, {delivered: number, now: string, text: string}>} */
  last = new Map();

  /** @param {Admin.Subscription[]} subscriptions */
  measure(subscriptions) {
    this.last = new Map(
      subscriptions.map(({name, now, since_start: {delivered}}) => {
        const last = this.last.get(name);
        if (!last || delivered < last.delivered) return [name, {delivered, now, text: '–'}];
        const seconds = between(last.now, now);
        return [name, seconds < 1 ? last : {delivered, now, text: rate((delivered - last.delivered) / seconds)}];
      }),
    );
  }
}

/** The age of the oldest message. @param {Admin.Subscription} subscription */
export const oldestOf = ({oldest_unacked_time: time, now}) => (time ? span(between(time, now)) : '–');

/** @param {{topic: string}} subscription */
export const topicLink = ({topic}) => (topic.includes('/') ? link('topic', topic) : 'Deleted');

/** @param {Admin.Subscription[]} subscriptions @param {DeliveryRates} rates @param {Child} otherwise */
export const subscriptionTable = (subscriptions, rates, otherwise) =>
  table(
    'Subscriptions',
    [
      {title: 'Subscription', style: 'name'},
      {title: 'Status'},
      {title: 'Why', style: 'wide'},
      {title: 'Topic', style: 'key'},
      {title: 'Backlog', style: 'n'},
      {title: 'Leased', style: 'n'},
      {title: 'Oldest', style: 'n'},
      {title: 'Rate', style: 'n'},
      {title: 'Receivers', style: 'n'},
    ],
    subscriptions.map((row) => ({
      key: row.name,
      cells: [
        nameCell('subscription', row.name, row.shard),
        statusBadge(statusOf(row)),
        row.dead_letters_of && letterCount(row) ? link('dead-letters', row.name, 'Holds dead letters') : headlineOf(row),
        topicLink(row),
        figure(row.backlog),
        figure(row.leased),
        oldestOf(row),
        rates.last.get(row.name)?.text ?? '–',
        row.push ? 'Push' : figure(row.receiver_count),
      ],
    })),
    otherwise,
  );
