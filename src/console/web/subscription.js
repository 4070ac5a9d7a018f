// SPDX-License-Identifier: Apache-2.0
// Subscription: why its messages wait, its charts, backlog, receivers and settings.

import {explainSubscription, get, notLoaded, optional, pubsubPath, rows} from './api.js';
import {attemptsView, failureText, requestLine} from './attempts.js';
import {Charts} from './charts.js';
import {Tabs} from './controls.js';
import {h} from './dom.js';
import {lettersButton} from './letter_holders.js';
import {address, parameter} from './live.js';
import {sourceOf} from './message_letters.js';
import {Backlog, Tail} from './messages.js';
import {may} from './permissions.js';
import {deleteSubscription, editSubscription, purgeSubscription, seek, SUBSCRIPTION_SETTINGS} from './pubsub_actions.js';
import {settingsTab} from './settings.js';
import {oldestOf, topicLink} from './tables.js';
import {count, idOf, placeOf, size} from './text.js';
import {evidence, headlineOf, reasonsOf, statusBadge, statusOf, toneOf, whyPanel} from './why.js';
import {action, ago, badge, card, empty, heading, messageLink, table} from './widgets.js';

const TAIL_MS = 1000;

/** `3 of 10`, or without a limit `3`. @param {(n: number) => string} show @param {number} [used] @param {number} [limit] */
const ofLimit = (show, used, limit) => (used === undefined ? '–' : limit ? `${show(used)} of ${show(limit)}` : show(used));

/** @param {Admin.Receiver} receiver */
export const receiverName = (receiver) => receiver.client_id || receiver.peer || 'A pull request';

/** @param {Admin.Subscription} subscription */
function receiversView({name, now, push, push_failures: failures, receivers}) {
  if (push) {
    return card(
      'Failed pushes',
      h('span', {class: 'soft'}, `${count(push.requests_open)} of ${count(push.requests_allowed)} requests in flight`),
      push.endpoint && h('div', {class: 'body'}, requestLine('POST', push.endpoint)),
      attemptsView(
        rows(failures).map((each) => ({
          ...each,
          title: `Message ${each.message_id}`,
          more: h('p', {}, messageLink(name, each.message_id, 'Show the message and its request')),
        })),
        now,
        empty('check', 'No push has failed lately'),
      ),
    );
  }
  return h(
    'div',
    {class: 'card'},
    table(
      'Receivers',
      [
        {title: 'Receiver', style: 'name'},
        {title: 'Kind'},
        {title: 'State', style: 'wide'},
        {title: 'Outstanding messages', style: 'n'},
        {title: 'Outstanding bytes', style: 'n'},
      ],
      rows(receivers).map((each, i) => ({
        key: String(i),
        cells: [
          receiverName(each),
          each.kind === 'stream' ? 'Stream' : 'Pull',
          each.does_not_read ? badge('Reads too slowly', 'warn') : badge('Connected', 'good'),
          ofLimit(count, each.outstanding_messages, each.outstanding_messages_max),
          ofLimit(size, each.outstanding_bytes, each.outstanding_bytes_max),
        ],
      })),
      empty('subscription', 'No receiver is connected', 'Open streams and waiting pulls appear here.'),
    ),
  );
}

/** @param {string} name @returns {Promise<import('./messages.js').Feed>} */
async function readFeed(name) {
  const settings = may(['pubsub.subscriptions.get', name]) ? await optional(get(pubsubPath(name))) : {};
  return settings.topic ? {topic: settings.topic, filter: settings.filter ?? ''} : {topic: (await explainSubscription(name)).topic};
}

class Subscription {
  section = 'subscriptions';
  name = parameter('name');
  title = idOf(this.name);
  charts = new Charts(this.name);
  /** @type {Admin.Subscription} */
  subscription = notLoaded();
  holdsLetters = false;
  /** @type {Tabs} */
  tabs = new Tabs({
    backlog: ['Backlog', () => new Backlog(this.name, () => this.subscription), ['sluice.messages.peek', this.name]],
    tail: ['Live tail', () => new Tail(() => readFeed(this.name), this.name), ['sluice.messages.peek']],
    receivers: ['Receivers', () => ({load: async () => {}, view: () => receiversView(this.subscription)})],
    settings: ['Settings', () => settingsTab(SUBSCRIPTION_SETTINGS, () => pubsubPath(this.name)), ['pubsub.subscriptions.get', this.name]],
  });

  get refreshMs() {
    return this.tabs.part instanceof Tail ? TAIL_MS : undefined;
  }

  async load() {
    [this.subscription] = await Promise.all([explainSubscription(this.name), this.charts.load(), this.tabs.load()]);
    if (this.tabs.part instanceof Backlog) this.holdsLetters = rows(this.tabs.part.found.messages).some(sourceOf);
  }

  why() {
    const {name, subscription} = this;
    const {now, dead_letters: letters} = subscription;
    const failing = subscription.blocking_message ?? subscription.failing_message;
    const [push] = rows(subscription.push_failures);
    const isUnread = subscription.backlog > 0 && subscription.waits[0]?.reason === 'NO_RECEIVER';
    const tone = toneOf(statusOf(subscription));
    return whyPanel({
      tone: tone !== 'good' ? tone : subscription.warnings.length ? 'warn' : isUnread ? 'info' : tone,
      headline: headlineOf(subscription),
      text: reasonsOf(subscription, now),
      remedy: [
        failing && h('a', {class: 'button', href: address('message', {name, id: failing.id})}, `Show message ${failing.id}`),
        this.holdsLetters && h('a', {class: 'button', href: address('dead-letters', {name})}, 'Review its dead letters'),
      ],
      evidence: [
        push &&
          evidence(
            ['Last failure, ', ago(push.time, now)],
            failureText(push),
            messageLink(name, push.message_id, `Message ${push.message_id}`),
          ),
        letters &&
          evidence(
            'Dead letters',
            `${count(letters.sent)} sent to ${idOf(letters.topic)} since the server started`,
            lettersButton('Show dead letters', name),
          ),
      ],
    });
  }

  view() {
    const {name, subscription} = this;
    return [
      heading({
        title: this.title,
        badge: statusBadge(statusOf(subscription)),
        trail: [
          h('a', {href: address('subscriptions')}, 'Subscriptions'),
          placeOf(name),
          h('span', {}, 'Topic ', topicLink(subscription)),
        ],
        actions: [
          action(['pubsub.subscriptions.update', name], 'Edit', () => editSubscription(name), {icon: 'edit'}),
          action(['pubsub.subscriptions.consume', name], 'Seek', () => seek(name), {icon: 'redrive'}),
          action(['pubsub.subscriptions.consume', name], 'Purge', () => purgeSubscription(name), {style: 'danger'}),
          action(['pubsub.subscriptions.delete', name], 'Delete', () => deleteSubscription(name), {style: 'danger'}),
        ],
      }),
      this.why(),
      this.charts.resource({
        backlog: subscription.backlog,
        rateTitle: 'Acknowledged',
        rateNote: `${count(subscription.leased)} leased`,
        latencyTitle: 'Oldest message',
        latency: oldestOf(subscription),
        latencyNote: subscription.waiting ? `${count(subscription.waiting)} held for later` : '',
      }),
      this.tabs.view({backlog: subscription.backlog, receivers: subscription.receiver_count}),
    ];
  }
}

/** @returns {import('./live.js').Page} */
export const subscription = () => new Subscription();
