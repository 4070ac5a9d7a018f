// SPDX-License-Identifier: Apache-2.0
// Message: its content, and what happened to it in one subscription, or in each subscription of a topic.

import {explainSubscription, explainTopic, get, notLoaded, optional, pubsubPath, query, rows} from './api.js';
import {attemptsView, failureText, requestCard} from './attempts.js';
import {Pager} from './controls.js';
import {h} from './dom.js';
import {deleteLetters, redriveLetters} from './letter_list.js';
import {address, go, parameter} from './live.js';
import {messageActions} from './message_actions.js';
import {causeOf, deliveriesOf, lettersButton, messageLetters, originalIdOf, sourceOf} from './message_letters.js';
import {explained} from './messages.js';
import {payload} from './payload.js';
import {pushRequest} from './push_request.js';
import {receiverName} from './subscription.js';
import {topicLink} from './tables.js';
import {count, counted, date, idOf, Problem, relative} from './text.js';
import {explainSubscriptions} from './topic.js';
import {evidence, reasonsOf, waitOf, whyPanel} from './why.js';
import {action, badge, card, empty, facts, heading, link, messageLink, table} from './widgets.js';

/**
 * @typedef {import('./api.js').Json} Json
 * @typedef {import('./live.js').Page} Page
 * @typedef {[string, import('./widgets.js').Tone]} State
 */

/** By the first reason of a message. @type {Record<string, State>} */
const STATES = {
  DONE: ['Done', 'good'],
  ACKNOWLEDGED_EARLY: ['Done', 'good'],
  LEASED: ['Leased', 'info'],
  RETRIED: ['Retrying', 'warn'],
  FORWARDING: ['Dead letter', 'bad'],
  DEAD_LETTERED: ['Dead letter', 'bad'],
  FILTERED: ['Filtered', 'calm'],
  EXPIRED: ['Expired', 'calm'],
  NOT_STORED: ['Not stored', 'calm'],
  BEFORE_SUBSCRIPTION: ['Not received', 'calm'],
};

/** Whether the message may have become a dead letter that the server no longer remembers. @param {Admin.Subscription} subscription */
const mayBeLetter = ({message, dead_letters: letters}) => Boolean(letters) && ['DONE', 'NOT_STORED'].includes(message.waits[0]?.reason);

/** @param {Admin.Subscription} subscription with the explanation of a message @returns {State} */
function stateOf(subscription) {
  if (mayBeLetter(subscription)) return ['Done or dead letter', 'calm'];
  const {message} = subscription;
  return STATES[message.waits[0]?.reason] ?? (message.failures ? STATES.RETRIED : ['Waiting', 'info']);
}

/** @param {Admin.Message} message @param {string} now @param {[string, import('./dom.js').Child][]} more */
const detailsCard = (message, now, more) =>
  card(
    'Details',
    null,
    facts([
      ['Published', message.publish_time && `${date(message.publish_time)} (${relative(message.publish_time, now)})`],
      ['Ordering key', message.ordering_key && h('code', {}, message.ordering_key)],
      ...more,
    ]),
  );

/** @param {Admin.Message} message */
const contentCard = (message) =>
  card(
    'Content',
    null,
    message.data === undefined
      ? empty('lock', 'The content is not available', 'Either the message is no longer stored, or you do not have permission to read it.')
      : h(
          'div',
          {class: 'body'},
          message.attributes && [
            h('h3', {}, 'Attributes'),
            facts(
              Object.entries(message.attributes).map(([name, value]) => [name, value || ' ']),
              'pairs',
            ),
          ],
          h('h3', {}, 'Data'),
          payload(message.data),
        ),
  );

