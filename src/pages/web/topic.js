// SPDX-License-Identifier: Apache-2.0
// Topic: its subscriptions with what each waits for; publish a message.

import {call, explain, pathOf, pubsub} from './api.js';
import {ask} from './dialogs.js';
import {facts, fill, h, link, Table} from './dom.js';
import {parseHeaders} from './requests.js';
import {count, idOf, relative, shortName, toBase64, waitOf} from './text.js';

/** @typedef {import('./api.js').Json} Json */
const SUBSCRIPTIONS_MAX = 50;

/** @param {string} name */
async function publish(name) {
  const values = await ask({title: `Publish to ${idOf(name)}`, action: 'Publish', fields: [
    {name: 'data', label: 'Data', rows: 6}, {name: 'attributes', label: 'Attributes, one name: value per line', rows: 3},
    {name: 'key', label: 'Ordering key'}]});
  if (!values) return;
  const done = await pubsub(name, ':publish', {messages: [{data: toBase64(values.data.replaceAll('\r\n', '\n')),
    attributes: parseHeaders(values.attributes), ...(values.key ? {orderingKey: values.key} : {})}]});
  return `Message ${done.messageIds[0]} is published.`;
}

/** @param {import('./app.js').Context} context @returns {import('./app.js').Page} */
export function topic(context) {
  const name = context.parameters.get('name') ?? '';
  const summary = h('p', {class: 'why'});
  const figures = h('div');
  const table = new Table('Subscriptions', [{title: 'Waits for', class: 'wait'}, {title: 'Subscription', class: 'name'},
    {title: 'Backlog', class: 'n'}, {title: 'Leased', class: 'n'}, {title: 'Receivers', class: 'n'}], 'No subscription.');
  return {
    title: idOf(name),
    elements: [h('h1', {}, shortName(name), h('small', {}, 'topic')), summary, figures,
      ...(context.hasActions ? [h('div', {class: 'bar'},
        h('button', {onclick: () => context.act(() => publish(name))}, 'Publish'))] : []),
      h('h2', {}, 'Subscriptions'), table.element],
    async update() {
      const [found, list] = await Promise.all([explain(name),
        call('GET', `/v1/${pathOf(name)}/subscriptions?pageSize=${SUBSCRIPTIONS_MAX}`)]);
      const rows = await Promise.all((list.subscriptions ?? []).map(explain));
      fill(summary, found.summary);
      fill(figures, facts(['subscriptions', count(found.subscriptions)], ['messages published', count(found.messages_published)],
        ['last one', relative(found.last_publish_time, found.now)]));
      table.update(rows.map((row) => {
        const wait = waitOf(/** @type {any} */ (row), row.now);
        return {key: row.name, cells: [h('span', {class: wait.style, title: row.summary}, wait.text),
          link('subscription', row.name, shortName(row.name)), count(row.backlog), count(row.leased), count(row.receiver_count)]};
      }));
    },
  };
}
