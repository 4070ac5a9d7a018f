// SPDX-License-Identifier: Apache-2.0
// Dead letters of subscriptions: the backlog of a subscription of their dead letter topic.

import {command, explainSubscription, get, optional, pubsubPath, query, rows} from './api.js';
import {ask, prepare} from './dialogs.js';
import {h} from './dom.js';
import {letterCount} from './letter_holders.js';
import {doubtNotes, REPEAT_NOTE} from './letter_list.js';
import {address} from './live.js';
import {preview} from './payload.js';
import {publishMessage} from './pubsub_actions.js';
import {capitalised, count, counted, fromBase64, idOf, placeOf, Problem, toBase64} from './text.js';
import {ago, link} from './widgets.js';

const PAGE_SIZE = 50;
/** The start of the attributes that the server adds to a dead letter. */
const SOURCE = 'CloudPubSubDeadLetterSource';
/** @type {Record<string, string>} */
const COPY_TEXTS = {HELD_ELSEWHERE: 'Also in another subscription', REDRIVEN: 'Already redriven', MAYBE_REDRIVEN: 'May have been redriven'};

/** The subscription in which a message failed; empty if it is not a dead letter. @param {Admin.Message} message */
export function sourceOf({attributes = {}}) {
  const id = attributes[`${SOURCE}Subscription`];
  return id ? `projects/${attributes[`${SOURCE}SubscriptionProject`]}/subscriptions/${id}` : '';
}

/** @param {Admin.Message} message */
export const deliveriesOf = (message) => Number(message.attributes?.[`${SOURCE}DeliveryCount`] ?? 0);

/** The id that a dead letter had in its original topic, if it is recorded. @param {Admin.Message} message */
export const originalIdOf = (message) => message.attributes?.[`${SOURCE}MessageId`];

/** The last failure of a dead letter, as the server or a consumer has recorded it. @param {Admin.Message} message */
export const causeOf = ({attributes = {}}) => attributes[`${SOURCE}DeliveryErrorMessage`] ?? attributes['dead-letter-reason'];

/** What the user must know before sending a dead letter again, if anything. @param {Admin.Message} message */
const repeatNotes = ({copy}) =>
  copy === 'REDRIVEN' ? [REPEAT_NOTE] : doubtNotes(Number(copy === 'MAYBE_REDRIVEN'));

/** The attributes that the publisher gave. @param {Admin.Message} message */
export const ownAttributes = (message) =>
  Object.fromEntries(Object.entries(message.attributes ?? {}).filter(([key]) => !key.startsWith(SOURCE) && key !== 'SluiceOriginalMessage'));

/** @param {string} subscription @param {string} id */
async function readLetter(subscription, id) {
  const {
    messages: [message],
  } = await query('messages:peek', {subscription, page_size: 1, after: String(BigInt(id) - 1n)});
  if (message?.message_id !== id) throw new Problem('This dead letter no longer exists. Someone may have redriven or deleted it.');
  return message;
}

/** @param {string} subscription @param {string} id */
async function readForEdit(subscription, id) {
  const message = await readLetter(subscription, id);
  const text = fromBase64(message.data);
  if (text === null || !sourceOf(message)) throw new Problem('The console cannot edit this message, because its data is binary or it is not a dead letter.');
  const {topic, refusal, isMissing} = await optional(get(pubsubPath(sourceOf(message))));
  const lead = `Message ${id} cannot be republished, because`;
  if (refusal) throw new Problem(isMissing ? `${lead} its original subscription ${idOf(sourceOf(message))} does not exist.` : refusal);
  if (!topic.includes('/')) throw new Problem(`${lead} the topic of its original subscription ${idOf(sourceOf(message))} was deleted.`);
  return {message, text, topic};
}

