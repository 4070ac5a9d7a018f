// SPDX-License-Identifier: Apache-2.0
// The elements that pages are made of.

import {h} from './dom.js';
import {icon} from './icons.js';
import {act, address} from './live.js';
import {may} from './permissions.js';
import {session} from './session.js';
import {date, idOf, placeOf, relative} from './text.js';

/**
 * @typedef {import('./dom.js').Child} Child
 * @typedef {import('./icons.js').Icon} Icon
 * @typedef {'good' | 'warn' | 'bad' | 'calm' | 'info'} Tone
 * `label` is the name for screen readers, where the text alone is ambiguous. `isAction` marks a button for pointer.js.
 * @typedef {{icon?: Icon, style?: string, label?: string, isAction?: boolean}} Look
 */

const SHORT_NAME_MAX = 16;
const SHORT_TITLE_MAX = 40;

/** @param {string} text @param {(event: Event) => void} onclick @param {Look} [look] */
export const button = (text, onclick, look = {}) =>
  h(
    'button',
    {type: 'button', class: look.style, 'aria-label': look.label, title: text ? undefined : look.label, 'data-action': look.isAction, onclick},
    look.icon && icon(look.icon),
    text,
  );

/** A button that changes something on the server. Read-only pages have none, and neither has a viewer who lacks `need`.
 * @param {import('./permissions.js').Need} need @param {string} text @param {() => Promise<string | void>} run @param {Look} [look] */
export const action = (need, text, run, look) =>
  session.hasActions && may(need) && button(text, () => act(run), {...look, isAction: true});

/** A table may shorten a long name, so pointing at it shows all of it. @param {Child} text */
export const tooltipOf = (text) => typeof text === 'string' && text.length > SHORT_NAME_MAX && text;

/** A link to the page of a resource. @param {string} page @param {string} name @param {Child} [text] */
export const link = (page, name, text = idOf(name)) => h('a', {href: address(page, {name}), title: tooltipOf(text)}, text);

/** @param {string} name of a subscription or topic @param {string} id @param {string} [text] */
export const messageLink = (name, id, text = id) => h('a', {href: address('message', {name, id})}, text);

/** @param {string} queue @param {string} key @param {string} [text] */
export const keyLink = (queue, key, text = key) =>
  h('a', {class: 'verbatim', href: address('key', {name: queue, key}), title: tooltipOf(text)}, text);

/** A link to the search in a queue or one of its keys. @param {Record<string, string>} parameters */
export const searchLink = (parameters) =>
  may(['cloudtasks.tasks.list', parameters.name]) && h('a', {class: 'button', href: address('find-task', parameters)}, icon('search'), 'Find a task');

/** The first cell of a row: the id of a resource, and where it is. @param {string} page @param {string} name @param {string} [shard] */
export const nameCell = (page, name, shard) => [link(page, name), h('small', {}, placeOf(name), shard && ` · shard ${shard}`)];

/** @param {string} text @param {Tone} tone */
export const badge = (text, tone) => h('span', {class: `badge ${tone}`}, text);

/** @param {string | undefined} time @param {string} now */
export const ago = (time, now) => (time ? h('time', {datetime: time, title: date(time)}, relative(time, now)) : '–');

/** One line of a user's text, cut to the width of its place. @param {string} text */
export const clipped = (text) => h('code', {class: 'clip', title: text.slice(0, 500)}, text.slice(0, 500));

/** The top of a page. @param {{title: string, trail?: Child[], badge?: Child, about?: Child, actions?: Child}} head */
export const heading = (head) =>
  h(
    'div',
    {class: 'heading'},
    h(
      'div',
      {},
      head.trail &&
        h(
          'nav',
          {class: 'trail', 'aria-label': 'Breadcrumb'},
          head.trail.map((each, i) => [i > 0 && icon('next'), each]),
        ),
      h('div', {class: 'title'}, h('h1', {class: head.title.length > SHORT_TITLE_MAX && 'long'}, head.title), head.badge),
      head.about && h('p', {class: 'soft'}, head.about),
    ),
    h('div', {class: 'actions'}, head.actions),
  );

/** @param {Child} title @param {Child} tools @param {...Child} content */
export const card = (title, tools, ...content) =>
  h('section', {class: 'card'}, h('div', {class: 'head'}, h('h2', {}, title), h('div', {class: 'actions'}, tools)), content);

/** What stands in place of missing content. @param {Icon} symbol @param {string} title @param {Child} [text] @param {Child} [tools] */
export const empty = (symbol, title, text, tools) =>
  h(
    'div',
    {class: 'empty'},
    icon(symbol),
    h('strong', {}, title),
    text && h('p', {}, text),
    tools && h('div', {class: 'actions'}, tools),
  );

export const NO_PERMISSION = 'You do not have permission to see this';

/** In place of a part that the server did not provide. @param {import('./api.js').Json} response of `optional` */
export const refused = (response) => empty('lock', response.isMissing ? 'Not found' : NO_PERMISSION, response.refusal);

/** Values with their names; those without a value are left out, except that `pairs` keep empty texts.
 * @param {[string, Child][]} list @param {string} [style] */
export const facts = (list, style = 'facts') =>
  h(
    'dl',
    {class: style},
    list.map(([name, value]) => (value || value === 0 || (value === '' && style === 'pairs')) && h('div', {}, h('dt', {}, name), h('dd', {}, value))),
  );

/**
 * `style`: `n` is for numbers, `name` and `key` shorten long texts unless they are `whole`, `wide` takes the remaining width, and `tools` hides the title.
 * @typedef {{title: string, style?: string, head?: Child}} Column
 * @typedef {{key: string, cells: Child[], more?: Child}} Row  `more` is shown below the row
 */

/** @param {string} label @param {Column[]} columns @param {Row[]} list @param {Child} otherwise shown without rows */
export function table(label, columns, list, otherwise) {
  if (!list.length) return otherwise;
  const isLabelled = columns.map((column) => !/tools|name|box/.test(column.style ?? ''));
  return h(
    'div',
    {class: 'scroll'},
    h(
      'table',
      {'aria-label': label},
      h(
        'thead',
        {},
        h(
          'tr',
          {},
          columns.map(({title, style, head}) =>
            h('th', {scope: 'col', class: style}, head, head || style === 'tools' ? h('span', {class: 'away'}, title) : title),
          ),
        ),
      ),
      h(
        'tbody',
        {},
        list.flatMap((row) => [
          h(
            'tr',
            {key: row.key},
            row.cells.map((cell, i) => h('td', {class: columns[i].style, 'data-label': isLabelled[i] && columns[i].title}, cell)),
          ),
          row.more && h('tr', {key: `${row.key} more`, class: 'more'}, h('td', {colspan: columns.length}, row.more)),
        ]),
      ),
    ),
  );
}
