// SPDX-License-Identifier: Apache-2.0
// Message: its content, and what happened to it in one subscription, or in each subscription of a topic.

import {explainSubscription, explainTopic, get, notLoaded, optional, pubsubPath, query, rows} from './api.js';
import {attemptsView, failureText, requestCard} from './attempts.js';
import {Pager} from './controls.js';
import {goAfterDialog} from './dialogs.js';
import {h} from './dom.js';
import {lettersButton} from './letter_holders.js';
import {deleteLetters, doubtNotes, redriveLetters} from './letter_list.js';
import {address, parameter} from './live.js';
import {messageActions} from './message_actions.js';
import {causeOf, deliveriesOf, messageLetters, originalIdOf, sourceOf} from './message_letters.js';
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

/** The subscriptions of a dead letter topic in which a dead letter is looked for. */
const HOLDERS_MAX = 5;
const NO_LETTERS = 'None that has a subscription, so this message cannot be set aside.';
const LETTER_GONE = 'Its dead letter has since been acknowledged, deleted or republished, or it has expired.';

/** What a dead letter's copies in other subscriptions mean for this one. @type {Record<string, string>} */
const COPIES = {
  REDRIVEN: 'It has already been redriven, and this subscription still has its copy.',
  MAYBE_REDRIVEN: 'It may already have been redriven from another subscription of this topic.',
  HELD_ELSEWHERE: 'Another subscription of this topic holds it too, and the page "Dead letters" lists it there.',
};

/** By the first reason of a message. @type {Record<string, State>} */
const STATES = {
  DONE: ['Done', 'good'],
  ACKNOWLEDGED_EARLY: ['Done', 'good'],
  LEASED: ['Leased', 'info'],
  RETRIED: ['Retrying', 'warn'],
  FORWARDING: ['Dead letter', 'bad'],
  DISK_SPACE: ['Waiting for disk space', 'warn'],
  DEAD_LETTERED: ['Dead letter', 'bad'],
  REDRIVEN: ['Redriven', 'calm'],
  FILTERED: ['Filtered', 'calm'],
  EXPIRED: ['Expired', 'calm'],
  LETTER_GONE: ['Dead letter removed', 'calm'],
  REDRIVEN_TO_OTHER: ['Not received', 'calm'],
  BEFORE_SUBSCRIPTION: ['Not received', 'calm'],
};

/** Whether the message may have become a dead letter that the server no longer remembers. @param {Admin.Subscription} subscription */
const mayBeLetter = ({message, dead_letters: letters}) => Boolean(letters) && ['DONE', 'NOT_STORED'].includes(message.waits[0]?.reason);

/** Whether the server cannot even tell that the subscription received the message. A redriven dead letter reaches only one
 * subscription, and a restart forgets which. @param {Admin.Subscription} subscription */
function isUnknown({message}) {
  const reason = message.waits[0]?.reason;
  return reason === 'NOT_STORED' || (reason === 'DONE' && !message.redriven_to && !sourceOf(message) && 'SluiceOriginalMessage' in (message.attributes ?? {}));
}

/** @param {Admin.Subscription} subscription with the explanation of a message */
const reasonOf = (subscription) =>
  isUnknown(subscription) ? 'The server no longer knows what happened to it' : waitOf(explained(subscription.message, subscription), subscription.now);

/** @param {Admin.Subscription} subscription with the explanation of a message @returns {State} */
function stateOf(subscription) {
  if (isUnknown(subscription)) return ['Unknown', 'calm'];
  if (mayBeLetter(subscription)) return ['Done or dead letter', 'calm'];
  const {message} = subscription;
  return STATES[message.waits[0]?.reason] ?? (message.failures ? STATES.RETRIED : ['Waiting', 'info']);
}

/** Of a subscription that has not acknowledged the message, or given it up. @param {Admin.Subscription} subscription */
const isInBacklog = (subscription) => ['info', 'warn'].includes(stateOf(subscription)[1]);

/** The subscriptions in which a message may be under its new id. @param {Admin.Subscription} subscription @returns {Promise<string[]>} */
async function destinationsOf({name, message, dead_letters: letters}) {
  if (message.waits[0].reason === 'REDRIVEN') return [sourceOf(message), letters ? name : ''].filter(Boolean);
  return letters ? rows((await optional(get(`${pubsubPath(letters.topic)}/subscriptions?pageSize=${HOLDERS_MAX + 1}`))).subscriptions) : [];
}

