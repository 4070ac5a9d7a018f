// SPDX-License-Identifier: Apache-2.0
// The pages "Queues", "Subscriptions" and "Topics".

import {explainTopic, get, optional, pubsubPath, queryOverview, rows, tasksPath, unavailableShards} from './api.js';
import {Choice, Pager, Search} from './controls.js';
import {h} from './dom.js';
import {cache} from './live.js';
import {may, mayExplain, mayHere} from './permissions.js';
import {createSubscription, createTopic} from './pubsub_actions.js';
import {createQueue} from './queue_actions.js';
import {session, shownProjects} from './session.js';
import {DeliveryRates, queueTable, stateBadge, subscriptionTable, topicLink} from './tables.js';
import {capitalised, count, counted, durationText, idOf, Problem, rateLimit} from './text.js';
import {action, ago, empty, heading, nameCell, searchLink, table} from './widgets.js';

/**
 * @typedef {import('./api.js').Json} Json
 * @typedef {import('./dom.js').Child} Child
 * @typedef {import('./live.js').Page} Page
 * @typedef {'queue' | 'topic' | 'subscription'} Noun
 */

const PAGE_SIZE = 50;
/** Each topic of a page costs a call. */
const PUBLIC_PAGE_SIZE = 20;
const LIST_MS = 10_000;
const LIST_CALLS_MAX = 50;

export const NO_MATCH = empty('search', 'Nothing matches this search');
const PURPOSES = {
  queue: 'A queue sends HTTP requests at the rate that you choose, and retries those that fail.',
  topic: 'A topic passes each published message to all of its subscriptions.',
  subscription: 'A subscription keeps each message of a topic until a receiver acknowledges it.',
};

/** In place of a list without rows. @param {Noun} noun @param {Search} search @param {Pager} pager */
function nothingOf(noun, search, pager) {
  if (pager.token) return empty('search', `There are no more ${noun}s`);
  return search.value ? NO_MATCH : empty(noun, `No ${noun}s yet`, PURPOSES[noun]);
}

/** @param {Noun} noun */
function listHeading(noun) {
  const create = {queue: createQueue, topic: createTopic, subscription: createSubscription}[noun];
  const permission = `${noun === 'queue' ? 'cloudtasks' : 'pubsub'}.${noun}s.create`;
  return heading({
    title: capitalised(`${noun}s`),
    actions: [noun === 'queue' && searchLink({}), action([permission], `Create ${noun}`, create, {icon: 'plus', style: 'primary'})],
  });
}

/** @param {'queue' | 'subscription'} noun @param {Record<string, string>} orders @returns {Page} */
function overviewList(noun, orders) {
  const kind = `${noun}s`;
  const isQueues = noun === 'queue';
  const title = isQueues ? 'Queues' : 'Subscriptions';
  const pager = new Pager();
  const search = new Search(`Find ${kind}`, 'Find by name', pager.restart);
  const order = new Choice('Order', orders, pager.restart);
  const rates = new DeliveryRates();
  /** @type {import('./api.js').Overview} */
  let found;
  return {
    title,
    section: kind,
    async load() {
      const {token} = pager;
      found = await queryOverview({
        kind,
        project: session.project,
        filter: search.value,
        order_by: order.value,
        page_size: PAGE_SIZE,
        page_token: token,
      });
      pager.loaded(token, found.next_page_token);
      rates.measure(rows(found.subscriptions));
    },
    view() {
      const otherwise = nothingOf(noun, search, pager);
      return [
        listHeading(noun),
        h(
          'div',
          {class: 'card'},
          h('div', {class: 'head'}, search.view(), order.list()),
          isQueues ? queueTable(found.queues, otherwise) : subscriptionTable(found.subscriptions, rates, otherwise),
          pager.view(
            found.count > 0 &&
              `${counted(found.count, noun)} with ${isQueues ? counted(found.tasks, 'task') : counted(found.backlog, 'message')}`,
          ),
        ),
      ];
    },
  };
}

/** @param {'queue' | 'subscription'} noun @param {Record<string, string>} orders */
const resourceList = (noun, orders) => (mayHere('sluice.resources.overview') ? overviewList(noun, orders) : publicList(noun));

export const queues = () =>
  resourceList('queue', {
    name: 'By name',
    status: 'Failing first',
    backlog: 'Largest backlog first',
    oldest: 'Due first',
    rate: 'Busiest first',
    dead_letters: 'Most dead letters first',
  });
export const subscriptions = () =>
  resourceList('subscription', {name: 'By name', status: 'Failing first', backlog: 'Largest backlog first', oldest: 'Oldest message first'});

/** The resources of the projects shown, from Google's APIs, which can neither search them nor list several projects.
 * @param {Noun} noun */
