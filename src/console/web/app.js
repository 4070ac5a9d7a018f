// SPDX-License-Identifier: Apache-2.0
// Chooses the page for the address, and keeps it up to date while it is visible.

import {get, isServerLate, optional, token, unavailableShards} from './api.js';
import {deadLetters} from './dead_letters.js';
import {dropQuestions, errorView} from './dialogs.js';
import {h, part, render} from './dom.js';
import {icon} from './icons.js';
import {job, jobs} from './jobs.js';
import {key} from './key.js';
import {findLetters} from './letter_holders.js';
import {queues, subscriptions, topics} from './lists.js';
import {address, cache, clearNotices, here, live, messageOf, noteServerIsBack, remember} from './live.js';
import {LogIn} from './login.js';
import {message} from './message.js';
import {nodes} from './nodes.js';
import {overview} from './overview.js';
import {mayExplain, mayHere} from './permissions.js';
import {leavePlace, restorePlace, savePlace} from './place.js';
import {isAimingAtRow, watchPointer} from './pointer.js';
import {publicPage} from './public_page.js';
import {queue} from './queue.js';
import {chooseProject, identify, logOut, session} from './session.js';
import {askForProject, firstPage, sidebar} from './sidebar.js';
import {subscription} from './subscription.js';
import {task} from './task.js';
import {taskFinder} from './task_finder.js';
import {capitalised, date, Problem} from './text.js';
import {topic} from './topic.js';
import {button, empty, heading, NO_PERMISSION} from './widgets.js';

/** @type {Record<string, () => import('./live.js').Page>} */
const PAGES = {
  '': overview,
  queues,
  queue,
  key,
  task,
  'find-task': taskFinder,
  topics,
  topic,
  subscriptions,
  subscription,
  message,
  'dead-letters': deadLetters,
  jobs,
  job,
  nodes,
};
const REFRESH_MS = 2000;
/** The server counts each refusal, and may alert on them. */
const REFUSED_MS = 30_000;
const SIDEBAR_MS = 10_000;

const main = part('main');
/** @type {ReturnType<typeof cache<import('./api.js').Json>>} */
const cachedViewer = cache(SIDEBAR_MS);
/** @type {ReturnType<typeof cache<import('./api.js').Json>>} */
const cachedLetters = cache(SIDEBAR_MS);
/** @type {LogIn | null} */
let logIn = null;
/** @type {Visit} */
let visit;
let visitCount = 0;
let letters = 0;

/** The page for the address, and for what the viewer may read. */
function choosePage() {
  const {page, parameters} = here();
  if ((page === 'queue' || page === 'topic' || page === 'subscription') && !mayExplain(parameters.name)) return publicPage(page);
  return PAGES[page && Object.hasOwn(PAGES, page) ? page : firstPage()]();
}

/** The time from opening a page to leaving it. */
class Visit {
  key = ++visitCount;
  /** When the last load that succeeded ended. */
  loadTime = '';
  /** Of the last load. @type {{text: string, status: number} | null} */
  error = null;
  /** The last update that began. @type {Promise<void> | null} */
  updating = null;
  /** The update that waits for its end. @type {Promise<void> | null} */
  next = null;
  timer = 0;
  page = choosePage();
  /** Whether the viewer was known when the page was chosen. */
  knowsViewer = session.viewer !== null;

  get isCurrent() {
    return this === visit && !logIn;
  }

  /** @param {boolean} isTimed */
  async update(isTimed) {
    try {
      await loadSession();
      if (!this.knowsViewer) this.page = choosePage();
      this.knowsViewer = true;
      // Without an owner, the count would delay the one page that still works.
      const counting = countLetters();
      await Promise.all([this.page.load(), this.page.section !== 'nodes' && counting]);
      this.loadTime = new Date().toISOString();
      this.error = null;
    } catch (error) {
      this.error = {text: messageOf(error), status: error instanceof Problem ? error.status : -1};
    }
    if (!this.isCurrent) return;
    if (live.hasFailed && !this.error) noteServerIsBack();
    live.hasFailed = this.error !== null && (this.error.status === 0 || this.error.status >= 500);
    if (this.error?.status === 401) live.logIn();
    else if (isTimed && isAimingAtRow()) return; // the pointer arrived during the load
    draw();
    if (!this.error) restorePlace();
    main.dataset.updates = String(Number(main.dataset.updates ?? 0) + 1);
  }

  /** Requests made while an update runs share the next one. @param {boolean} [isTimed] the user did not ask for it */
  refresh(isTimed = false) {
    this.next ??= (async () => {
      await this.updating;
      this.next = null;
      clearTimeout(this.timer);
      if (!this.isCurrent) return;
      await (this.updating = this.update(isTimed));
      this.schedule();
    })();
    return this.next;
  }

