// SPDX-License-Identifier: Apache-2.0
// Lists of messages that consume nothing: the backlog of a subscription, and the live tail of a topic.

import {liveState, notLoaded, optional, query, rows} from './api.js';
import {Pager, Search} from './controls.js';
import {h} from './dom.js';
import {icon} from './icons.js';
import {live} from './live.js';
import {ownAttributes} from './message_letters.js';
import {commandView, payload, preview} from './payload.js';
import {clock, count, counted, date, idOf} from './text.js';
import {publishCommand} from './welcome.js';
import {waitOf} from './why.js';
import {ago, button, clipped, empty, facts, messageLink, refused, table} from './widgets.js';

/** @typedef {{topic: string, filter?: string}} Feed  What a tail follows. `filter` is a subscription's, and is missing if the viewer may not read it. */

const PAGE_SIZE = 50;
const TAIL_ROWS_MAX = 100;
/** Each reads a part of the new messages. */
const TAIL_SEARCH_CALLS_MAX = 10;
const HINT = 'Find in data, attributes, key or id';

/** @param {Admin.Message} message */
const attributesCell = (message) =>
  clipped(
    Object.entries(ownAttributes(message))
      .map(([name, value]) => `${name}=${value}`)
      .join(' '),
  );

/** A message that could be delivered now waits for what its subscription waits for.
 * @param {Admin.Message} message @param {Admin.Subscription} subscription @returns {Admin.Message} */
export const explained = (message, subscription) => (message.waits.length ? message : {...message, waits: subscription.waits});

export class Backlog {
  pager = new Pager();
  search = new Search('Find messages', HINT, this.pager.restart);
  /** @type {import('./api.js').Optional<Admin.MessagePage> & {filter: string, isSearching: unknown}} */
  found = notLoaded();

  /** @param {string} name @param {() => Admin.Subscription} subscription its latest explanation */
  constructor(name, subscription) {
    this.name = name;
    this.subscription = subscription;
  }

  async load() {
    const {
      pager: {token},
      search: {value: filter},
    } = this;
    const page = await optional(query('messages:peek', {subscription: this.name, filter, page_size: PAGE_SIZE, after: token}));
    if (filter !== this.search.value) return; // the next refresh has the new request
    this.pager.loaded(token, page.next_after);
    // One call reads a part of the backlog.
    const isSearching = page.next_after && !page.messages.length;
    if (isSearching) this.pager.skip();
    this.found = {...page, filter, isSearching};
  }

  view() {
    const {found} = this;
    const subscription = this.subscription();
    const {now} = subscription;
    return h(
      'div',
      {class: 'card'},
      h('div', {class: 'head'}, h('span', {class: 'soft'}, 'Looking at messages here does not affect their delivery.'), this.search.view()),
      table(
        'Messages',
        [
          {title: 'Message', style: 'name whole'},
          {title: 'Why'},
          {title: 'Data', style: 'wide'},
          {title: 'Ordering key', style: 'key'},
          {title: 'Failures', style: 'n'},
          {title: 'Published', style: 'n'},
        ],
        rows(found.messages).map((message) => ({
          key: message.message_id,
          cells: [
            messageLink(this.name, message.message_id),
            waitOf(explained(message, subscription), now),
            preview(message.data),
            message.ordering_key ? clipped(message.ordering_key) : '–',
            count(message.failures),
            ago(message.publish_time, now),
          ],
        })),
        found.refusal
          ? refused(found)
          : found.isSearching
            ? empty('search', 'Searching…')
            : found.filter || subscription.backlog
              ? empty('search', 'No message matches here')
              : empty('check', 'The backlog is empty'),
      ),
      this.pager.view(),
    );
  }
}

export class Tail {
  /** The latest first. @type {Admin.Message[]} */
  messages = [];
  /** The ids of the rows that show their details. @type {Set<string>} */
  open = new Set();
  after = '';
  skipped = 0;
  isPaused = false;
  /** @type {import('./api.js').Optional<Admin.TailPage>} */
  last = notLoaded();
  search = new Search('Find in the tail', HINT, () => {
    this.isPaused = false;
    live.refresh();
  });
  filter = this.search.value;

  /** @param {() => Promise<Feed>} findFeed @param {string} [subscription] leaves out what was redriven for another one */
  constructor(findFeed, subscription) {
    this.subscription = subscription;
    this.findFeed = findFeed;
    this.feed = /** @type {Feed} */ ({topic: ''});
  }

  get topic() {
    return this.feed.topic;
  }

