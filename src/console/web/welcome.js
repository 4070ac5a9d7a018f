// SPDX-License-Identifier: Apache-2.0
// First steps: the overview of an empty server, and the commands that fill a new queue or topic.

import {token} from './api.js';
import {quote} from './curl.js';
import {h} from './dom.js';
import {icon} from './icons.js';
import {commandView} from './payload.js';
import {createSubscription, createTopic} from './pubsub_actions.js';
import {createQueue} from './queue_actions.js';
import {defaultProject, session} from './session.js';
import {idOf} from './text.js';
import {action} from './widgets.js';

/** Flags for what differs from the defaults of the command line. @param {string} project @param {string} [place] a location */
function flags(project, place = 'local') {
  const server = location.protocol === 'https:' ? location.origin : `${location.hostname}:${location.port || 80}`;
  return [
    ['project', project, 'local'],
    ['location', place, 'local'],
    ['server', server.replace(/^localhost:/, '127.0.0.1:'), '127.0.0.1:8085'],
  ]
    .map(([flag, value, standard]) => (value === standard ? '' : ` --${flag} ${quote(value)}`))
    .join('');
}

/** @param {string} queue */
export function taskCommand(queue) {
  const [, project, , place] = queue.split('/');
  return `sluice tasks create ${quote(idOf(queue))} http://localhost:8080/hook --body '{"order": 1}'${flags(project, place)}`;
}

/** @param {string} topic */
export const publishCommand = (topic) => `sluice publish ${quote(idOf(topic))} hello${flags(topic.split('/')[1])}`;

/** Commands read their token from a file, so the page never shows it. */
const tokenSetup = () => (token.get() ? ['export SLUICE_TOKEN_FILE=~/sluice.token  # a file that contains your token'] : []);

export function welcome() {
  const project = defaultProject();
  /** @param {import('./icons.js').Icon} symbol @param {string} title @param {string} text @param {import('./dom.js').Child} tools
   * @param {string[]} commands */
  const path = (symbol, title, text, tools, commands) =>
    h(
      'section',
      {class: 'card accent'},
      h('span', {class: 'mark'}, icon(symbol)),
      h('h2', {}, title),
      h('p', {class: 'soft'}, text),
      h('div', {class: 'actions'}, tools),
      h('h3', {}, session.hasActions ? 'Or in a terminal' : 'In a terminal'),
      commandView([...tokenSetup(), ...commands].join('\n')),
    );
  return h(
    'div',
    {class: 'welcome'},
    h('h1', {}, 'Welcome to Sluice'),
    h(
      'p',
      {class: 'soft'},
      `${session.project ? `The project ${session.project}` : 'This server'} is empty. ` +
        'Create a queue or a topic, and these pages will show what waits, and why.',
    ),
    h(
      'div',
      {class: 'columns'},
      path(
        'queue',
        'Send HTTP requests',
        'A queue calls your service at the rate that you choose, retries failures, and keeps their responses.',
        action(['cloudtasks.queues.create'], 'Create queue', createQueue, {icon: 'plus', style: 'primary'}),
        [`sluice queues create webhooks${flags(project)}`, taskCommand(`projects/${project}/locations/local/queues/webhooks`)],
      ),
      path(
        'topic',
        'Publish messages',
        'A topic passes each message to its subscriptions, which keep it until a receiver acknowledges it.',
        [
          action(['pubsub.topics.create'], 'Create topic', createTopic, {icon: 'plus', style: 'primary'}),
          action(['pubsub.subscriptions.create'], 'Create subscription', createSubscription, {icon: 'plus'}),
        ],
        [
          `sluice topics create orders${flags(project)}`,
          `sluice subscriptions create billing --topic orders${flags(project)}`,
          publishCommand(`projects/${project}/topics/orders`),
        ],
      ),
    ),
    location.protocol === 'http:' &&
      h(
        'section',
        {class: 'card'},
        h('h2', {}, 'Connect an application'),
        h(
          'p',
          {class: 'soft'},
          `Google's client libraries work with Sluice. For Cloud Tasks, give the client the endpoint ${location.host} ` +
            'without TLS. For Pub/Sub, set one variable:',
        ),
        commandView(`export PUBSUB_EMULATOR_HOST=${quote(location.host)}`),
      ),
  );
}
