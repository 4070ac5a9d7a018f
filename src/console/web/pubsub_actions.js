// SPDX-License-Identifier: Apache-2.0
// What can be done with topics and subscriptions. Each action returns the notice of its result.

import {call, explainSubscription, explainTopic, get, getAgain, mayHaveArrived, optional, post, pubsubPath, query, rows} from './api.js';
import {backlogDependents, subscriptionDependents, topicDependents} from './dependents.js';
import {ask, goAfterDialog, prepare} from './dialogs.js';
import {messageOf, warn} from './live.js';
import {checkMove, moveFields} from './moved_target.js';
import {defaultProject} from './session.js';
import {applyChanges, checkName, DURATION, fieldsOf, FLAG, idField, notZero, PAIRS, projectField, SECONDS, TEXT, WHOLE} from './settings.js';
import {counted, fieldProblem, idOf, later, parseDuration, parsePairs, Problem, projectOf, toBase64} from './text.js';

/**
 * @typedef {import('./api.js').Json} Json
 * @typedef {import('./settings.js').Setting} Setting
 */

const DEFAULT_ATTEMPTS = 5;
const LETTER_TOPIC = 'deadLetterPolicy.deadLetterTopic';
/** @type {Setting} */
const LABELS = {name: 'labels', label: 'Labels', kind: PAIRS, hint: 'One name: value per line.'};
/** @type {import('./settings.js').Kind} */
const EXPIRATION = {
  show: (policy) => (policy.ttl ? DURATION.show(policy.ttl) : 'never'),
  parse: (text) => (text.toLowerCase() === 'never' ? {} : {ttl: DURATION.parse(text)}),
};

/** @type {Setting[]} */
export const TOPIC_SETTINGS = [
  {
    name: 'messageRetentionDuration',
    label: 'Retention',
    kind: DURATION,
    placeholder: 'None',
    hint: 'How long to keep messages so that a subscription can seek back to them, from 10m to 31d.',
  },
  LABELS,
];

/** @type {Setting[]} */
export const SUBSCRIPTION_SETTINGS = [
  {
    name: 'pushConfig.pushEndpoint',
    label: 'Push endpoint',
    kind: TEXT,
    type: 'url',
    placeholder: 'None: receivers pull',
    group: 'Delivery',
  },
  {
    name: 'ackDeadlineSeconds',
    label: 'Acknowledgement deadline',
    kind: notZero(SECONDS),
    placeholder: '10s',
  },
  {
    name: 'filter',
    label: 'Filter',
    kind: TEXT,
    isFixed: true,
    isHalf: false,
    placeholder: 'None',
    hint: 'Such as attributes.kind = "order". It cannot be changed later.',
  },
  {name: 'enableMessageOrdering', label: 'Order by key', kind: FLAG, isFixed: true},
  {name: 'enableExactlyOnceDelivery', label: 'Exactly-once delivery', kind: FLAG},
  {name: 'retryPolicy.minimumBackoff', label: 'Minimum backoff', kind: DURATION, placeholder: 'None, or 10s with a maximum', unset: 'None', group: 'Retries'},
  {name: 'retryPolicy.maximumBackoff', label: 'Maximum backoff', kind: DURATION, placeholder: 'None, or 10m with a minimum', unset: 'None'},
  {name: LETTER_TOPIC, label: 'Dead letter topic', kind: TEXT, placeholder: 'None', check: checkName},
  {
    name: 'deadLetterPolicy.maxDeliveryAttempts',
    label: 'Maximum attempts',
    kind: notZero(WHOLE),
    placeholder: `${DEFAULT_ATTEMPTS} with a dead letter topic`,
    unset: 'No limit',
  },
  {name: 'messageRetentionDuration', label: 'Retention', kind: DURATION, placeholder: '7d', group: 'Lifetime'},
  {
    name: 'expirationPolicy',
    label: 'Expiration when unused',
    kind: EXPIRATION,
    placeholder: 'never',
    hint: 'A duration, or never. In strict mode, the default is 31d.',
  },
  {name: 'retainAckedMessages', label: 'Retain acknowledged messages', kind: FLAG},
  {...LABELS, hint: `${LABELS.hint} With "Order by key", add sluice-ordering: one-at-a-time to keep the order when a message fails.`},
];
const CREATE_TOPICS = {
  name: 'createsTopics',
  label: 'Create missing topics',
  type: 'checkbox',
  hint: 'A new dead letter topic gets a subscription of the same name, which keeps its messages.',
};

/** @param {string} project @param {string} collection @param {string} id or a full name */
const fullName = (project, collection, id) => (id.startsWith('projects/') ? id : `projects/${project}/${collection}/${id}`);

