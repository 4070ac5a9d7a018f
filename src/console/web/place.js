// SPDX-License-Identifier: Apache-2.0
// Remembers the scroll position and the focused link of each entry in the tab's history, for Back, Forward and a reload. The
// browser cannot restore them itself, because a page is empty until its data has arrived.

import {part} from './dom.js';

/** @typedef {{entry: number, top: number, link?: string | null}} Place */

const STORED = 'sluice-places';
const PLACES_MAX = 50;

/** The entry whose page is shown, or 0 while that page is still empty. */
let shownEntry = 0;

/** The latest first. @returns {Place[]} */
const places = () => JSON.parse(sessionStorage.getItem(STORED) ?? '[]');

/** Call it before a page is replaced. */
export function savePlace() {
  if (!shownEntry) return;
  const place = {entry: shownEntry, top: scrollY, link: document.activeElement?.getAttribute('href')};
  sessionStorage.setItem(STORED, JSON.stringify([place, ...places().filter(({entry}) => entry !== shownEntry)].slice(0, PLACES_MAX)));
}

export function leavePlace() {
  savePlace();
  shownEntry = 0;
  scrollTo(0, 0);
}

/** Call it when a page shows its data. Only the first call after `leavePlace` has an effect. */
export function restorePlace() {
  if (shownEntry) return;
  shownEntry = history.state?.entry ?? 1 + Math.random();
  history.replaceState({entry: shownEntry}, '');
  const place = places().find(({entry}) => entry === shownEntry);
  if (!place) return;
  const main = part('main');
  if (document.activeElement === main) [...main.querySelectorAll('a')].find((each) => each.getAttribute('href') === place.link)?.focus({preventScroll: true});
  scrollTo(0, place.top);
}
