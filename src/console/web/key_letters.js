// SPDX-License-Identifier: Apache-2.0
// The dead letters of one key. They are not grouped, because the actions on a group would apply to all keys.

import {optional, query} from './api.js';
import {h} from './dom.js';
import {LetterList} from './letter_list.js';
import {taskLetters} from './task_letters.js';
import {counted} from './text.js';
import {empty, refused} from './widgets.js';

export class KeyLetterList extends LetterList {
  /** @param {string} queue @param {string} key */
  constructor(queue, key) {
    super(taskLetters(queue, undefined, key));
    this.key = key;
  }

  async load() {
    const {source, key} = this;
    const {token} = this.pager;
    const filter = this.search.value;
    const {now, keys} = await query('keys:list', {queue: source.name, idle: true, key});
    const page = await optional(source.list(filter, '', token, now));
    if (filter !== this.search.value) return; // the next refresh has the new request
    const total = keys[0]?.dead_letters ?? 0;
    this.turnTo(page, token, total > 0 && !filter);
    this.show({...page, token, filter, total});
  }

  view() {
    const {found} = this;
    if (found.refusal) return refused(found);
    if (!found.total) return h('div', {class: 'card'}, empty('check', 'This key has no dead letters'));
    return this.listCard(found.filter ? 'Matching tasks' : counted(found.total, 'task'), this.search.view());
  }
}
