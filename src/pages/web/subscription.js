// SPDX-License-Identifier: Apache-2.0
// Subscription: why messages wait, its receivers with their credit, and its backlog without leasing it.

import {explain, post} from './api.js';
import {OpenRows, Pager} from './controls.js';
import {facts, fill, h, link, Table} from './dom.js';
import {messageText} from './message_letters.js';
import {reasons} from './requests.js';
import {count, idOf, relative, sentence, shortName, waitOf} from './text.js';

/** @typedef {import('./api.js').Json} Json */
const PAGE_SIZE = 50;

/** `3 of 10`, or without a limit `3`. @param {number} used @param {number} [limit] */
const ofLimit = (used, limit) => (limit ? `${count(used)} of ${count(limit)}` : count(used));

/** @param {Json} each @param {number} i @returns {import('./dom.js').Row} */
const drawReceiver = (each, i) => ({key: String(i), cells: [each.client_id || each.peer || 'pull request', each.kind,
  each.kind === 'stream' ? ofLimit(each.outstanding_messages, each.outstanding_messages_max) : '–',
  each.kind === 'stream' ? ofLimit(each.outstanding_bytes, each.outstanding_bytes_max) : '–',
  each.does_not_read ? h('span', {class: 'warn'}, 'reads too slowly') : 'reads']});

/** The endpoint of a push subscription. @param {Json | undefined} push @param {string} now */
function drawPush(push, now) {
  if (!push) return null;
  const failure = push.last_failure;
  return [`Pushes to ${push.endpoint}: ${push.requests_open} of ${push.requests_allowed} requests are open.`,
    failure && ` The last failure was ${relative(failure.time, now)}: ${failure.http_status ?? failure.message ?? failure.outcome}.`];
}

class Subscription {
  /** @param {import('./app.js').Context} context */
  constructor(context) {
    this.name = context.parameters.get('name') ?? '';
    this.why = h('p', {class: 'why'});
    this.warnings = h('div');
    this.figures = h('div');
    this.push = h('p');
    this.open = new OpenRows(context.refresh);
    this.pager = new Pager(context.refresh);
    this.receivers = new Table('Receivers', [{title: 'Receiver', class: 'name'}, {title: 'Kind'},
      {title: 'Outstanding messages', class: 'n'}, {title: 'Outstanding bytes', class: 'n'}, {title: 'State'}], 'No receiver is connected.');
    this.messages = new Table('Messages', [{title: 'Waits for', class: 'wait'}, {title: 'Message'}, {title: 'Published', class: 'n'},
      {title: 'Failures', class: 'n'}, {title: 'Key', class: 'name'}], 'No messages.');
    this.title = idOf(this.name);
    this.elements = [h('h1', {}, shortName(this.name), h('small', {}, 'subscription')), this.why, this.warnings, this.figures, this.push,
      h('h2', {}, 'Receivers'), this.receivers.element, h('h2', {}, 'Messages', h('small', {}, 'shown without leasing them')),
      h('div', {class: 'bar'}, this.pager.elements), this.messages.element];
  }

  async update() {
    const {token} = this.pager;
    const [found, page] = await Promise.all([explain(this.name),
      post('/admin/v1/messages:peek', {subscription: this.name, page_size: PAGE_SIZE, ...(token ? {after: token} : {})})]);
    fill(this.why, sentence(`Waits: ${found.summary}`));
    fill(this.warnings, found.warnings.map((/** @type {Json} */ each) => h('p', {class: 'warn'}, sentence(each.text))));
    fill(this.figures, facts(['topic', link('topic', found.topic, idOf(found.topic))], ['messages to deliver', count(found.backlog)],
      ['leased', count(found.leased)], ['waiting for redelivery', count(found.waiting)],
      ['oldest', relative(found.oldest_unacked_time, found.now)], ['delivered since the start', count(found.since_start.delivered)]));
    fill(this.push, drawPush(found.push, found.now));
    this.receivers.update(found.receivers.map(drawReceiver));
    this.pager.update(page.next_after, page.messages.length === 0);
    this.messages.update(page.messages.map((/** @type {Json} */ each) => this.drawMessage(each, found)));
  }

  /** @param {Json} message @param {Json} found the subscription @returns {import('./dom.js').Row} */
  drawMessage(message, found) {
    // A message that could be delivered now waits for what its subscription waits for.
    const explained = message.waits.length ? message : {...message, waits: found.waits};
    const wait = waitOf(/** @type {any} */ (explained), found.now);
    const id = message.message_id;
    return {key: id, cells: [h('span', {class: wait.style}, wait.text), this.open.button(id, id),
      relative(message.publish_time, found.now), count(message.failures), message.ordering_key ?? ''],
    more: this.open.has(id) ? [reasons(explained), ...messageText(message)] : undefined};
  }
}

/** @param {import('./app.js').Context} context @returns {import('./app.js').Page} */
export const subscription = (context) => new Subscription(context);
