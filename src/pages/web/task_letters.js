// SPDX-License-Identifier: Apache-2.0
// Dead letters of a queue (docs/reference/admin-api.md).

import {CallError, explain, post, task} from './api.js';
import {ask} from './dialogs.js';
import {h} from './dom.js';
import {attemptList, requestFields, requestOf} from './requests.js';
import {count, fromBase64, idOf, relative} from './text.js';

const PAGE_SIZE = 100;

/** @param {any} letter */
const reasonOf = (letter) => {
  const status = letter.attempts.at(-1)?.http_status;
  return status ? `${status}` : letter.last_message || 'no response';
};

/** @param {string} queue @param {string} id */
async function edit(queue, id) {
  const letter = (await post('/admin/v1/dead-letters:list', {queue, ids: [id], view: 'FULL'})).dead_letters[0];
  if (!letter) throw new CallError(404, 'This task no longer exists.');
  const body = fromBase64(letter.body);
  if (!/^https?:/.test(letter.url) || letter.has_token || body === null) {
    throw new CallError(400, 'Only tasks with a URL, without a token and with a text body can be edited here.');
  }
  const headers = Object.entries(letter.headers).map(([name, value]) => `${name}: ${value}`).join('\n');
  const values = await ask({title: `Edit and redrive ${idOf(letter.name)}`, action: 'Redrive',
    text: 'This creates a new task and deletes the dead letter.',
    fields: requestFields({method: letter.method, url: letter.url, headers, body})});
  if (!values) return;
  // In this order, a failure in between leaves a duplicate rather than nothing.
  const created = await task(queue, '/tasks', {task: {httpRequest: requestOf(values), dispatchDeadline: letter.dispatch_deadline}});
  await post('/admin/v1/dead-letters:delete', {queue, ids: [id]});
  return `Task ${idOf(created.name)} is created.`;
}

/** @param {string} queue @returns {import('./dead_letters.js').Source} */
export const taskLetters = (queue) => ({
  name: queue,
  what: 'tasks',
  hasStatusFilter: true,
  warning: 'They are due immediately, with their attempt counts reset. The queue\'s rate limit applies.',
  async list(token, status) {
    const [found, {dead_letters: total, now}] = await Promise.all([post('/admin/v1/dead-letters:list', {queue,
      page_size: PAGE_SIZE, page_token: token, ...(status ? {last_status: Number(status)} : {})}), explain(queue)]);
    const isWhole = !token && !found.next_page_token;
    return {total: isWhole ? found.dead_letters.length : status ? null : total, next: found.next_page_token ?? '', letters: found.dead_letters.map((/** @type {any} */ letter) => ({
      id: letter.id, name: idOf(letter.name), reason: reasonOf(letter), about: `${letter.method} ${letter.url}`, attempts: letter.dispatch_count,
      ended: relative(letter.end_time, now),
      details: () => [h('p', {}, letter.last_message ?? ''),
        attemptList(letter.attempts, now)]}))};
  },
  async countWith(status) {
    let total = 0;
    let token = '';
    do {
      const found = await post('/admin/v1/dead-letters:list', {queue, page_size: 1000, page_token: token, last_status: Number(status)});
      total += found.dead_letters.length;
      token = found.next_page_token ?? '';
    } while (token);
    return total;
  },
  async redrive(ids, status) {
    const which = ids ? {ids} : status ? {last_status: Number(status)} : {all: true};
    const done = await post('/admin/v1/dead-letters:redrive', {queue, ...which});
    const left = done.name_taken.length;
    return `${count(done.redriven)} tasks redriven.` + (left ? ` ${count(left)} remain because other tasks have their names.` : '');
  },
  async remove(ids) {
    const done = await post('/admin/v1/dead-letters:delete', {queue, ids});
    return `${count(done.deleted)} deleted.`;
  },
  edit: (id) => edit(queue, id),
});
