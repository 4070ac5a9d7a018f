// SPDX-License-Identifier: Apache-2.0
// Topic: its subscriptions with what each waits for, its live tail and its settings.

import {explainSubscription, explainTopic, get, notLoaded, optional, pubsubPath, rows} from './api.js';
import {Pager, Tabs} from './controls.js';
import {h} from './dom.js';
import {icon} from './icons.js';
import {address, cache, parameter} from './live.js';
import {Tail} from './messages.js';
import {createSubscription, deleteTopic, editTopic, publish, TOPIC_SETTINGS} from './pubsub_actions.js';
import {noteProject} from './session.js';
import {settingsTab} from './settings.js';
import {DeliveryRates, subscriptionTable} from './tables.js';
import {counted, idOf, placeOf, projectOf, sentence} from './text.js';
import {reasonsOf, whyPanel} from './why.js';
import {action, ago, card, heading, refused} from './widgets.js';

/** Each subscription of a page costs a call. */
const PAGE_SIZE = 10;
const SUBSCRIPTIONS_MS = 1900;

/** A page of a topic's subscriptions, each with the explanation of itself or of one of its messages.
 * @param {string} topic @param {Pager} pager @param {string} [suffix] of the names to explain @returns {Promise<import('./api.js').Optional<{subscriptions: Admin.Subscription[]}>>} */
export async function explainSubscriptions(topic, pager, suffix = '') {
  const {token} = pager;
  const list = await optional(
    get(`${pubsubPath(topic)}/subscriptions?pageSize=${PAGE_SIZE}&pageToken=${encodeURIComponent(token)}`),
  );
  const found = await Promise.all(rows(list.subscriptions).map((name) => optional(explainSubscription(`${name}${suffix}`))));
  pager.loaded(token, list.nextPageToken);
  return {...list, subscriptions: found.filter((each) => !each.refusal)};
}

class Topic {
  section = 'topics';
  refreshMs = 1000;
  name = parameter('name');
  title = idOf(this.name);
  pager = new Pager('subscriptions');
  rates = new DeliveryRates();
  /** @type {Admin.Topic} */
  topic = notLoaded();
  /** @type {Awaited<ReturnType<typeof explainSubscriptions>>} */
  list = notLoaded();
  /** @type {ReturnType<typeof cache<Awaited<ReturnType<typeof explainSubscriptions>>>>} */
  cached = cache(SUBSCRIPTIONS_MS);
  tabs = new Tabs({
    tail: ['Live tail', () => new Tail(async () => ({topic: this.name, filter: ''})), ['sluice.messages.peek', this.name]],
    settings: ['Settings', () => settingsTab(TOPIC_SETTINGS, () => pubsubPath(this.name)), ['pubsub.topics.get', this.name]],
  });

  async load() {
    [this.topic, this.list] = await Promise.all([
      explainTopic(this.name),
      this.cached(this.pager.token, () => explainSubscriptions(this.name, this.pager)),
      this.tabs.load(),
    ]);
    this.rates.measure(this.list.subscriptions);
    noteProject(projectOf(this.name));
  }

  view() {
    const {name, topic, list} = this;
    const subscribe = action(['pubsub.subscriptions.create'], 'Create subscription', () => createSubscription(name), {icon: 'plus'});
    return [
      heading({
        title: this.title,
        trail: [h('a', {href: address('topics')}, 'Topics'), placeOf(name)],
        about: [
          `${counted(topic.messages_published, 'message')} published`,
          topic.last_publish_time && [', the last one ', ago(topic.last_publish_time, topic.now)],
        ],
        actions: [
          action(['pubsub.topics.publish', name], 'Publish', () => publish(name), {icon: 'send', style: 'primary'}),
          action(['pubsub.topics.update', name], 'Edit', () => editTopic(name), {icon: 'edit'}),
          action(['pubsub.topics.delete', name], 'Delete', () => deleteTopic(name), {style: 'danger'}),
        ],
      }),
      topic.subscriptions
        ? rows(topic.warnings).map(({text}) => h('p', {class: 'banner info'}, icon('info'), sentence(text, topic.now)))
        : whyPanel({
            tone: 'warn',
            icon: 'alert',
            headline: 'Nobody receives its messages',
            text: reasonsOf(topic, topic.now),
            remedy: subscribe,
          }),
      topic.subscriptions > 0 &&
        card(
          counted(topic.subscriptions, 'subscription'),
          subscribe,
          subscriptionTable(list.subscriptions, this.rates, list.refusal && refused(list)),
          this.pager.view(),
        ),
      this.tabs.view(),
    ];
  }
}

/** @returns {import('./live.js').Page} */
export const topic = () => new Topic();
