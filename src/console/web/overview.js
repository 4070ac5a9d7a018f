// SPDX-License-Identifier: Apache-2.0
// Overview: what needs attention and why, the activity of the server, and the queues and subscriptions that matter most.

import {get, notLoaded, optional, query, queryOverview, rows} from './api.js';
import {failureText} from './attempts.js';
import {Charts} from './charts.js';
import {h} from './dom.js';
import {icon} from './icons.js';
import {letterCount} from './letter_holders.js';
import {listTopics} from './lists.js';
import {address, cache, live} from './live.js';
import {lossesCard, withoutRedriven} from './losses.js';
import {lossBanners} from './nodes.js';
import {may} from './permissions.js';
import {createSubscription, createTopic} from './pubsub_actions.js';
import {createQueue} from './queue_actions.js';
import {session} from './session.js';
import {spaceCard} from './space.js';
import {DeliveryRates, queueTable, subscriptionTable} from './tables.js';
import {count, counted, idOf, placeOf, Problem, sentence} from './text.js';
import {welcome} from './welcome.js';
import {failingKeyLinks, hasUnnamedKeys, headlineOf, heldBanner, isHeld, statusBadge, statusOf, troubledKeysLine} from './why.js';
import {action, ago, badge, button, card, clipped, empty, heading, keyLink, link} from './widgets.js';

const ROWS_MAX = 8;
const ATTENTION_MAX = 6;
/** The server puts those first that need attention. If they fill a page, the viewer can ask for the largest page. */
const ROWS_READ = 25;
const ROWS_READ_MAX = 500;
const NODES_MS = 10_000;
/** Dead letters come before a pause, which somebody has chosen. */
const URGENCY = ['FAILING', 'STALLED', 'BLOCKED', 'ERRORS', 'UNRESPONSIVE', 'KEY_HELD', 'THROTTLED', 'NO_TOPIC', 'HEALTHY', 'NO_MATCH', 'PAUSED'];

/** @typedef {Admin.Queue & Admin.Subscription} Row */

/** @param {Row} row of a queue or subscription */
const lettersOf = (row) => (row.topic ? row.dead_letters_of && letterCount(row) : row.dead_letters) || 0;
/** A held server holds everything, so that says nothing about one queue or subscription. @param {Row} row */
const ownStatusOf = (row) => (!isHeld(row) ? statusOf(row) : row.state === 'RUNNING' ? 'HEALTHY' : row.status);
/** The status of a queue or subscription or, if it is healthy, of its worst key. @param {Row} row */
const conditionOf = (row) => (ownStatusOf(row) === 'HEALTHY' && rows(row.troubled_keys)[0]?.status) || ownStatusOf(row);
/** @param {Row} row */
const isTroubled = (row) => conditionOf(row) !== 'HEALTHY' || Boolean(row.failing_key_count);
/** @param {Row} row */
const needsAttention = (row) => isTroubled(row) || lettersOf(row) > 0;

/** During a rolling upgrade, a shard may refuse a request that is new to it. @param {unknown} error */
function unlessTooNew(error) {
  if (!(error instanceof Problem && error.status === 400)) throw error;
  return undefined;
}

/** @param {string} time @param {string} now */
const failureAge = (time, now) => h('div', {}, h('small', {}, 'Last failure: ', ago(time, now)));