/** The ids of a project's first topics or snapshots. @param {string} project @param {string} collection */
const idsIn = async (project, collection) =>
  rows((await optional(get(`${pubsubPath(`projects/${project}`)}/${collection}?pageSize=1000`)))[collection]).map((each) =>
    idOf(each.name),
  );

/** @param {'topic' | 'subscription'} kind @param {Json} resource @param {string[]} paths */
async function update(kind, resource, paths) {
  if (!paths.length) return 'Nothing was changed.';
  const members = [...new Set(paths.map((path) => path.split('.')[0]))];
  await call('PATCH', pubsubPath(resource.name), {
    [kind]: Object.fromEntries(members.map((member) => [member, resource[member]])),
    updateMask: members.join(),
  });
  return `Saved the settings of ${idOf(resource.name)}.`;
}

/** @param {'topic' | 'subscription'} kind @param {string} name @param {string} consequence @param {string[]} notes */
const remove = (kind, name, consequence, notes) =>
  ask({
    title: `Delete ${idOf(name)}?`,
    action: `Delete ${kind}`,
    isDangerous: true,
    text: `This permanently deletes the ${kind} ${idOf(name)} in ${projectOf(name)}${consequence}`,
    notes,
    async submit() {
      await call('DELETE', pubsubPath(name));
      goAfterDialog(`${kind}s`);
      return `Deleted the ${kind} ${idOf(name)}.`;
    },
  });

export const createTopic = () =>
  ask({
    title: 'Create a topic',
    action: 'Create topic',
    fields: [idField('orders'), projectField(defaultProject()), ...fieldsOf(TOPIC_SETTINGS)],
    async submit(values) {
      const {name} = await call(
        'PUT',
        pubsubPath(fullName(values.project, 'topics', values.id)),
        applyChanges(TOPIC_SETTINGS, values).resource,
      );
      goAfterDialog('topic', {name});
      return `Created the topic ${idOf(name)}.`;
    },
  });

/** @param {string} name */
export async function editTopic(name) {
  const before = await prepare(get(pubsubPath(name)));
  return ask({
    title: `Edit ${idOf(name)}`,
    action: 'Save',
    fields: fieldsOf(TOPIC_SETTINGS, before),
    async submit(values) {
      const {resource, paths} = applyChanges(TOPIC_SETTINGS, values, before);
      return update('topic', resource, paths);
    },
  });
}

/** @param {string} name */
export async function deleteTopic(name) {
  const [{subscriptions, snapshots}, notes] = await prepare(Promise.all([explainTopic(name), topicDependents(name)]));
  if (snapshots) notes.push(`It has ${counted(snapshots, 'snapshot')}, to which new subscriptions can then no longer seek.`);
  return remove('topic', name, subscriptions ? `. Its ${counted(subscriptions, 'subscription')} will receive no more messages.` : '.', notes);
}

/** Returns the id of the message. @param {string} topic @param {Json} message @returns {Promise<string>} */
export async function publishMessage(topic, message) {
  try {
    return (await post(`${pubsubPath(topic)}:publish`, {messages: [message]})).messageIds[0];
  } catch (error) {
    if (!mayHaveArrived(error)) throw error;
    throw new Problem(`${messageOf(error)} The message may have arrived, so submitting again may publish it twice.`);
  }
}

/** @param {string} topic */
export const publish = (topic) =>
  ask({
    title: `Publish to ${idOf(topic)}`,
    action: 'Publish',
    fields: [
      {name: 'data', label: 'Data', rows: 6},
      {name: 'attributes', label: 'Attributes', rows: 3, hint: 'One name: value per line.', check: (text) => parsePairs(text)},
      {name: 'key', apiName: 'orderingKey', label: 'Ordering key', placeholder: 'None'},
    ],
    async submit(values) {
      const id = await publishMessage(topic, {data: toBase64(values.data), attributes: parsePairs(values.attributes), orderingKey: values.key});
      return `Published message ${id}.`;
    },
  });

/** Creates the topics that a subscription lacks, and saves it. If the server refuses a step, the earlier ones are undone.
 * @template T @param {Json} subscription @param {(created: string[]) => Promise<T>} save */
