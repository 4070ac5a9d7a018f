// SPDX-License-Identifier: Apache-2.0
// The request of a task or push, and the responses to its attempts.

import {curlCommand} from './curl.js';
import {h} from './dom.js';
import {icon} from './icons.js';
import {address} from './live.js';
import {copy, payload} from './payload.js';
import {secretsButton, shownRequest, shownUrl} from './secrets.js';
import {counted, date, latency, parentOf, sentence, titleOf} from './text.js';
import {badge, button, card, clipped, facts, keyLink, tooltipOf} from './widgets.js';

/**
 * @typedef {Partial<Admin.FailedAttempt & Admin.FailedPush &
 *   {title: string, more: Child, isSuccess: boolean, isInFlight: boolean, missingAfter: number}>} Attempt
 * `missingAfter` counts the attempts between this one and the next that are not kept.
 * @typedef {import('./dom.js').Child} Child
 */

/** DEADLINE_EXCEEDED in google.rpc.Code. */
const TIMED_OUT = 4;
const UNSIGNED = 'The server signs each attempt. The curl command has no signature and no Sluice-* headers, so the receiver may reject it.';

/** @param {Record<string, string> | undefined} headers @param {string} name */
export const headerOf = (headers, name) => Object.entries(headers ?? {}).find(([each]) => each.toLowerCase() === name.toLowerCase())?.[1];

/** A name can occur several times, so the link says which dead letter or entry of the history is meant. @param {Admin.Task} task */
export function taskLink(task) {
  const {name, dead_letter: letter, history_id: entry, end_time: ended} = task;
  const which = {letter: letter?.id ?? '', entry: entry ?? '', ended: entry ? ended : ''};
  return h('a', {href: address('task', {name, ...which}), title: tooltipOf(titleOf(task))}, titleOf(task));
}

/** A 2xx is a failure if it gave no result. @param {number | undefined} status @param {boolean} [isSuccess] */
export const httpBadge = (status, isSuccess) => h('span', {class: `http ${isSuccess ? 'good' : 'bad'}`}, status || 'No response');

/** Why a 2xx gave no result, or nothing. @param {Attempt} attempt */
const lostResultOf = (attempt) =>
  attempt.http_status && attempt.http_status < 300 ? (attempt.error ?? attempt.message ?? '').replace(/^.*HTTP status code \d+: /, '') : '';

/** The words of the target, or else what went wrong. @param {Attempt} attempt */
export function wordsOf(attempt) {
  const {response} = attempt;
  if (lostResultOf(attempt)) return lostResultOf(attempt);
  if (response?.text) return response.text.replace(/\s+/g, ' ');
  if (response?.location) return `Location: ${response.location}`;
  return attempt.http_status ? '' : (attempt.error ?? attempt.text ?? attempt.message ?? '').replace(/^[A-Z_]+\(\d+\): /, '');
}

/** A failed attempt on one line. @param {Attempt} attempt */
export const failureText = (attempt) =>
  [attempt.http_status && `HTTP ${attempt.http_status}`, wordsOf(attempt)].filter(Boolean).join(': ');

/** The same in a cell of a table. @param {Attempt | undefined} attempt */
export const responseCell = (attempt) =>
  attempt ? h('span', {class: 'inline'}, httpBadge(attempt.http_status), wordsOf(attempt) && clipped(wordsOf(attempt))) : '–';

/** The method and URL of a task, as the line below its name in a table. @param {Admin.Task | Admin.DeadLetter} task */
export const targetLine = ({method, url}) => url && h('small', {}, clipped(`${method} ${shownUrl(url).replace(/^https?:\/\//, '')}`));

export const KEY_COLUMN = {title: 'Key', style: 'key'};
/** @param {Admin.Task | Admin.DeadLetter} task */
export const keyCell = ({name, key}) => (key ? keyLink(parentOf(name), key) : '–');

/** @param {Attempt} attempt @param {string} now */
function responseView(attempt, now) {
  const {response} = attempt;
  if (response?.withheld) return h('p', {class: 'note'}, icon('lock'), sentence(response.explanation, now));
  if (!response) {
    return h(
      'p',
      {class: 'soft'},
      !attempt.http_status
        ? wordsOf(attempt) || (attempt.code === TIMED_OUT ? 'No response arrived within the dispatch deadline.' : 'No response arrived.')
        : attempt.same_response
          ? 'The response was the same as in the previous attempt.'
          : attempt.isSuccess
            ? 'The server does not keep the body of a successful response.'
            : 'The server kept only the status of this response.',
    );
  }
  return [
    facts(
      [
        ['Content-Type', response.content_type],
        ['Location', response.location],
      ],
      'pairs',
    ),
    payload(response.body, response.truncated),
  ];
}

/** @param {Attempt} attempt @param {string} now @param {boolean} isOpen at first */
const attemptView = (attempt, now, isOpen) =>
  h(
    'details',
    {key: `${attempt.title} ${attempt.time}`, open: isOpen},
    h(
      'summary',
      {},
      icon('next'),
      h('strong', {}, attempt.title),
      attempt.isInFlight ? badge('In flight', 'info') : httpBadge(attempt.http_status, attempt.isSuccess),
      h('span', {class: 'soft'}, attempt.latency_seconds !== undefined && `took ${latency(attempt.latency_seconds)} · `, attempt.time && date(attempt.time)),
      attempt.url && clipped(shownUrl(attempt.url)),
    ),
    h(
      'div',
      {class: 'body'},
      lostResultOf(attempt) && h('p', {}, `The task failed: ${lostResultOf(attempt)}.`),
      attempt.isInFlight ? h('p', {class: 'soft'}, 'The response has not arrived yet.') : responseView(attempt, now),
      attempt.more,
    ),
  );

/** Attempts, the latest first. Each has a `title` and a `time`.
 * @param {Attempt[]} attempts @param {string} now @param {Child} otherwise */
export function attemptsView(attempts, now, otherwise) {
  if (!attempts.length) return otherwise;
  return h(
    'div',
    {class: 'attempts'},
    attempts.flatMap((attempt, i) => [
      Boolean(attempt.missingAfter) && h('p', {class: 'note'}, icon('info'), `The history does not keep the ${counted(Number(attempt.missingAfter), 'attempt')} in between.`),
      attemptView(attempt, now, i === 0 || !attempt.http_status),
    ]),
  );
}

/** @param {string} method @param {string} url */
export const requestLine = (method, url) => h('p', {class: 'request'}, h('b', {}, method), ' ', shownUrl(url));

/** @param {import('./curl.js').Request} original @param {(string | false | undefined)[]} notes what the server adds or changes
 * @param {boolean} [isSignedElsewhere] it is signed even without a header that asks for it */
export function requestCard(original, notes, isSignedElsewhere = false) {
  const request = shownRequest(original);
  const isSigned = isSignedElsewhere || headerOf(request.headers, 'Sluice-Sign') !== undefined;
  const copyCommand = () => copy(curlCommand(request), isSigned ? 'command, which is unsigned' : 'command');
  return card(
    'Request',
    [
      secretsButton(original, request),
      /^https?:/i.test(request.url) && button('Copy as curl', copyCommand, {icon: 'copy'}),
    ],
    h(
      'div',
      {class: 'body'},
      requestLine(request.method, request.url),
      h('h3', {}, 'Headers'),
      facts(
        Object.entries(request.headers).map(([name, value]) => [name, value || ' ']),
        'pairs',
      ),
      h('h3', {}, 'Body'),
      payload(request.body),
      [...notes, isSigned && UNSIGNED].map((note) => note && h('p', {class: 'note'}, icon('info'), note)),
    ),
  );
}
