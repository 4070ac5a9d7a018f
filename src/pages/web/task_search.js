// SPDX-License-Identifier: Apache-2.0
// A search for text in the waiting tasks, dead letters and history of one queue. It collects the pages of `tasks:search`, one in
// each refresh, so that the viewer sees its progress. Once it has stopped, a refresh does not repeat it, because it is costly.

import {query} from './api.js';
import {live} from './live.js';
import {Problem} from './text.js';

/** The search waits for the viewer after this many rows or calls. */
const ROWS_AT_ONCE = 50;
const CALLS_AT_ONCE = 50;

export class TaskSearch {
  /** In the server's order, which has exact matches first. @type {Admin.Task[]} */
  tasks = [];
  now = '';
  /** How far the server has looked. */
  extent = '';
  /** Why the server refused the search. */
  refusal = '';
  token = '';
  isDone = false;
  rowsWanted = ROWS_AT_ONCE;
  callsLeft = CALLS_AT_ONCE;

  /** @param {{queue: string, text: string, key: string}} request */
  constructor(request) {
    this.request = request;
  }

  get isRunning() {
    return !this.isDone && this.callsLeft > 0 && this.tasks.length < this.rowsWanted;
  }

  searchFurther = () => {
    this.rowsWanted = this.tasks.length + ROWS_AT_ONCE;
    this.callsLeft = CALLS_AT_ONCE;
    live.draw();
    live.refresh();
  };

  async load() {
    if (!this.isRunning) return;
    try {
      const page = await query('tasks:search', {...this.request, page_token: this.token});
      this.tasks.push(...page.tasks);
      this.now = page.now;
      this.extent = page.searched.summary;
      this.token = page.next_page_token ?? '';
      this.isDone = !this.token;
      this.callsLeft -= 1;
    } catch (error) {
      if (!(error instanceof Problem && [400, 403, 404].includes(error.status))) throw error;
      this.refusal = error.message;
      this.isDone = true;
    }
    if (this.isRunning && !document.hidden) live.refresh();
  }
}
