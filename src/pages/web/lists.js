// SPDX-License-Identifier: Apache-2.0
// The pages "Queues", "Subscriptions" and "Topics".

import {explainTopic, get, optional, pubsubPath, queryOverview, rows, unavailableShards} from './api.js';
import {Choice, Pager, Search} from './controls.js';
import {h} from './dom.js';
import {cache} from './live.js';
import {createSubscription, createTopic} from './pubsub_actions.js';
import {createQueue} from './queue_actions.js';
import {session, shownProjects} from './session.js';
import {DeliveryRates, queueTable, subscriptionTable} from './tables.js';
import {count, counted, idOf, Problem} from './text.js';
import {action, ago, empty, heading, nameCell, searchLink, table} from './widgets.js';

/**
 * @typedef {import('./api.js').Json} Json
 * @typedef {import('./live.js').Page} Page
 */

const PAGE_SIZE = 50;
/** Each topic of a page costs a call. */
const TOPICS_PAGE_SIZE = 20;
const TOPICS_MS = 10_000;
const TOPIC_CALLS_MAX = 50;

export const NO_MATCH = empty('search', 'Nothing matches this search');
const PURPOSES = {
  queue: 'A queue sends HTTP requests at the rate that you choose, and retries those that fail.',
  topic: 'A topic passes each published message to all of its subscriptions.',
  subscription: 'A subscription keeps each message of a topic until a receiver acknowledges it.',
};

/** In place of a list without rows. @param {keyof typeof PURPOSES} noun @param {Search} search @param {Pager} pager */
function nothingOf(noun, search, pager) {
  if (pager.token) return empty('search', `There are no more ${noun}s`);
  return search.value ? NO_MATCH : empty(noun, `No ${noun}s yet`, PURPOSES[noun]);
}

/** @param {string} noun @param {() => Promise<string | void>} create */
const createButton = (noun, create) =>
  action([`${noun === 'queue' ? 'cloudtasks' : 'pubsub'}.${noun}s.create`], `Create ${noun}`, create, {icon: 'plus', style: 'primary'});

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
        heading({
          title,
          actions: [
            isQueues && searchLink({}),
            createButton(noun, isQueues ? createQueue : createSubscription),
          ],
        }),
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

export const queues = () =>
  overviewList('queue', {
    name: 'By name',
    status: 'Failing first',
    backlog: 'Largest backlog first',
    oldest: 'Due first',
    rate: 'Busiest first',
    dead_letters: 'Most dead letters first',
  });
export const subscriptions = () =>
  overviewList('subscription', {name: 'By name', backlog: 'Largest backlog first', oldest: 'Oldest message first'});

/** The names of the topics in the projects shown. The API can neither search them nor list several projects. */
export async function listTopics() {
  /** @type {string[]} */
  const names = [];
  let calls = 0;
  /** @param {unknown} error */
  const skipIfShardIsDown = (error) => {
    // The banner of the page names the shard.
    if (error instanceof Problem && error.status === 503 && unavailableShards.length) return {};
    throw error;
  };
  for (const project of new Set([...shownProjects(), ...(session.viewer?.all_projects ? [session.project || 'local'] : [])])) {
    let token = '';
    do {
      if (++calls > TOPIC_CALLS_MAX) return {names, isComplete: false};
      const path = `${pubsubPath(`projects/${project}`)}/topics?pageSize=1000&pageToken=${encodeURIComponent(token)}`;
      /** @type {Json} */
      const page = await get(path).catch(skipIfShardIsDown);
      names.push(...rows(page.topics).map((each) => each.name));
      token = page.nextPageToken;
    } while (token);
  }
  return {names, isComplete: true};
}

/** @returns {Page} */
export function topics() {
  const pager = new Pager();
  const search = new Search('Find topics', 'Find by name', pager.restart);
  /** @type {ReturnType<typeof cache<Awaited<ReturnType<typeof listTopics>>>>} */
  const cached = cache(TOPICS_MS);
  /** @type {import('./api.js').Optional<Admin.Topic>[]} */
  let shown;
  let total = '';
  return {
    title: 'Topics',
    section: 'topics',
    async load() {
      const {token} = pager;
      const {names, isComplete} = await cached(shownProjects().join(), listTopics);
      const matches = names.filter((name) => idOf(name).toLowerCase().includes(idOf(search.value).toLowerCase()));
      const end = Number(token) + TOPICS_PAGE_SIZE;
      shown = await Promise.all(
        matches.slice(Number(token), end).map(async (name) => ({...(await optional(explainTopic(name))), name})),
      );
      total = counted(matches.length, 'topic') + (isComplete ? '' : ' so far. Choose a project to see all of its topics.');
      pager.loaded(token, end < matches.length ? String(end) : '');
    },
    view: () => [
      heading({title: 'Topics', actions: createButton('topic', createTopic)}),
      h(
        'div',
        {class: 'card'},
        h('div', {class: 'head'}, search.view()),
        table(
          'Topics',
          [
            {title: 'Topic', style: 'name'},
            {title: 'Subscriptions', style: 'wide'},
            {title: 'Messages published', style: 'n'},
            {title: 'Last published', style: 'n'},
          ],
          shown.map((row) => ({
            key: row.name,
            cells: row.refusal
              ? [nameCell('topic', row.name), '–', '–', '–']
              : [
                  nameCell('topic', row.name),
                  row.subscriptions
                    ? count(row.subscriptions)
                    : row.retention.effective === '0s'
                      ? 'None: its messages are dropped'
                      : 'None',
                  count(row.messages_published),
                  ago(row.last_publish_time, row.now),
                ],
          })),
          nothingOf('topic', search, pager),
        ),
        pager.view(shown.length > 0 && total),
      ),
    ],
  };
}