export async function listAll(noun) {
  let calls = 0;
  /** @param {unknown} error */
  const skipIfShardIsDown = (error) => {
    // The banner of the page names the shard.
    if (error instanceof Problem && error.status === 503 && unavailableShards.length) return {};
    throw error;
  };
  /** @param {string[]} parents their paths @param {string} collection */
  async function read(parents, collection) {
    /** @type {({name: string} & Json)[]} */
    const list = [];
    for (const parent of parents) {
      let token = '';
      do {
        if (++calls > LIST_CALLS_MAX) return list;
        /** @type {Json} */
        const page = await get(`${parent}/${collection}?pageSize=1000&pageToken=${encodeURIComponent(token)}`).catch(skipIfShardIsDown);
        list.push(...rows(page[collection]));
        token = page.nextPageToken;
      } while (token);
    }
    return list;
  }
  const projects = [...new Set([...shownProjects(), ...(session.viewer?.all_projects ? [session.project || 'local'] : [])])].map((id) => `projects/${id}`);
  const parents = noun === 'queue' ? (await read(projects.map(tasksPath), 'locations')).map(({name}) => tasksPath(name)) : projects.map(pubsubPath);
  const resources = await read(parents, `${noun}s`);
  return {resources, isComplete: calls <= LIST_CALLS_MAX};
}

/** The names of the topics in the projects shown. */
export async function listTopics() {
  const {resources, isComplete} = await listAll('topic');
  return {names: resources.map(({name}) => name), isComplete};
}

/** @param {string} name */
async function topicCells(name) {
  const topic = mayExplain(name) && (await optional(explainTopic(name)));
  if (!topic || topic.refusal) return ['–', '–', '–'];
  const none = topic.retention.effective === '0s' ? 'None: its messages are dropped' : 'None';
  return [topic.subscriptions ? count(topic.subscriptions) : none, count(topic.messages_published), ago(topic.last_publish_time, topic.now)];
}

/** The columns that follow the name, and their cells. @typedef {[import('./widgets.js').Column[], (resource: any) => Child[] | Promise<Child[]>]} Details */
/** @type {Record<Noun, () => Details>} */
const DETAILS = {
  queue: () => [
    [{title: 'State', style: 'wide'}, {title: 'Rate limit', style: 'n'}],
    ({state, rateLimits}) => [stateBadge(state), rateLimit(rateLimits.maxDispatchesPerSecond)],
  ],
  subscription: () => [
    [{title: 'Topic', style: 'wide'}, {title: 'Delivery'}],
    (subscription) => [topicLink(subscription), subscription.pushConfig?.pushEndpoint ? 'Push' : 'Pull'],
  ],
  topic: () =>
    may(['sluice.resources.explain'])
      ? [[{title: 'Subscriptions', style: 'wide'}, {title: 'Messages published', style: 'n'}, {title: 'Last published', style: 'n'}], ({name}) => topicCells(name)]
      : [[{title: 'Retention', style: 'wide'}], ({messageRetentionDuration: time}) => [time ? durationText(parseFloat(time)) : 'None']],
};

/** A list from Google's APIs: of topics, which the overview call lacks, or for a viewer who may not make that call.
 * @param {Noun} noun @returns {Page} */
function publicList(noun) {
  const title = capitalised(`${noun}s`);
  const pager = new Pager();
  const search = new Search(`Find ${noun}s`, 'Find by name', pager.restart);
  const [columns, cellsOf] = DETAILS[noun]();
  /** @type {ReturnType<typeof cache<Awaited<ReturnType<typeof listAll>>>>} */
  const cached = cache(LIST_MS);
  /** @type {import('./widgets.js').Row[]} */
  let shown;
  let total = '';
  return {
    title,
    section: `${noun}s`,
    async load() {
      const {token} = pager;
      const {resources, isComplete} = await cached(shownProjects().join(), () => listAll(noun));
      const matches = resources.filter(({name}) => idOf(name).toLowerCase().includes(idOf(search.value).toLowerCase()));
      const end = Number(token) + PUBLIC_PAGE_SIZE;
      shown = await Promise.all(
        matches.slice(Number(token), end).map(async (each) => ({key: each.name, cells: [nameCell(noun, each.name), ...(await cellsOf(each))]})),
      );
      total = counted(matches.length, noun) + (isComplete ? '' : ` so far. Choose a project to see all of its ${noun}s.`);
      pager.loaded(token, end < matches.length ? String(end) : '');
    },
    view: () => [
      listHeading(noun),
      h(
        'div',
        {class: 'card'},
        h('div', {class: 'head'}, search.view()),
        table(title, [{title: capitalised(noun), style: 'name'}, ...columns], shown, nothingOf(noun, search, pager)),
        pager.view(shown.length > 0 && total),
      ),
    ],
  };
}

export const topics = () => publicList('topic');
