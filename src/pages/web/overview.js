// SPDX-License-Identifier: Apache-2.0
// Overview: what needs attention and why, the activity of the server, and the queues and subscriptions that matter most.

import {get, notLoaded, optional, query, queryOverview, rows} from './api.js';
import {failureText} from './attempts.js';
import {Charts} from './charts.js';
import {h} from './dom.js';
import {icon} from './icons.js';
import {listTopics} from './lists.js';
import {address, cache} from './live.js';
import {lossesCard, withoutRedriven} from './losses.js';
import {lossBanners} from './nodes.js';
import {may} from './permissions.js';
import {createSubscription, createTopic} from './pubsub_actions.js';
import {createQueue} from './queue_actions.js';
import {session} from './session.js';
import {spaceCard} from './space.js';
import {DeliveryRates, queueTable, subscriptionTable} from './tables.js';
import {count, counted, idOf, placeOf, sentence} from './text.js';
import {welcome} from './welcome.js';
import {failingKeyLinks, headlineOf, heldBanner, isHeld, statusBadge, statusOf} from './why.js';
import {action, badge, card, clipped, empty, heading, keyLink, link} from './widgets.js';

const ROWS_MAX = 8;
const ATTENTION_MAX = 6;
/** The server cannot order subscriptions by status. Those that fail have old messages. */
const SUBSCRIPTIONS_READ = 50;
const NODES_MS = 10_000;
const URGENCY = ['FAILING', 'STALLED', 'BLOCKED', 'THROTTLED', 'PAUSED', 'HEALTHY'];

/** @typedef {Admin.Queue & Admin.Subscription} Row */

/** @param {Row} row of a queue or subscription */
const lettersOf = (row) => (row.topic ? row.dead_letters_of && row.backlog : row.dead_letters) || 0;
/** The status that its badge shows. A held server holds everything, so that says nothing about urgency.
 * @param {Admin.Queue | Admin.Subscription} row */
const conditionOf = (row) => (isHeld(row) ? row.status : statusOf(row));
/** @param {Admin.Queue | Admin.Subscription} a @param {Admin.Queue | Admin.Subscription} b */
const byUrgency = (a, b) => URGENCY.indexOf(conditionOf(a)) - URGENCY.indexOf(conditionOf(b));
/** @param {Row} row */
const isTroubled = (row) =>
  ['FAILING', 'STALLED', 'BLOCKED', 'THROTTLED'].includes(conditionOf(row)) ||
  Boolean(row.failing_key_count) ||
  rows(row.warnings).some((each) => each.reason === 'FILTER_DROPS_ALL');

/** @param {Row} row */
function attentionItem(row) {
  const kind = row.topic ? 'subscription' : 'queue';
  const letters = lettersOf(row);
  const push = rows(row.push_failures)[0];
  const failure = row.last_failure;
  // A failure of another key would seem to be the cause.
  const isRelated = !row.failing_key_count || rows(row.failing_keys).includes(failure?.key ?? '');
  const words = isRelated && (failure?.text ?? (push && failureText(push)));
  const sources = rows(row.dead_letters_of)
    .map((name) => idOf(String(name)))
    .join(', ');
  return h(
    'li',
    {key: row.name},
    h('div', {class: 'name'}, link(kind, row.name), h('small', {}, `${kind} in ${placeOf(row.name)}`)),
    h('div', {}, isTroubled(row) ? statusBadge(statusOf(row)) : badge('Dead letters', 'bad')),
    h(
      'div',
      {class: 'cause'},
      isTroubled(row)
        ? headlineOf(row)
        : `Some ${row.topic ? 'messages' : 'tasks'}${sources && ` of ${sources}`} have failed and are no longer retried${words ? '. The last failure:' : ''}`,
      row.failing_key_count
        ? [row.status === 'PAUSED' ? '. Failing: ' : ': ', failingKeyLinks(row)]
        : row.status === 'FAILING' && failure?.key && [', last for the key ', keyLink(row.name, failure.key)],
      words && clipped(words),
    ),
    h('div', {}, letters > 0 && link('dead-letters', row.name, [counted(letters, 'dead letter'), icon('next')])),
  );
}

/** @param {Admin.Job} job */
const jobItem = ({name, summary, now}) =>
  h(
    'li',
    {key: name},
    h('div', {class: 'name'}, link('job', name), h('small', {}, `job in ${placeOf(name)}`)),
    h('div', {}, badge('Failing', 'bad')),
    h('div', {class: 'cause'}, sentence(summary, now)),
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
  /** @type {Row[]} */
  attention = [];
  /** @type {Admin.Job[]} */
  failingJobs = [];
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

  async load() {
    const {project} = session;
    const [queues, subscriptions] = await Promise.all([
      queryOverview({project, order_by: 'status', page_size: ROWS_MAX}),
      queryOverview({kind: 'subscriptions', project, order_by: 'oldest', page_size: SUBSCRIPTIONS_READ}),
      session.viewer?.all_projects && this.charts.load(),
      session.viewer?.all_projects && may(['sluice.cluster.get']) && this.loadNodes(),
    ]);
    const withLetters =
      queues.dead_letters && queues.next_page_token
        ? await queryOverview({project, has_dead_letters: true, order_by: 'dead_letters', page_size: ATTENTION_MAX})
        : undefined;
    this.isPartial = Boolean(queues.unavailable_shards || subscriptions.unavailable_shards);
    this.isEmpty = !this.isPartial && queues.count + subscriptions.count === 0;
    if (this.isEmpty && may(['pubsub.topics.list'])) this.isEmpty = !(await optional(listTopics())).names?.length;
    const jobs = may(['cloudscheduler.jobs.list']) ? rows((await optional(query('jobs:list', {project, failing: !this.isEmpty}))).jobs) : [];
    this.isEmpty &&= jobs.length === 0;
    this.failingJobs = jobs.filter(({status}) => status === 'FAILING');
    const lists = /** @type {Row[][]} */ ([queues.queues, withLetters?.queues, subscriptions.subscriptions]);
    const candidates = new Map(lists.flatMap(rows).map((row) => [row.name, row]));
    this.attention = [...candidates.values()].filter((row) => isTroubled(row) || lettersOf(row)).sort(byUrgency);
    this.rates.measure(subscriptions.subscriptions);
    this.queues = queues;
    this.subscriptions = subscriptions;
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
    const troubles = attention.length + this.failingJobs.length;
    const items = [...attention.slice(0, ATTENTION_MAX).map(attentionItem), ...this.failingJobs.slice(0, ATTENTION_MAX).map(jobItem)];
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
      troubles > 0
        ? card(
            'Needs attention',
            troubles > items.length && h('span', {class: 'soft'}, `Showing the first ${items.length}`),
            h('ul', {class: 'attention'}, items),
          )
        : isFine && h('p', {class: 'banner good'}, icon('check'), 'Nothing needs attention.'),
      losses.length > 0 && lossesCard(losses, queues.now),
      session.viewer?.all_projects && this.charts.server(session.project && 'all projects'),
      card('Queues', all('queues', queues.count), queueTable(queues.queues, empty('queue', 'No queues yet'))),
      card(
        'Subscriptions',
        all('subscriptions', subscriptions.count),
        subscriptionTable(
          rows(subscriptions.subscriptions)
            .sort((a, b) => byUrgency(a, b) || a.name.localeCompare(b.name))
            .slice(0, ROWS_MAX),
          this.rates,
          empty('subscription', 'No subscriptions yet'),
        ),
      ),
      space.length > 0 && spaceCard(space),
    ];
  }
}

/** @returns {import('./live.js').Page} */
export const overview = () => new Overview();