/** @param {Row} row */
function attentionItem(row) {
  const kind = row.topic ? 'subscription' : 'queue';
  const letters = lettersOf(row);
  const push = rows(row.push_failures)[0];
  const failure = row.last_failure;
  const isAboutKeys = conditionOf(row) !== ownStatusOf(row) && !row.failing_key_count;
  // A failure of another key would seem to be the cause.
  const keys = isAboutKeys ? rows(row.troubled_keys).map(({key}) => key) : row.failing_keys;
  const isRelated = keys ? keys.includes(failure?.key ?? '') : conditionOf(row) !== 'PAUSED';
  const words = isRelated && (failure?.text ?? (push && failureText(push)));
  const sources = rows(row.dead_letters_of)
    .map((name) => idOf(String(name)))
    .join(', ');
  return h(
    'li',
    {key: row.name},
    h('div', {class: 'name'}, link(kind, row.name), h('small', {}, `${kind} in ${placeOf(row.name)}`)),
    h('div', {}, isTroubled(row) ? statusBadge(conditionOf(row)) : badge('Dead letters', 'bad')),
    h(
      'div',
      {class: 'cause'},
      isAboutKeys
        ? troubledKeysLine(row)
        : isTroubled(row)
          ? headlineOf(row)
          : row.topic && !sources
            ? 'It has a backlog, and its topic is a dead letter topic'
            : `Some ${row.topic ? 'messages' : 'tasks'}${sources && ` of ${sources}`} have failed and are no longer retried`,
      row.failing_key_count
        ? [row.status === 'PAUSED' ? '. Failing: ' : ': ', failingKeyLinks(row)]
        : row.status === 'FAILING' && failure?.key && [', last for the key ', keyLink(row.name, failure.key)],
      words && [clipped(words), failureAge((failure ?? push).time, row.now)],
      !isAboutKeys && hasUnnamedKeys(row) && h('p', {}, troubledKeysLine(row)),
    ),
    h('div', {}, letters > 0 && link('dead-letters', row.name, [counted(letters, 'dead letter'), icon('next')])),
  );
}

/** @param {Admin.Job} job */
const jobItem = ({name, status, summary, now, last_failure_time: failed}) =>
  h(
    'li',
    {key: name},
    h('div', {class: 'name'}, link('job', name), h('small', {}, `job in ${placeOf(name)}`)),
    h('div', {}, statusBadge(status)),
    h('div', {class: 'cause'}, status === 'PAUSED' ? 'The job does not run until it is resumed' : [sentence(summary, now), failed && failureAge(failed, now)]),
    h('div', {}),
  );

class Overview {
  title = 'Overview';
  section = '';
  charts = new Charts();
  rates = new DeliveryRates();
  /** @type {Admin.QueueOverview} */
  queues = notLoaded();
  /** @type {Admin.SubscriptionOverview} */
  subscriptions = notLoaded();
  /** The most urgent first. @type {{status: string, view: () => import('./dom.js').Child}[]} */
  attention = [];
  /** The pages that list more of what needs attention than was read. @type {string[]} */
  unread = [];
  showsAll = false;
  isEmpty = false;
  isPartial = false;
  /** @type {Admin.NodeGroup[]} */
  groups = [];
  /** @type {ReturnType<typeof cache<Admin.Nodes>>} */
  cachedNodes = cache(NODES_MS);

  async loadNodes() {
    const {groups} = await this.cachedNodes('', () => optional(get('/admin/v1/nodes')));
    this.groups = rows(groups);
  }

  /** `isOrdered` is false if some shard cannot order them by status. @param {import('./api.js').Json} request */
  async loadSubscriptions(request) {
    const ordered = await queryOverview({...request, kind: 'subscriptions'}).catch(unlessTooNew);
    return {found: ordered ?? (await queryOverview({...request, kind: 'subscriptions', order_by: 'oldest'})), isOrdered: Boolean(ordered)};
  }

  /** The first failing jobs and the first paused ones, so that neither hide the others. */
  async loadJobs() {
    const {project} = session;
    if (!may(['cloudscheduler.jobs.list'])) return [];
    return Promise.all([
      optional(query('jobs:list', {project, failing: true})),
      optional(query('jobs:list', {project, paused: true})).catch(unlessTooNew),
    ]);
  }

  /** Whether there is neither a topic nor a job. */
  async hasNothingElse() {
    if (may(['pubsub.topics.list']) && (await optional(listTopics())).names?.length) return false;
    return !may(['cloudscheduler.jobs.list']) || !(await optional(query('jobs:list', {project: session.project}))).jobs?.length;
  }