  schedule() {
    clearTimeout(this.timer);
    if (!this.isCurrent) return;
    this.timer = setTimeout(
      () => {
        if (document.hidden || live.isPaused || document.querySelector('dialog') || isAimingAtRow()) this.schedule();
        else this.refresh(true);
      },
      this.error?.status === 403 ? REFUSED_MS : (this.page.refreshMs ?? REFRESH_MS),
    );
  }

  /** Says why the page is not up to date and how old it is, and stays in view while the page scrolls. */
  ageBanner() {
    const {error, loadTime} = this;
    const age = loadTime ? `This page shows older data, from ${date(loadTime)}` : 'This page is still waiting for its data';
    const problem = error ? `${error.text} ${age}, and will keep trying to refresh.` : isServerLate() && `The server is not responding. ${age}.`;
    if (problem) return h('div', {class: 'age'}, errorView(problem));
    return live.isPaused && loadTime && h('div', {class: 'age'}, h('p', {class: 'banner calm'}, icon('pause'), `You have stopped refreshing. This page shows data from ${date(loadTime)}.`));
  }

  /** After a transient error, the page keeps what it has shown. */
  view() {
    const {page, error} = this;
    if (!error || (this.loadTime && error.status !== 403 && error.status !== 404)) {
      return [
        this.ageBanner(),
        unavailableShards.map(({reason}) => errorView(`Lists and totals are incomplete: ${reason}.`)),
        this.loadTime && page.view(),
      ];
    }
    const isRefused = error.status === 403;
    const needsProject = isRefused && !session.project && session.viewer && !session.viewer.all_projects;
    const title = needsProject
      ? 'Choose a project'
      : isRefused
        ? NO_PERMISSION
        : error.status === 404
          ? 'Not found'
          : 'This page cannot be shown';
    return h(
      'div',
      {key: 'error', class: 'stack'},
      heading({title: page.title || 'Sluice'}),
      h(
        'div',
        {class: 'card', role: 'alert'},
        empty(
          isRefused ? 'lock' : 'alert',
          title,
          capitalised(error.text),
          isRefused
            ? button('Open a project', () => askForProject(openProject))
            : h('a', {class: 'button', href: address(page.section)}, 'Go to the list'),
        ),
      ),
    );
  }
}

async function loadSession() {
  if (!session.version) {
    const settings = await get('/ui/settings.json');
    session.version = settings.version;
    session.hasActions = !settings.is_read_only;
  }
  // An empty server is watched for its first project.
  if (session.viewer?.projects.length) await cachedViewer('', async () => identify().then(() => ({})));
  else await identify();
}

/** The number in the navigation is not worth an error on the page. */
async function countLetters() {
  const read = async () => (mayHere('sluice.resources.overview') ? optional(findLetters({page_size: 1})).catch(() => ({})) : {});
  letters = /** @type {{total?: number}} */ (await cachedLetters(`${session.project} ${visit.key}`, read)).total ?? 0;
}

/** A fault in one page must not stop the navigation and the refreshes. */
function viewOrError() {
  try {
    return visit.view();
  } catch (error) {
    return errorView(messageOf(error));
  }
}

function draw() {
  document.title = `${logIn ? 'Log in' : visit.page.title} – Sluice`;
  part('sidebar').hidden = logIn !== null;
  render(
    part('sidebar'),
    session.viewer &&
      sidebar({
        section: visit.page.section,
        letters,
        openProject,
        logOut: () => {
          showLogIn(false);
          chooseProject('');
          history.replaceState(null, '', '#/');
        },
      }),
  );
  render(main, logIn ? logIn.view() : h('div', {key: visit.key, class: 'stack'}, viewOrError()));
}

/** @param {boolean} wasRefused */
function showLogIn(wasRefused) {
  dropQuestions();
  leavePlace();
  logOut();
  clearNotices();
  letters = 0;
  logIn = new LogIn(wasRefused, () => {
    logIn = null;
    open();
    main.focus();
  });
  draw();
  main.querySelector('input')?.focus();
}

/** @param {string} project */
function openProject(project) {
  chooseProject(project);
  history.pushState(null, '', address(visit.page.section));
  open();
}

function open() {
  dropQuestions();
  leavePlace();
  const {parameters} = here();
  // A link may name the project. The tab remembers it; the links of the pages do not.
  if ('project' in parameters) {
    chooseProject(parameters.project);
    remember({project: ''});
  }
  visit = new Visit();
  delete main.dataset.updates;
  draw();
  visit.refresh();
}

live.draw = draw;
live.refresh = () => visit.refresh();
live.reopen = open;
live.logIn = () => logIn || showLogIn(token.get() !== null);
history.scrollRestoration = 'manual';
addEventListener('pagehide', savePlace);
addEventListener('hashchange', () => {
  open();
  main.focus({preventScroll: true});
});
document.addEventListener('visibilitychange', () => document.hidden || live.isPaused || visit.refresh());
part('skip').onclick = () => main.focus();
watchPointer();
open();