/** Follows a message that became a dead letter or was redriven. `isGone` means that no subscription holds it any more.
 * @param {Admin.Subscription} subscription @returns {Promise<{successor?: Admin.Subscription, isGone?: boolean}>} */
async function follow(subscription) {
  const id = subscription.message.new_id;
  const names = id ? await destinationsOf(subscription) : [];
  const isRedriven = subscription.message.waits[0]?.reason === 'REDRIVEN';
  const known = [];
  for (const name of names.slice(0, HOLDERS_MAX)) {
    const successor = await optional(explainSubscription(`${name}/messages/${id}`));
    if (successor.refusal) continue;
    if (isRedriven || isInBacklog(successor)) return {successor};
    known.push(successor);
  }
  return {successor: known[0], isGone: known.length > 0 && known.length === names.length};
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
            facts(Object.entries(message.attributes), 'pairs'),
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
  /** @type {Awaited<ReturnType<typeof follow>>} */
  let fate;
  const letterActions = () => {
    const source = messageLetters(name, () => goAfterDialog('dead-letters', {name}));
    const {copy} = subscription.message;
    const selection = {which: {ids: [id]}, count: 1, names: [title], notes: doubtNotes(Number(copy === 'MAYBE_REDRIVEN')), repeats: copy === 'REDRIVEN'};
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
      fate = await follow(found);
      subscription = found;
    },
    view() {
      const {now, dead_letters: letters} = subscription;
      const message = explained(subscription.message, subscription);
      const {successor, isGone} = fate;
      const [state, tone] = isGone ? STATES.LETTER_GONE : stateOf(subscription);
      const source = sourceOf(message);
      const isWaiting = isInBacklog(subscription);
      const isLetter = source && isWaiting;
      // The server forgets the failures of a message that has left the backlog, but a dead letter records them.
      const letter = [successor?.message, !isWaiting || isLetter ? message : undefined].find((each) => each && sourceOf(each));
      const failures = letter ? deliveriesOf(letter) : isWaiting ? message.failures : undefined;
      const isUncertain = mayBeLetter(subscription);
      const doubt = isUnknown(subscription)
        ? `This subscription may never have received it. If it has, the message ${isUncertain ? 'became a dead letter, or ' : ''}was acknowledged, deleted or skipped, or it expired.`
        : isUncertain && 'It may have become a dead letter. If not, it was acknowledged, deleted or skipped, or it expired.';
      const [cause, originalId] = [causeOf(message), originalIdOf(message)];
      const pushes = rows(message.push_failures).map((each, i, all) => ({
        ...each,
        title: `Attempt ${Math.max(failures ?? 0, all.length) - i}`,
      }));
      return [
        heading({
          title,
          badge: isLetter ? badge(...(message.copy === 'REDRIVEN' ? STATES.REDRIVEN : STATES.DEAD_LETTERED)) : badge(state, tone),
          actions: isLetter ? letterActions() : isWaiting && messageActions(subscription, subscription.message),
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
                '. A redrive returns it to that subscription. ',
                COPIES[message.copy ?? ''],
              ),
              evidence: cause && evidence('Cause', cause),
            })
          : whyPanel({
              tone,
              icon: tone === 'calm' ? 'info' : undefined,
              headline: reasonOf(subscription),
              text: doubt || isGone ? h('p', {}, doubt || LETTER_GONE) : reasonsOf(message, now),
              remedy: [
                (isUncertain || tone === 'bad') && lettersButton(isUnknown(subscription) ? 'Search the dead letters' : 'Find its dead letter', name, id),
                state === 'Redriven' &&
                  successor &&
                  h('a', {class: 'button', href: address('message', {name: successor.name, id: message.new_id})}, 'Show what happened next'),
              ],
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
              ['Failed deliveries', failures !== undefined && count(failures)],
              ['Dead letter topic', isWaiting && !isLetter && !letters?.subscriptions && NO_LETTERS],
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
              reasonOf(each),
              isInBacklog(each) ? count(each.message.failures) : '–',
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