  async load() {
    const request = {project: session.project, order_by: 'status', page_size: this.showsAll ? ROWS_READ_MAX : ROWS_READ};
    const [queues, {found: subscriptions, isOrdered}, jobs] = await Promise.all([
      queryOverview(request),
      this.loadSubscriptions(request),
      this.loadJobs(),
      session.viewer?.all_projects && this.charts.load(),
      session.viewer?.all_projects && may(['sluice.cluster.get']) && this.loadNodes(),
    ]);
    const isDown = Boolean(queues.unavailable_shards || subscriptions.unavailable_shards);
    this.isEmpty = !isDown && queues.count + subscriptions.count === 0 && (await this.hasNothingElse());
    this.isPartial = isDown || !isOrdered;
    const lists = /** @type {Row[][]} */ ([queues.queues, subscriptions.subscriptions]);
    this.attention = [
      ...lists.flat().filter(needsAttention).map((row) => ({status: conditionOf(row), view: () => attentionItem(row)})),
      ...jobs.flatMap((page) => rows(page?.jobs)).map((job) => ({status: job.status, view: () => jobItem(job)})),
    ].sort((a, b) => URGENCY.indexOf(a.status) - URGENCY.indexOf(b.status));
    this.unread = [
      queues.next_page_token && lists[0].every(needsAttention) && 'queues',
      subscriptions.next_page_token && lists[1].every(needsAttention) && 'subscriptions',
      jobs.some((page) => page?.next_page_token) && 'jobs',
    ].filter((page) => page !== undefined && page !== false);
    this.rates.measure(subscriptions.subscriptions);
    this.queues = queues;
    this.subscriptions = subscriptions;
  }

  attentionCard() {
    const {attention, unread, showsAll} = this;
    const shown = showsAll ? attention : attention.slice(0, ATTENTION_MAX);
    const toggle = () => {
      this.showsAll = !showsAll;
      live.draw();
      live.refresh();
    };
    const all = unread.length ? 'Show all' : `Show all ${count(attention.length)}`;
    return card(
      'Needs attention',
      attention.length > ATTENTION_MAX && button(showsAll ? 'Show fewer' : all, toggle),
      h('ul', {class: 'attention'}, shown.map((each) => each.view())),
      showsAll &&
        unread.length > 0 &&
        h('div', {class: 'foot'}, 'There may be more than this page can list.', unread.map((page) => h('a', {href: address(page)}, `All ${page}`))),
    );
  }

  view() {
    const banners = this.groups.flatMap(lossBanners);
    if (this.isEmpty) return [banners, welcome()];
    const {queues, subscriptions, attention} = this;
    const losses = withoutRedriven([queues.losses, subscriptions.losses].flatMap(rows));
    const space = [queues.space, subscriptions.space].flatMap(rows);
    const areHeld = [queues.queues, subscriptions.subscriptions].some((list) => rows(/** @type {Row[]} */ (list)).some(isHeld));
    // Exhausted tasks need attention only for as long as their dead letters exist.
    const isFine = !this.isPartial && !areHeld && banners.length === 0 && losses.every((loss) => loss.reason === 'exhausted');
    /** @param {string} page @param {number} n */
    const all = (page, n) => n > 0 && h('a', {href: address(page)}, `All ${page} (${count(n)})`);
    return [
      heading({
        title: 'Overview',
        about:
          `${counted(queues.tasks, 'task')} and ${counted(subscriptions.backlog, 'message')} in the backlog, ` +
          `${count(queues.in_flight + subscriptions.leased)} in flight`,
        actions: [
          action(['cloudtasks.queues.create'], 'Create queue', createQueue, {icon: 'plus'}),
          action(['pubsub.topics.create'], 'Create topic', createTopic, {icon: 'plus'}),
          action(['pubsub.subscriptions.create'], 'Create subscription', createSubscription, {icon: 'plus'}),
        ],
      }),
      banners,
      areHeld && heldBanner(),
      attention.length > 0 ? this.attentionCard() : isFine && h('p', {class: 'banner good'}, icon('check'), 'Nothing needs attention.'),
      losses.length > 0 && lossesCard(losses, queues.now),
      session.viewer?.all_projects && this.charts.server(session.project && 'all projects'),
      card('Queues', all('queues', queues.count), queueTable(queues.queues.slice(0, ROWS_MAX), empty('queue', 'No queues yet'))),
      card(
        'Subscriptions',
        all('subscriptions', subscriptions.count),
        subscriptionTable(subscriptions.subscriptions.slice(0, ROWS_MAX), this.rates, empty('subscription', 'No subscriptions yet')),
      ),
      space.length > 0 && spaceCard(space),
    ];
  }
}

/** @returns {import('./live.js').Page} */
export const overview = () => new Overview();
