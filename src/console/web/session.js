// SPDX-License-Identifier: Apache-2.0
// Who the viewer is, which project they look at, and what the pages offer.

import {get, token} from './api.js';

const PROJECT = 'sluice-project';
const OPENED = 'sluice-opened-projects';
const OPENED_MAX = 20;

export const session = {
  version: '',
  hasActions: false,
  /** The response of `whoami`; null until the viewer has logged in. @type {Admin.Caller | null} */
  viewer: null,
  /** Empty: all projects. */
  project: sessionStorage.getItem(PROJECT) ?? '',
};

/** @param {string} project */
export function chooseProject(project) {
  session.project = project;
  sessionStorage.setItem(PROJECT, project);
}

/** @returns {string[]} */
const openedProjects = () => JSON.parse(sessionStorage.getItem(OPENED) ?? '[]');

/** The server does not report a project that has only topics. @param {string} project */
export function noteProject(project) {
  sessionStorage.setItem(OPENED, JSON.stringify([...new Set([project, ...openedProjects()])].slice(0, OPENED_MAX)));
}

/** @returns {string[]} */
export const knownProjects = () => [...new Set([...(session.viewer?.projects ?? []), ...openedProjects()])].sort();

/** The projects that the pages show. */
export const shownProjects = () => (session.project ? [session.project] : knownProjects());

/** The project of new resources. `local` is also the default of the command line. */
export const defaultProject = () => (shownProjects().length === 1 ? shownProjects()[0] : 'local');

/** Reads who the viewer is. One who may not see all projects gets their first one. */
export async function identify() {
  /** @type {Admin.Caller} */
  const viewer = await get('/admin/v1/whoami');
  session.viewer = viewer;
  if (!viewer.all_projects && !session.project && viewer.projects.length) chooseProject(viewer.projects[0]);
}

export function logOut() {
  token.clear();
  sessionStorage.removeItem(OPENED);
  session.viewer = null;
}