  async load() {
    if (this.isPaused) return;
    if (!this.topic) this.feed = await this.findFeed();
    const filter = this.search.value;
    for (let calls = filter || this.feed.filter ? TAIL_SEARCH_CALLS_MAX : 1; calls > 0; --calls) {
      const page = (this.last = !this.topic.includes('/')
        ? {...this.last, refusal: 'The topic was deleted.', isMissing: true}
        : await optional(
            query('messages:tail', {
              topic: this.topic,
              filter,
              subscription_filter: this.feed.filter,
              after: filter === this.filter ? this.after : '',
              page_size: TAIL_ROWS_MAX,
            }),
          ));
      if (page.refusal || this.isPaused) return;
      this.add(page, filter);
      if (BigInt(this.after) >= BigInt(this.last.last_id)) return;
    }
    // The tail stays live when the topic is faster than it.
    // Ids exceed the precision of a Number. They also have gaps, except on servers that omit `remaining`.
    const last = BigInt(this.last.last_id);
    const excess = (this.last.remaining ?? Number(last - BigInt(this.after))) - TAIL_ROWS_MAX;
    if (excess <= 0) return;
    this.after = String(last - BigInt(TAIL_ROWS_MAX));
    this.skipped += excess;
  }

  /** @param {Admin.TailPage} page @param {string} filter */
  add(page, filter) {
    // A topic that was created again has no last id until its first message.
    const isReplaced = BigInt(page.last_id) < BigInt(this.after);
    if (filter !== this.filter || isReplaced) Object.assign(this, {filter, messages: [], skipped: 0});
    const own = rows(page.messages).filter(({redriven_to: to}) => !to || !this.subscription || to === this.subscription);
    this.messages = [...own.reverse(), ...this.messages].filter(
      (message, i) => i < TAIL_ROWS_MAX || this.open.has(message.message_id),
    );
    this.skipped += Number(page.skipped ?? 0);
    this.after = page.next_after;
  }

  /** @param {Admin.Message} message @returns {import('./widgets.js').Row} */
  row(message) {
    const id = message.message_id;
    const isOpen = this.open.has(id);
    const toggle = () => {
      if (!this.open.delete(id)) this.open.add(id);
      live.draw();
    };
    return {
      key: id,
      cells: [
        h('button', {type: 'button', class: 'toggle', 'aria-expanded': String(isOpen), onclick: toggle}, icon('next'), id),
        h('time', {datetime: message.publish_time, title: date(message.publish_time)}, clock(message.publish_time)),
        preview(message.data),
        attributesCell(message),
        message.ordering_key ? clipped(message.ordering_key) : '–',
      ],
      more:
        isOpen &&
        h(
          'div',
          {class: 'body'},
          facts(Object.entries(message.attributes ?? {}), 'pairs'),
          payload(message.data),
          h('p', {}, messageLink(this.topic, id, 'What happened to it in each subscription')),
        ),
    };
  }

  view() {
    const toggle = () => {
      this.isPaused = !this.isPaused;
      live.draw();
    };
    const [state, tone] = this.isPaused ? ['Paused', 'calm'] : liveState();
    const {filter} = this.feed;
    const scope = filter ? " that match the subscription's filter" : filter === undefined ? ', including any that a filter excludes' : '';
    return h(
      'div',
      {class: 'card'},
      h(
        'div',
        {class: 'head'},
        h(
          'div',
          {class: 'actions'},
          button(this.isPaused ? 'Resume tail' : 'Pause tail', toggle, {icon: this.isPaused ? 'play' : 'pause'}),
          h(
            'span',
            {class: `pulse ${tone}`},
            tone === 'good' ? `Messages of ${idOf(this.topic)}${scope || ' as they are published'}. Watching does not consume them.` : `${state}. New messages do not appear.`,
          ),
        ),
        this.search.view(),
      ),
      this.last.refusal
        ? refused(this.last)
        : table(
            'Live tail',
            [
              {title: 'Message', style: 'name whole'},
              {title: 'Published'},
              {title: 'Data', style: 'wide'},
              {title: 'Attributes', style: 'key'},
              {title: 'Ordering key', style: 'key'},
            ],
            this.messages.map((message) => this.row(message)),
            this.filter || filter
              ? empty('search', 'Waiting for a message that matches')
              : empty(
                  'topic',
                  'Waiting for messages',
                  'Publish one from a client library, or in a terminal:',
                  commandView(publishCommand(this.topic)),
                ),
          ),
      this.skipped > 0 && h('div', {class: 'foot'}, `Skipped ${counted(this.skipped, 'message')}, because this page did not read them in time.`),
    );
  }
}
