// SPDX-License-Identifier: Apache-2.0
// The overview's list of what occupies the most disk space.

import {h} from './dom.js';
import {idOf, placeOf, size} from './text.js';
import {card, link, table} from './widgets.js';

/** @param {Admin.SpaceHolder} holder */
function contents({kind, held_by}) {
  if (kind === 'history') return 'Finished tasks of all queues';
  if (kind === 'queue') return 'Tasks, dead letters and reserved names';
  if (!held_by) return 'Retained messages';
  return held_by.includes('/snapshots/')
    ? `Messages kept for the snapshot ${idOf(held_by)}`
    : ['Messages kept for the subscription ', link('subscription', held_by)];
}

/** @param {Admin.SpaceHolder} holder */
const nameCell = ({kind, resource}) =>
  resource ? [link(kind, resource), h('small', {}, `${kind} in ${placeOf(resource)}`)] : 'History';

/** @param {Admin.SpaceHolder[]} holders */
export const spaceCard = (holders) =>
  card(
    'Disk space',
    h('span', {class: 'soft'}, 'What uses the most, updated every 30 seconds'),
    table(
      'Disk space',
      [{title: 'Resource', style: 'name'}, {title: 'Size'}, {title: 'Contents', style: 'wide'}],
      [...holders]
        .sort((a, b) => b.bytes - a.bytes)
        .map((holder, index) => ({key: String(index), cells: [nameCell(holder), size(holder.bytes), contents(holder)]})),
      null,
    ),
  );
