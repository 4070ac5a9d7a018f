// SPDX-License-Identifier: Apache-2.0
// A search for text in the waiting tasks, dead letters and history of one queue. It collects the pages of `tasks:search`, one in
// each refresh, so that the viewer sees its progress. Once it has stopped, a refresh does not repeat it, because it is costly.

import {query} from './api.js';
import {live} from './live.js';
import {idOf, later, Problem} from './text.js';

/** The search waits for the viewer after this many rows or calls. */
const ROWS_AT_ONCE = 50;
const CALLS_AT_ONCE = 50;
/** A lookup by id visits every queue, so it is repeated only this often. */
export const LOOKUP_MS = 10_000;

/** A task, for a viewer who may list tasks but not ask for their explanations. @param {string} name */
export async function lookUpTask(name) {
  const task = (await query('tasks:find', {id: idOf(name)})).tasks.find((each) => each.name === name);
  if (!task) throw new Problem(`The task ${idOf(name)} does not exist, or your role does not show it.`, 404);
  return task;
}

export class TaskSearch {
  /** In the server's order, which has exact matches first. @type {Admin.Task[]} */
  tasks = [];
  /** The server's time at the first page, which is the age of the results. */
  time = '';
  /** The browser's time at that moment. Unlike `performance.now()`, it goes on while a laptop sleeps. */
  startMs = 0;
  /** How far the server has looked. */
  extent = '';
  /** Why the server refused the search. */
  refusal = '';
  token = '';
  isDone = false;
  calls = 0;

  /** @param {{queue: string, text: string, key: string}} request @param {import('./controls.js').Portions} portions */
  constructor(request, portions) {
    this.request = request;
    this.portions = portions;
  }

  /** The server's time, as far as it follows from the browser's. */
  get now() {
    return this.time && later(this.time, (Date.now() - this.startMs) / 1000);
  }

  get isRunning() {
    const {count} = this.portions;
    return !this.isDone && this.calls < count * CALLS_AT_ONCE && this.tasks.length < count * ROWS_AT_ONCE;
  }

  async load() {
    if (!this.isRunning) return;
    try {
      const page = await query('tasks:search', {...this.request, page_size: ROWS_AT_ONCE, page_token: this.token});
      this.tasks.push(...page.tasks);
      if (!this.time) Object.assign(this, {time: page.now, startMs: Date.now()});
      this.extent = page.searched.summary;
      this.token = page.next_page_token ?? '';
      this.isDone = !this.token;
      this.calls += 1;
    } catch (error) {
      if (!(error instanceof Problem && [400, 403, 404].includes(error.status))) throw error;
      this.refusal = error.message;
      this.isDone = true;
    }
    if (this.isRunning && !document.hidden) live.refresh();
  }
}
