// SPDX-License-Identifier: Apache-2.0
// The page of a queue, topic or subscription for a viewer who may not read Sluice's explanation of it, such as one with a role of
// Google. It has only what that role may read, and no action whose confirmation needs the explanation to count what it affects.

import {get, optional, pubsubPath, rows, tasksPath} from './api.js';
import {Pager, Tabs} from './controls.js';
import {h} from './dom.js';
import {HistoryList} from './history_list.js';
import {KeyList} from './key_list.js';
import {address, parameter} from './live.js';
import {may} from './permissions.js';
import {editSubscription, editTopic, publish, SUBSCRIPTION_SETTINGS, TOPIC_SETTINGS} from './pubsub_actions.js';
import {editQueue, QUEUE_SETTINGS, setRunning} from './queue_actions.js';
import {settingsTab} from './settings.js';
import {stateBadge, topicLink} from './tables.js';
import {TaskList} from './task_list.js';
import {capitalised, idOf, placeOf} from './text.js';
import {action, empty, heading, nameCell, refused, searchLink, table} from './widgets.js';

/**
 * @typedef {import('./api.js').Json} Json
 * `permission` allows reading the resource. `tabs` come before its settings. `actions` gets an empty resource without the permission.
 * @typedef {{permission: string, path: (name: string) => string, settings: import('./settings.js').Setting[],
 *   tabs: (name: string) => ConstructorParameters<typeof Tabs>[0], actions: (name: string, resource: Json) => import('./dom.js').Child}} Kind
 */

const PAGE_SIZE = 50;

/** @param {string} topic @returns {import('./live.js').Part} */
function subscriptionsTab(topic) {
  const pager = new Pager();
  /** @type {Json} */
  let page;
  return {
    async load() {
      const {token} = pager;
      page = await optional(get(`${pubsubPath(topic)}/subscriptions?pageSize=${PAGE_SIZE}&pageToken=${encodeURIComponent(token)}`));
      pager.loaded(token, page.nextPageToken);
    },
    view() {
      const list = rows(page.subscriptions).map((name) => ({key: name, cells: [nameCell('subscription', name)]}));
      const otherwise = page.refusal ? refused(page) : empty('subscription', pager.token ? 'There are no more subscriptions' : 'No subscriptions');
      return h('div', {class: 'card'}, table('Subscriptions', [{title: 'Subscription', style: 'wide'}], list, otherwise), pager.view());
    },
  };
}

/** @type {Record<import('./lists.js').Noun, Kind>} */
const KINDS = {
  queue: {
    permission: 'cloudtasks.queues.get',
    path: tasksPath,
    settings: QUEUE_SETTINGS,
    tabs: (name) => ({
      tasks: ['Tasks', () => new TaskList(name, () => true), ['cloudtasks.tasks.list', name]],
      keys: ['Keys', () => new KeyList(name), ['sluice.keys.list', name]],
      history: ['History', () => new HistoryList(name), ['cloudtasks.tasks.list', name]],
    }),
    actions: (name, {state}) => [
      searchLink({name}),
      state === 'RUNNING'
        ? action(['cloudtasks.queues.pause', name], 'Pause', () => setRunning(name, false), {icon: 'pause'})
        : action(['cloudtasks.queues.resume', name], 'Resume', () => setRunning(name, true), {icon: 'play', style: 'primary'}),
      action(['cloudtasks.queues.update', name], 'Edit', () => editQueue(name), {icon: 'edit'}),
    ],
  },
  topic: {
    permission: 'pubsub.topics.get',
    path: pubsubPath,
    settings: TOPIC_SETTINGS,
    tabs: (name) => ({subscriptions: ['Subscriptions', () => subscriptionsTab(name), ['pubsub.topics.get', name]]}),
    actions: (name) => [
      action(['pubsub.topics.publish', name], 'Publish', () => publish(name), {icon: 'send', style: 'primary'}),
      action(['pubsub.topics.update', name], 'Edit', () => editTopic(name), {icon: 'edit'}),
    ],
  },
  subscription: {
    permission: 'pubsub.subscriptions.get',
    path: pubsubPath,
    settings: SUBSCRIPTION_SETTINGS,
    tabs: () => ({}),
    actions: (name) => action(['pubsub.subscriptions.update', name], 'Edit', () => editSubscription(name), {icon: 'edit'}),
  },
};

/** @param {import('./lists.js').Noun} noun @returns {import('./live.js').Page} */
export function publicPage(noun) {
  const kind = KINDS[noun];
  const name = parameter('name');
  const section = `${noun}s`;
  const tabs = new Tabs({...kind.tabs(name), settings: ['Settings', () => settingsTab(kind.settings, () => kind.path(name)), [kind.permission, name]]});
  /** @type {any} */
  let resource;
  return {
    title: idOf(name),
    section,
    async load() {
      // If there is no tab either, the server's refusal names the missing permission.
      [resource] = await Promise.all([may([kind.permission, name]) || !tabs.part ? get(kind.path(name)) : {}, tabs.load()]);
    },
    view: () => [
      heading({
        title: idOf(name),
        badge: noun === 'queue' && resource.state && stateBadge(resource.state),
        trail: [h('a', {href: address(section)}, capitalised(section)), placeOf(name), ...(resource.topic ? [h('span', {}, 'Topic ', topicLink(resource))] : [])],
        about: `Your role does not show the health and statistics of this ${noun}. The role "reader" does.`,
        actions: kind.actions(name, resource),
      }),
      tabs.view(),
    ],
  };
}
