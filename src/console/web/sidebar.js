// SPDX-License-Identifier: Apache-2.0
// The navigation, with the project, the search for a task, the viewer, and the switches for refreshing and the colour scheme.

import {liveState, token} from './api.js';
import {ask} from './dialogs.js';
import {h} from './dom.js';
import {icon} from './icons.js';
import {address, go, live, parameter} from './live.js';
import {may, mayHere} from './permissions.js';
import {knownProjects, session} from './session.js';
import {compact} from './text.js';
import {button} from './widgets.js';

/** The page, its title, its icon, and the permissions of which the viewer needs one. @type {[string, string, import('./icons.js').Icon, ...string[]][]} */
const SECTIONS = [
  ['', 'Overview', 'overview', 'sluice.resources.overview'],
  ['queues', 'Queues', 'queue', 'cloudtasks.queues.list'],
  ['topics', 'Topics', 'topic', 'pubsub.topics.list'],
  ['subscriptions', 'Subscriptions', 'subscription', 'pubsub.subscriptions.list', 'sluice.resources.overview'],
  ['jobs', 'Jobs', 'clock', 'cloudscheduler.jobs.list'],
  ['dead-letters', 'Dead letters', 'letter', 'sluice.resources.overview'],
  ['nodes', 'Nodes', 'node', 'sluice.cluster.get'],
];
const THEME = 'sluice-theme';
/** Not the id of a project. */
const OTHER = '/';

const root = document.documentElement;
root.dataset.theme = localStorage.getItem(THEME) ?? '';

/** The page that the console opens with: the first that the viewer may see in this project, or else the overview. */
export const firstPage = () => SECTIONS.find(([, , , ...permissions]) => permissions.some(mayHere))?.[0] ?? '';

/** Choosing the scheme of the system follows the system again. */
function switchTheme() {
  const system = matchMedia('(prefers-color-scheme: dark)').matches ? 'dark' : 'light';
  const next = (root.dataset.theme || system) === 'dark' ? 'light' : 'dark';
  localStorage.setItem(THEME, (root.dataset.theme = next === system ? '' : next));
}

/** @param {(project: string) => void} open */
export const askForProject = (open) =>
  ask({
    title: 'Open a project',
    action: 'Open',
    fields: [{name: 'project', label: 'Project', required: true}],
    async submit({project}) {
      open(project);
      return '';
    },
  });

/** @param {(project: string) => void} open */
function projectList(open) {
  const seesAll = session.viewer?.all_projects;
  const projects = [...new Set([...knownProjects(), session.project])].filter(Boolean).sort();
  /** @param {any} event */
  const onchange = ({target: {value}}) => {
    if (value === OTHER) askForProject(open);
    else open(value);
    live.draw();
  };
  return h(
    'div',
    {class: 'project'},
    h('label', {for: 'project'}, 'Project'),
    h(
      'select',
      {id: 'project', value: session.project, onchange},
      (seesAll || !session.project) && h('option', {value: ''}, seesAll ? 'All projects' : 'None'),
      projects.map((each) => h('option', {key: each, value: each}, each)),
      h('option', {value: OTHER}, 'Other…'),
    ),
  );
}

function taskSearch() {
  /** @param {any} event */
  const onsubmit = (event) => {
    event.preventDefault();
    // On the pages of a queue, it searches that queue.
    const [queue = ''] = parameter('name').match(/^projects\/[^/]+\/locations\/[^/]+\/queues\/[^/]+/) ?? [];
    const {hash} = location;
    go('find-task', {find: event.target.elements.find.value.trim(), name: queue});
    if (location.hash === hash) live.reopen(); // the same search, which the browser takes for no change
    event.target.reset();
  };
  return h(
    'form',
    {class: 'search', role: 'search', onsubmit},
    icon('search'),
    h('input', {name: 'find', 'aria-label': 'Find a task', placeholder: 'Find a task', autocomplete: 'off', spellcheck: 'false', enterkeyhint: 'search'}),
  );
}

/** @param {{section: string, letters: number, openProject: (project: string) => void, logOut: () => void}} state */
export function sidebar({section, letters, openProject, logOut}) {
  const viewer = session.viewer;
  const [state, tone] = liveState();
  const toggle = () => {
    live.isPaused = !live.isPaused;
    live.draw();
  };
  return [
    h('a', {class: 'brand', href: '#/'}, h('img', {src: 'icon.svg', alt: '', width: 26, height: 26}), 'Sluice'),
    projectList(openProject),
    may(['cloudtasks.tasks.list']) && taskSearch(),
    h(
      'nav',
      {'aria-label': 'Pages'},
      SECTIONS.filter(([, , , ...permissions]) => permissions.some((each) => may([each]))).map(([page, title, symbol]) =>
        h(
          'a',
          {href: address(page), 'aria-current': page === section && 'page'},
          icon(symbol),
          title,
          page === 'dead-letters' && letters > 0 && [' ', h('span', {class: 'count'}, compact(letters))],
        ),
      ),
    ),
    h(
      'div',
      {class: 'end'},
      viewer?.access_control &&
        h(
          'div',
          {class: 'line'},
          h(
            'span',
            {class: 'viewer', title: viewer.identity},
            viewer.identity?.replace(/^(user|serviceAccount):/, '') ?? 'Not logged in',
          ),
          token.get()
            ? button('', logOut, {icon: 'exit', style: 'quiet', label: 'Log out'})
            : button('Log in', logOut, {style: 'quiet'}),
        ),
      h(
        'div',
        {class: 'line'},
        h('span', {class: `pulse ${tone}`, role: 'status'}, state),
        button('', toggle, {
          icon: live.isPaused ? 'play' : 'pause',
          style: 'quiet',
          label: live.isPaused ? 'Start refreshing' : 'Stop refreshing',
        }),
        button('', switchTheme, {icon: 'theme', style: 'quiet', label: 'Switch between light and dark'}),
      ),
      h('small', {}, `Version ${session.version}${session.hasActions ? '' : ', read-only'}`),
    ),
  ];
}
