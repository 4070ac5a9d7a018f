// SPDX-License-Identifier: Apache-2.0
// The page of the nodes, with a card for each shard: roles, lag and the newest backup.

import {get, notLoaded, optional, rows} from './api.js';
import {errorView} from './dialogs.js';
import {h} from './dom.js';
import {icon} from './icons.js';
import {capitalised, counted, date, span} from './text.js';
import {badge, card, heading, table} from './widgets.js';

/** @type {Record<string, Parameters<typeof badge>>} */
const ROLES = {
  OWNER: ['Owner', 'good'],
  STANDBY: ['Standby', 'good'],
  CATCHING_UP: ['Catching up', 'warn'],
  DISK_FULL: ['Waiting for disk space', 'bad'],
  NEEDS_COPY: ['Needs a copy', 'warn'],
  AHEAD: ['Ahead of the journal', 'bad'],
  ABSENT: ['Absent', 'bad'],
};

/** @param {Admin.NodeGroup} group */
function backupState({cluster, backup_age_seconds}) {
  const age = cluster?.backups?.newest_age_seconds ?? backup_age_seconds;
  return h(
    'span',
    {class: 'soft'},
    age === undefined ? 'No backup' : `Newest backup: ${span(age)} ago`,
    cluster?.backups?.restorable === false && [' ', badge('Not enough to recover if all disks are lost', 'warn')],
  );
}

/**
 * The warnings that a server's data may be incomplete.
 * @param {Admin.NodeGroup} group
 */
export function lossBanners({shard, started_empty, work_missing_since}) {
  const server = shard ? `The shard ${shard}` : 'This server';
  const texts = [];
  if (started_empty) {
    texts.push([
      `${server} started without any data within the last day, although backups of earlier data exist. `,
      'If it has lost its disk, stop it and run ',
      h('code', {}, 'sluice restore'),
      '.',
    ]);
  }
  if (work_missing_since) {
    texts.push([
      `${server} may be missing work that was accepted since ${date(work_missing_since)}. `,
      'The previous server crashed, could not reach the bucket, or is still running. ',
      'Stop it if it is, and send that work again.',
    ]);
  }
  return texts.map((text) => h('p', {class: 'banner warn'}, icon('alert'), h('span', {}, text)));
}

/** @param {Admin.ClusterNode} node */
const nodeRow = ({address, state, behind, version, activity, differences}) => ({
  key: address,
  cells: [
    [
      address,
      activity && h('small', {}, capitalised(activity)),
      differences && h('small', {}, badge('Differs from the owner', 'warn'), ` in ${differences.join(', ')}`),
    ],
    badge(...(ROLES[state] ?? [state, 'calm'])),
    behind === undefined ? '–' : counted(behind, 'record'),
    version || '–',
  ],
});

/** @param {Admin.NodeGroup} group @param {Admin.Shard | undefined} shard */
function groupCard(group, shard) {
  const {cluster, version} = group;
  const title = group.shard ? `Shard ${group.shard}` : cluster ? `Cluster ${cluster.name}` : 'Server';
  const single = {key: '', cells: [shard?.nodes[0]?.address ?? location.host, badge('Single server', 'good'), '–', version]};
  const refusal = shard?.nodes.find((node) => node.version !== undefined)?.problem;
  return [
    lossBanners(group),
    [cluster?.problem, refusal ?? shard?.problem].map((text) => text && errorView(`${title}: ${text}.`)),
    card(
      title,
      backupState(group),
      table(
        title,
        [{title: 'Node', style: 'name'}, {title: 'Role'}, {title: 'Lag'}, {title: 'Version'}],
        cluster?.nodes.map(nodeRow) ?? [single],
        null,
      ),
    ),
  ];
}

/** @returns {import('./live.js').Page} */
export function nodes() {
  /** @type {Admin.Nodes} */
  let all = notLoaded();
  /** @type {Admin.Shard[]} */
  let shards = [];
  return {
    title: 'Nodes',
    section: 'nodes',
    async load() {
      all = await get('/admin/v1/nodes');
      if (all.groups[0]?.shard) shards = rows((await optional(get('/admin/v1/shards'))).shards);
    },
    view: () => [
      heading({title: 'Nodes'}),
      rows(all.unavailable_shards).map(({reason}) => errorView(`${capitalised(reason)}.`)),
      all.groups.map((group) =>
        groupCard(
          group,
          shards.find(({name}) => name === group.shard),
        ),
      ),
    ],
  };
}
