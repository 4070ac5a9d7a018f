// SPDX-License-Identifier: Apache-2.0
// The overview's list of work that was removed although nobody requested it.

import {h} from './dom.js';
import {between, counted, idOf, placeOf} from './text.js';
import {ago, card, link, table} from './widgets.js';

/** @type {Record<string, string>} */
const CAUSES = {
  'task exhausted': 'The last attempt failed',
  'task expired': "Older than the queue's task TTL",
  'dead_letter evicted': "The queue's dead letters reached their limit",
  'dead_letter expired': 'Older than the dead letter TTL',
  'message expired': "Not acknowledged within the subscription's retention",
  'message subscription_expired': 'The subscription expired because it was not used',
  'message lost': 'Stored in a damaged part of the log',
  'message no_subscription': 'The topic had no subscription',
};

/** @param {Admin.Loss} loss */
function resourceCell({resource, reason}) {
  const kind = resource.split('/').slice(-2)[0].slice(0, -1);
  const name = reason === 'subscription_expired' ? idOf(resource) : link(kind, resource);
  return [name, h('small', {}, `${kind} in ${placeOf(resource)}`)];
}

/** @param {Admin.Loss[]} losses @param {string} now */
export const lossesCard = (losses, now) =>
  card(
    'Not delivered',
    h('span', {class: 'soft'}, 'Last 7 days, since the server started'),
    table(
      'Not delivered',
      [{title: 'Resource', style: 'name'}, {title: 'Removed'}, {title: 'Why', style: 'wide'}, {title: 'Most recently'}],
      [...losses]
        .sort((a, b) => between(a.last_time, b.last_time))
        .map((loss) => ({
          key: `${loss.resource} ${loss.kind} ${loss.reason}`,
          cells: [
            resourceCell(loss),
            counted(loss.count, loss.kind.replace('_', ' ')),
            CAUSES[`${loss.kind} ${loss.reason}`] ?? loss.reason,
            ago(loss.last_time, now),
          ],
        })),
      null,
    ),
  );