/** @param {string} subscription @param {string} id @param {() => void} [then] */
async function edit(subscription, id, then) {
  const {message, text, topic} = await prepare(readForEdit(subscription, id));
  /** Kept, so that submitting again after a failed deletion publishes no second message. @type {string | undefined} */
  let published;
  return ask({
    title: `Edit and republish message ${id}`,
    action: 'Republish',
    fields: [{name: 'data', label: 'Data', rows: 8, value: text}],
    text:
      `This publishes a new message to ${idOf(topic)} and deletes the dead letter. ` +
      'Unlike a redrive, it reaches every subscription of that topic.',
    notes: repeatNotes(message),
    async submit({data}) {
      // Someone may have deleted or redriven it while the form was open.
      if (!published && (await readLetter(subscription, id)).copy === 'REDRIVEN' && message.copy !== 'REDRIVEN') {
        throw new Problem('Someone has redriven this dead letter since you opened the form.');
      }
      published ??= await publishMessage(topic, {
        data: toBase64(data),
        orderingKey: message.ordering_key,
        attributes: ownAttributes(message),
      });
      await command('messages:delete', {subscription, ids: [id], replaced: true}).catch((error) => {
        throw new Problem(`The new message is published, but the dead letter is still there: ${error.message} Press Republish again, which now only deletes it.`);
      });
      then?.();
      return `Republished message ${id} as message ${published} of ${idOf(topic)}.`;
    },
  });
}

/** @param {string} subscription @param {() => void} [then] called after a change
 * @param {boolean} [distinct] whether to leave out the duplicates @returns {import('./letter_list.js').Source} */
export const messageLetters = (subscription, then, distinct = true) => ({
  name: subscription,
  noun: 'message',
  hint: 'Find by id, data, attribute or key',
  consequence: 'Each message is delivered again to the subscription in which it failed. Other subscriptions get it only if they later seek back.',
  deletion: 'If the dead letter topic has other subscriptions, they keep their copies, which are then listed instead.',
  columns: [
    {title: 'Message', style: 'name whole'},
    {title: 'Data', style: 'wide'},
    {title: 'Failed in', style: 'key'},
    {title: 'Attempts', style: 'n'},
    {title: 'Failed', style: 'n'},
  ],
  async state() {
    const holder = await explainSubscription(subscription);
    const duplicates = holder.duplicate_dead_letters;
    if (!duplicates || !distinct) return {total: holder.backlog, now: holder.now};
    const text = `This leaves out ${counted(duplicates, 'dead letter')} already redriven, or listed under another subscription of ${idOf(holder.topic)}. `;
    const all = h('a', {href: address('dead-letters', {name: subscription, copies: 'all'})}, 'Show all');
    return {total: letterCount(holder), now: holder.now, note: h('span', {}, text, all)};
  },
  async groups(filter) {
    const found = await query('messages:groups', {subscription, filter, distinct});
    return {
      ...found,
      groups: rows(found.groups).map((group) => ({
        ...group,
        key: group.source,
        doubtful: group.maybe_redriven,
        time: group.last_publish_time,
        text: group.source ? `Not acknowledged by ${idOf(group.source)} in ${placeOf(group.source)}` : capitalised(group.text),
      })),
    };
  },
  async list(filter, source, token, now) {
    const found = await query('messages:peek', {
      subscription,
      filter,
      source,
      distinct,
      page_size: PAGE_SIZE,
      after: token,
    });
    // A shard of 0.10.0 returns the messages of all sources.
    const messages = rows(found.messages).filter((each) => !source || sourceOf(each) === source);
    return {
      next: found.next_after,
      letters: messages.map((message) => ({
        id: message.message_id,
        name: `Message ${message.message_id}`,
        isDoubtful: message.copy === 'MAYBE_REDRIVEN',
        isRedriven: message.copy === 'REDRIVEN',
        detail: message.copy && h('small', {}, COPY_TEXTS[message.copy]),
        href: address('message', {name: subscription, id: message.message_id}),
        cells: [
          preview(message.data),
          sourceOf(message) ? link('subscription', sourceOf(message)) : '–',
          count(deliveriesOf(message)),
          ago(message.publish_time, now),
        ],
      })),
    };
  },
  select({filter, through}, source) {
    if (source === '' || !through) return null;
    return {source, filter, all: !source && !filter, through, distinct};
  },
  async redrive(which) {
    const done = await command('messages:redrive', {subscription, ...which});
    const [refusal] = rows(done.refused);
    if (refusal && !done.redriven) throw new Problem(`Message ${refusal.id} was not redriven: ${refusal.text}`);
    then?.();
    return {count: done.redriven, refused: done.refused_count, why: refusal && `Message ${refusal.id} was refused: ${refusal.text}.`};
  },
  async remove(which) {
    const done = await command('messages:delete', {subscription, ...which});
    then?.();
    return {count: done.deleted};
  },
  edit: (id) => edit(subscription, id, then),
  editNeeds: ['sluice.deadLetters.redrive', 'sluice.deadLetters.delete'],
});