async function withMissingTopics({name, topic, deadLetterPolicy}, save) {
  /** @type {string[]} */
  const created = [];
  /** @param {string} field */
  const blame = (field) => (/** @type {Problem} */ error) => Promise.reject(mayHaveArrived(error) ? error : fieldProblem(field, error.message));
  /** @param {string} field that names it @param {string} resource @param {Json} body */
  const create = async (field, resource, body) => {
    await call('PUT', pubsubPath(resource), body).catch(blame(field));
    created.unshift(resource);
  };
  /** @param {string} field that names it @param {string} resource */
  const isMissing = async (field, resource) => (await optional(get(pubsubPath(resource))).catch(blame(field))).isMissing;
  try {
    const letters = deadLetterPolicy?.deadLetterTopic;
    if (letters && (await isMissing(LETTER_TOPIC, letters))) {
      const holder = fullName(projectOf(letters), 'subscriptions', idOf(letters));
      if (holder === name) throw fieldProblem(LETTER_TOPIC, 'A new one needs another name than this subscription.');
      await create(LETTER_TOPIC, letters, {});
      await create(LETTER_TOPIC, holder, {topic: letters, expirationPolicy: {}});
    }
    if (topic && (await isMissing('topic', topic))) await create('topic', topic, {});
    return await save(created);
  } catch (error) {
    for (const each of mayHaveArrived(error) ? [] : created) {
      await call('DELETE', pubsubPath(each)).catch((cause) => warn(`The form created ${each}, and could not delete it: ${messageOf(cause)}`));
    }
    throw error;
  }
}

/** The subscription that a form describes.
 * @param {string} project @param {import('./dialogs.js').Values} values @param {Json} [before] @param {Json} [current] */
function subscriptionOf(project, values, before, current) {
  const {resource, paths} = applyChanges(SUBSCRIPTION_SETTINGS, values, before, current);
  resource.topic ??= fullName(project, 'topics', values.topic);
  if (!resource.pushConfig?.pushEndpoint) delete resource.pushConfig;
  if (!Object.keys(resource.retryPolicy ?? {}).length) delete resource.retryPolicy;
  const policy = resource.deadLetterPolicy;
  if (policy?.deadLetterTopic) {
    policy.deadLetterTopic = fullName(project, 'topics', policy.deadLetterTopic);
  } else if (policy?.maxDeliveryAttempts && paths.includes('deadLetterPolicy.maxDeliveryAttempts')) {
    throw fieldProblem('deadLetterPolicy.maxDeliveryAttempts', 'This needs a dead letter topic.');
  } else {
    delete resource.deadLetterPolicy;
  }
  return {resource, paths};
}

/** @param {string} [topic] */
export async function createSubscription(topic) {
  const project = topic ? projectOf(topic) : defaultProject();
  const topics = await prepare(idsIn(project, 'topics'));
  return ask({
    title: 'Create a subscription',
    action: 'Create subscription',
    fields: [
      idField('billing'),
      {name: 'topic', label: 'Topic', required: true, value: topic && idOf(topic), suggestions: topics, isHalf: true, check: checkName},
      projectField(project),
      {...CREATE_TOPICS, value: topics.length ? '' : 'on'},
      ...fieldsOf(SUBSCRIPTION_SETTINGS),
    ],
    async submit(values) {
      const {resource} = subscriptionOf(values.project, values);
      const name = fullName(values.project, 'subscriptions', values.id);
      const save = () => call('PUT', pubsubPath(name), resource);
      await (values.createsTopics ? withMissingTopics({...resource, name}, save) : save());
      goAfterDialog('subscription', {name});
      return `Created the subscription ${idOf(name)}.`;
    },
  });
}

/** What a subscription loses along with its push endpoint, apart from defaults. The form has no fields for these settings. The
 * audience is not masked, because the notice is the last place that has it. @param {Json} pushConfig @returns {string[]} */
function pushExtrasOf({oidcToken: token, noWrapper, attributes}) {
  const version = attributes?.['x-goog-version'] ?? 'v1';
  return [
    token && `the token for ${token.serviceAccountEmail}${token.audience ? ` with the audience ${token.audience}` : ''}`,
    noWrapper && `noWrapper${noWrapper.writeMetadata ? ' with writeMetadata' : ''}`,
    version !== 'v1' && `the attribute x-goog-version=${version}`,
  ].filter(Boolean);
}

/** Names the settings that went with an emptied field. @param {Json} before @param {Json} after @param {string[]} paths */
function warnOfLostSettings(before, after, paths) {
  const id = idOf(before.name);
  const extras = after.pushConfig ? [] : pushExtrasOf(before.pushConfig ?? {});
  if (extras.length) {
    warn(
      `Removing the push endpoint of ${id} also removed ${new Intl.ListFormat('en-GB').format(extras)}. ` +
        `A new endpoint does not restore ${extras.length > 1 ? 'them' : 'it'}.`,
    );
  }
  const attempts = before.deadLetterPolicy?.maxDeliveryAttempts ?? DEFAULT_ATTEMPTS;
  if (!after.deadLetterPolicy && attempts !== DEFAULT_ATTEMPTS && !paths.includes('deadLetterPolicy.maxDeliveryAttempts')) {
    warn(`Removing the dead letter topic of ${id} also removed its maximum of ${attempts} attempts.`);
  }
}

/** @param {Json} subscription */
const pushOf = ({pushConfig}) => ({url: pushConfig?.pushEndpoint, oidcToken: pushConfig?.oidcToken});

