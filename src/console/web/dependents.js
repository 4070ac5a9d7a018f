// SPDX-License-Identifier: Apache-2.0
// What depends on a topic or subscription, as notes for the dialog that deletes or empties it.

import {get, pubsubPath, query, rows, tasksPath} from './api.js';
import {messageOf} from './live.js';
import {topicOf} from './queue_options.js';
import {session} from './session.js';
import {count, counted, idOf, projectOf} from './text.js';

/** @typedef {import('./api.js').Json} Json */

const NAMES_SHOWN = 5;
const PAGE_SIZE = 500;

/** The items of all pages of a list that pass a test.
 * @param {string} member that has the items @param {(token: string) => Promise<Json>} read @param {(item: Json) => boolean} passes */
async function findAll(member, read, passes) {
  /** @type {Json[]} */
  const found = [];
  let token = '';
  do {
    const page = await read(token);
    found.push(...rows(page[member]).filter(passes));
    token = page.next_page_token ?? page.nextPageToken;
  } while (token);
  return found.map(({name}) => String(name));
}

/** Other projects can use a topic too, but not every viewer may list them. @param {string} topic */
const scopeOf = (topic) => (session.viewer?.all_projects ? '' : projectOf(topic));

/** The subscriptions that send their dead letters to a topic. @param {string} topic */
const sourcesOf = (topic) =>
  findAll(
    'subscriptions',
    (token) => query('overview', {kind: 'subscriptions', project: scopeOf(topic), page_size: PAGE_SIZE, page_token: token}),
    (each) => each.dead_letters?.topic === topic,
  );

/** @param {string} topic */
const jobsOf = (topic) =>
  findAll('jobs', (token) => query('jobs:list', {project: scopeOf(topic), page_token: token}), (each) => each.topic === topic);

/** The queues of a topic's project that publish to it. @param {string} topic @param {'events' | 'results'} kind */
async function queuesOf(topic, kind) {
  /** @param {string} parent @param {string} member @param {(item: Json) => boolean} passes */
  const list = (parent, member, passes) =>
    findAll(member, (token) => get(`${tasksPath(parent)}/${member}?pageSize=${PAGE_SIZE}&pageToken=${encodeURIComponent(token)}`), passes);
  const locations = await list(`projects/${projectOf(topic)}`, 'locations', () => true);
  const found = await Promise.all(locations.map((each) => list(each, 'queues', (queue) => [topic, idOf(topic)].includes(topicOf(queue, kind)))));
  return found.flat();
}

/** `the jobs a, b and 3 more`, or nothing without names. @param {string} noun @param {string[]} names @param {string} neighbour its project is not named */
function named(noun, names, neighbour) {
  const shown = names.slice(0, NAMES_SHOWN).map((name) => idOf(name) + (projectOf(name) === projectOf(neighbour) ? '' : ` in ${projectOf(name)}`));
  if (names.length > NAMES_SHOWN) shown.push(`${count(names.length - NAMES_SHOWN)} more`);
  return names.length ? `the ${noun}${names.length > 1 ? 's' : ''} ${new Intl.ListFormat('en-GB').format(shown)}` : '';
}

/** A check that fails must neither prevent the action nor look like an all-clear.
 * @param {Record<string, () => Promise<string>>} checks by the question that each answers */
async function notesOf(checks) {
  const notes = Object.entries(checks).map(([question, check]) =>
    check().catch((error) => (error.status === 403 ? `You may not see whether ${question}.` : `Could not check whether ${question}: ${messageOf(error)}`)),
  );
  return (await Promise.all(notes)).filter(Boolean);
}

/** @param {string} topic */
export const topicDependents = (topic) =>
  notesOf({
    async 'it is a dead letter topic'() {
      const sources = named('subscription', await sourcesOf(topic), topic);
      return sources && `It is the dead letter topic of ${sources}. Without it, messages that keep failing are retried until they expire.`;
    },
    async 'jobs publish to it'() {
      const jobs = named('job', await jobsOf(topic), topic);
      return jobs && `It is the target of ${jobs}. Without it, every run fails.`;
    },
    async 'queues publish events to it'() {
      const queues = named('queue', await queuesOf(topic, 'events'), topic);
      return queues && `It gets the events of ${queues}. Without it, those events are lost.`;
    },
    async 'queues publish results to it'() {
      const queues = named('queue', await queuesOf(topic, 'results'), topic);
      return queues && `It gets the results of ${queues}. Without it, their tasks wait.`;
    },
  });

/** @param {Admin.Subscription} subscription */
async function heldLettersNote({name, backlog}) {
  if (!backlog) return '';
  const {groups, is_complete: isComplete} = await query('messages:groups', {subscription: name});
  const letters = groups.filter(({source}) => source);
  const total = letters.reduce((sum, group) => sum + group.count, 0);
  const sources = named('subscription', letters.map(({source}) => source), name);
  return sources && `It holds ${isComplete ? '' : 'at least '}${counted(total, 'dead letter')} of ${sources}, which you can then no longer redrive.`;
}

/** What is lost with the backlog of a subscription. @param {Admin.Subscription} subscription */
export const backlogDependents = (subscription) => notesOf({'it holds dead letters': () => heldLettersNote(subscription)});

/** @param {Admin.Subscription} subscription */
export async function subscriptionDependents(subscription) {
  const {name, topic, dead_letters: policy} = subscription;
  const notes = notesOf({
    async 'other subscriptions need it for their dead letters'() {
      if (!topic.includes('/')) return ''; // the topic was deleted
      const sources = named('subscription', (await sourcesOf(topic)).filter((each) => each !== name), name);
      const isLast = sources && rows((await get(`${pubsubPath(topic)}/subscriptions?pageSize=2`)).subscriptions).every((each) => each === name);
      return isLast ? `It is the only subscription that receives the dead letters of ${sources}.` : '';
    },
  });
  const own = policy ? [`Any dead letters that it has sent to ${idOf(policy.topic)} can then no longer be redriven.`] : [];
  return [...(await backlogDependents(subscription)), ...(await notes), ...own];
}
