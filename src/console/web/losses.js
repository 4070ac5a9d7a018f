// SPDX-License-Identifier: Apache-2.0
// The overview's list of work that was removed although nobody requested it.

import {h} from './dom.js';
import {between, counted, idOf, placeOf} from './text.js';
import {ago, card, link, table} from './widgets.js';

/** @type {Record<string, string>} */
const CAUSES = {
  'task exhausted': 'The last attempt failed, and was not retried',
  'task expired': "Not delivered within the queue's task TTL",
  'dead_letter evicted': 'Deleted to make room for newer dead letters',
  'dead_letter expired': 'Deleted after the time for which dead letters are kept',
  'message expired': "Not acknowledged within the subscription's retention",
  'message subscription_expired': 'The subscription expired because it was not used',
  'message lost': 'Stored in a damaged part of the log',
  'message no_subscription': 'The topic had no subscription',
};

/** Leaves out the tasks that a redrive has put back into their queue. If one fails again, the server counts it again.
 * @param {Admin.Loss[]} losses */
export const withoutRedriven = (losses) =>
  losses.map((loss) => ({...loss, count: loss.count - (loss.redriven ?? 0)})).filter(({count}) => count > 0);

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
    h('span', {class: 'soft'}, 'In the last 7 days, or since the server started'),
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