/** @param {string} name */
export async function editSubscription(name) {
  const before = await prepare(get(pubsubPath(name)));
  const [endpoint, ...others] = fieldsOf(SUBSCRIPTION_SETTINGS, before);
  return ask({
    title: `Edit ${idOf(name)}`,
    action: 'Save',
    fields: [endpoint, ...moveFields(pushOf(before)), ...others, CREATE_TOPICS],
    async submit(values) {
      const current = await getAgain(pubsubPath(name), before);
      const {resource, paths} = subscriptionOf(projectOf(name), values, before, current);
      checkMove(endpoint.name, values, pushOf(current), pushOf(resource), `sluice subscriptions update ${name} --push-auth-service-account ''`);
      const save = async (/** @type {string[]} */ created = []) =>
        created.length && !paths.length ? `Created the dead letter topic of ${idOf(name)}.` : update('subscription', resource, paths);
      const result = await (values.createsTopics ? withMissingTopics({name, deadLetterPolicy: resource.deadLetterPolicy}, save) : save());
      warnOfLostSettings(current, resource, paths);
      return result;
    },
  });
}

/** @param {string} name @param {(subscription: Admin.Subscription) => Promise<string[]>} dependents */
async function readBacklog(name, dependents) {
  const subscription = await explainSubscription(name);
  return {backlog: subscription.backlog, notes: await dependents(subscription)};
}

/** @param {string} name */
export async function deleteSubscription(name) {
  const {backlog, notes} = await prepare(readBacklog(name, subscriptionDependents));
  return remove('subscription', name, `, with its backlog of ${counted(backlog, 'message')}.`, notes);
}

/** @param {string} name */
export async function purgeSubscription(name) {
  const {backlog, notes} = await prepare(readBacklog(name, backlogDependents));
  return ask({
    title: `Purge ${idOf(name)}?`,
    action: 'Purge subscription',
    isDangerous: true,
    text:
      `This acknowledges the whole backlog of ${idOf(name)} in ${projectOf(name)} without delivering it, now ` +
      `${counted(backlog, 'message')}. Other subscriptions are not affected.`,
    notes,
    async submit() {
      await post(`${pubsubPath(name)}:seek`, {time: later((await explainSubscription(name)).now, 1)});
      return `Purged ${idOf(name)}.`;
    },
  });
}

/** What a seek would do, in a sentence. @param {string} subscription @param {Json} target */
async function describeSeek(subscription, target) {
  try {
    const counts = await query('messages:preview-seek', {subscription, ...target});
    const amount = (/** @type {number} */ n) => `${counts.is_upper_limit ? 'at most ' : ''}${counted(n, 'message')}`;
    return `This seek discards ${amount(counts.discarded)} and replays ${amount(counts.replayed)}.`;
  } catch (error) {
    return `The server cannot tell how many messages this seek discards and replays: ${messageOf(error)}`;
  }
}

/** @param {string} name */
export async function seek(name) {
  const [{backlog}, snapshots] = await prepare(Promise.all([explainSubscription(name), idsIn(projectOf(name), 'snapshots')]));
  /** @type {Json} */
  let target = {};
  const effect = await ask({
    title: `Seek ${idOf(name)}`,
    action: 'Continue',
    onlyReads: true,
    text:
      `${idOf(name)} now has a backlog of ${counted(backlog, 'message')}. Messages from before the point that you choose are acknowledged without being delivered. ` +
      'Later messages are delivered again, if the subscription or its topic has retained them.',
    fields: [
      {name: 'ago', label: 'Go back by', placeholder: 'Not used', hint: 'Such as 10m or 2h.', isHalf: true, check: parseDuration},
      {name: 'time', label: 'Or to a local time', type: 'datetime-local', isHalf: true},
      {name: 'snapshot', label: 'Or to a snapshot', placeholder: 'Not used', suggestions: snapshots, check: checkName},
    ],
    async submit({ago, time, snapshot}) {
      if ([ago, time, snapshot].filter(Boolean).length !== 1) throw new Problem('Fill in exactly one of the three fields.');
      target = snapshot
        ? {snapshot: fullName(projectOf(name), 'snapshots', snapshot)}
        : {time: time ? new Date(time).toISOString() : later((await explainSubscription(name)).now, -parseDuration(ago))};
      return describeSeek(name, target);
    },
  });
  if (!effect) return;
  return ask({
    title: `Seek ${idOf(name)}?`,
    action: 'Seek',
    isDangerous: true,
    text: effect,
    notes: ['A seek also ends all leases, and resets the attempts and backoff of every message.'],
    async submit() {
      await post(`${pubsubPath(name)}:seek`, target);
      return `After the seek, ${idOf(name)} has a backlog of ${counted((await explainSubscription(name)).backlog, 'message')}.`;
    },
  });
}