/** @param {string} name of the subscription @param {string} id @returns {Page} */
function inSubscription(name, id) {
  const title = `Message ${id}`;
  /** @type {Admin.Subscription} */
  let subscription;
  /** @type {Json} */
  let settings;
  const letterActions = () => {
    const source = messageLetters(name, () => go('dead-letters', {name}));
    const selection = {which: {ids: [id]}, count: 1, names: [title]};
    return [
      action(['sluice.deadLetters.redrive', source.name], 'Redrive', () => redriveLetters(source, selection), {icon: 'redrive', style: 'primary'}),
      action([source.editNeeds, source.name], 'Edit and republish', () => source.edit(id), {icon: 'edit'}),
      action(['sluice.deadLetters.delete', source.name], 'Delete', () => deleteLetters(source, selection), {style: 'danger'}),
    ];
  };
  return {
    title,
    section: 'subscriptions',
    async load() {
      const found = await explainSubscription(`${name}/messages/${id}`);
      settings = found.push ? await optional(get(pubsubPath(name))) : {};
      subscription = found;
    },
    view() {
      const {now, dead_letters: letters} = subscription;
      const message = explained(subscription.message, subscription);
      const [state, tone] = stateOf(subscription);
      const source = sourceOf(message);
      const isInBacklog = ['info', 'warn'].includes(tone);
      const isLetter = source && isInBacklog;
      const isUncertain = mayBeLetter(subscription);
      const [cause, originalId] = [causeOf(message), originalIdOf(message)];
      const pushes = rows(message.push_failures).map((each, i, all) => ({
        ...each,
        title: `Attempt ${Math.max(message.failures, all.length) - i}`,
      }));
      return [
        heading({
          title,
          badge: isLetter ? badge('Dead letter', 'bad') : badge(state, tone),
          actions: isLetter ? letterActions() : isInBacklog && messageActions(subscription, subscription.message),
          trail: [
            h('a', {href: address('subscriptions')}, 'Subscriptions'),
            link('subscription', name),
            isLetter ? link('dead-letters', name, 'Dead letters') : 'Message',
          ],
        }),
        isLetter
          ? whyPanel({
              tone: 'bad',
              headline: `Became a dead letter after ${counted(deliveriesOf(message), 'attempt')}`,
              text: h(
                'p',
                {},
                'It came from ',
                link('subscription', source),
                originalId && [', where it was ', messageLink(source, originalId, `message ${originalId}`)],
                '. A redrive returns it to that subscription.',
              ),
              evidence: cause && evidence('Cause', cause),
            })
          : whyPanel({
              tone,
              icon: tone === 'calm' ? 'info' : undefined,
              headline: waitOf(message, now),
              text: isUncertain
                ? h('p', {}, 'It may have become a dead letter. If not, it was acknowledged, deleted or skipped, or it expired.')
                : reasonsOf(message, now),
              remedy: letters && (isUncertain || tone === 'bad') && lettersButton('Find its dead letter', name, letters.topic, id),
              evidence: pushes.length > 0 && evidence('Last failure', failureText(pushes[0])),
            }),
        h(
          'div',
          {class: 'columns'},
          h(
            'div',
            {class: 'stack'},
            contentCard(message),
            settings.pushConfig?.pushEndpoint &&
              message.data !== undefined &&
              requestCard(pushRequest(message, settings), [
                settings.pushConfig.oidcToken && 'Each push also has an Authorization header with a new token.',
              ]),
          ),
          h(
            'div',
            {class: 'stack'},
            subscription.push && card('Responses', null, attemptsView(pushes, now, empty('check', 'No recent failure'))),
            detailsCard(message, now, [
              ['Failed deliveries', count(message.failures)],
              ['Leased to', message.receiver && receiverName(message.receiver)],
              ['Topic', topicLink(subscription)],
              [
                'Other subscriptions',
                subscription.topic.includes('/') && messageLink(subscription.topic, id, 'What happened to it in each'),
              ],
            ]),
          ),
        ),
      ];
    },
  };
}

/** @param {string} name of the topic @param {string} id @returns {Page} */
function inTopic(name, id) {
  const title = `Message ${id}`;
  const pager = new Pager();
  /** @type {Admin.Message} */
  let message = notLoaded();
  /** @type {Awaited<ReturnType<typeof explainSubscriptions>>} */
  let list;
  let now = '';
  return {
    title,
    section: 'topics',
    async load() {
      const topic = await explainTopic(name);
      if (!/^[1-9]\d*$/.test(id) || BigInt(id) > BigInt(topic.last_message_id ?? topic.messages_published))
        throw new Problem(`${idOf(name)} has no message ${id}.`, 404);
      list = await explainSubscriptions(name, pager, `/messages/${id}`);
      if (message.data === undefined) {
        const known = rows(list.subscriptions)
          .map((each) => each.message)
          .find((each) => each.data !== undefined);
        message =
          known ??
          rows(
            (await optional(query('messages:tail', {topic: name, after: String(BigInt(id) - 1n), page_size: 1}))).messages,
          ).find((each) => each.message_id === id) ??
          notLoaded();
      }
      now = topic.now;
    },
    view: () => [
      heading({title, trail: [h('a', {href: address('topics')}, 'Topics'), link('topic', name), 'Message']}),
      card(
        'In each subscription',
        null,
        table(
          'Subscriptions',
          [
            {title: 'Subscription', style: 'name'},
            {title: 'State'},
            {title: 'Why', style: 'wide'},
            {title: 'Failures', style: 'n'},
          ],
          rows(list.subscriptions).map((each) => ({
            key: each.name,
            cells: [
              messageLink(each.name, id, idOf(each.name)),
              badge(...stateOf(each)),
              waitOf(explained(each.message, each), now),
              count(each.message.failures),
            ],
          })),
          empty('subscription', 'No subscriptions to show', list.refusal),
        ),
        pager.view(),
      ),
      h('div', {class: 'columns'}, contentCard(message), detailsCard(message, now, [['Topic', link('topic', name)]])),
    ],
  };
}

/** @returns {Page} */
export const message = () =>
  (parameter('name').split('/')[2] === 'topics' ? inTopic : inSubscription)(parameter('name'), parameter('id'));
