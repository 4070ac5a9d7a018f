// SPDX-License-Identifier: Apache-2.0
// Icons: strokes on a grid of 16 by 16. They decorate a text, and have no meaning of their own.

import {h} from './dom.js';

const RING = 'M8 1.75a6.25 6.25 0 1 0 0 12.5a6.25 6.25 0 1 0 0-12.5';
const PATHS = {
  overview: 'M2.5 2.5h4v6h-4zM9.5 2.5h4v3h-4zM2.5 11.5h4v2h-4zM9.5 8.5h4v5h-4z',
  queue: 'M2.5 4h11M2.5 8h8M2.5 12h5',
  topic: 'M2 8h4M6 8l4-4.5h4M6 8h8M6 8l4 4.5h4',
  subscription: 'M2 9.5h3.5l1 2h3l1-2H14v4H2zM8 2v5.5M5.75 5.5L8 7.75l2.25-2.25',
  letter: 'M8 12.5H2v-9h12V8M2 4l6 4.25L14 4M11 10.5l3.5 3.5M14.5 10.5L11 14',
  node: 'M2.5 2.5h11v4.5h-11zM2.5 9h11v4.5h-11zM5 4.75h.5M5 11.25h.5',
  check: `${RING}M5.25 8.25l2 2l3.5-4`,
  alert: 'M8 2l6.5 11.5h-13zM8 6.5v3M8 11.5v.01',
  clock: `${RING}M8 4.75V8l2.25 1.5`,
  info: `${RING}M8 7.5V11M8 5v.01`,
  lock: 'M3.5 7.5h9v6h-9zM5.5 7.5V5a2.5 2.5 0 0 1 5 0v2.5',
  pause: 'M5.5 3.5v9M10.5 3.5v9',
  play: 'M5 3l7.5 5L5 13z',
  plus: 'M8 3v10M3 8h10',
  close: 'M4 4l8 8M12 4l-8 8',
  edit: 'M2.5 13.5l.75-3L11 2.75L13.25 5L5.5 12.75z',
  trash: 'M2.5 4.5h11M6 4.5v-2h4v2M4 4.5l.5 9h7l.5-9',
  copy: 'M5.5 5.5h8v8h-8zM3.5 10.5h-1v-8h8v1',
  redrive: 'M2.75 2.75v3.5h3.5M3 6.25a5.4 5.4 0 1 1-.15 3',
  search: 'M7 2.5a4.5 4.5 0 1 0 0 9a4.5 4.5 0 1 0 0-9M10.5 10.5L14 14',
  send: 'M14 2L2 6.75l5 2.25l2.25 5zM7 9l3-3',
  next: 'M6 3.5L10.5 8L6 12.5',
  theme: `${RING}v12.5M8 5h5M8 8h6M8 11h5`,
  exit: 'M6.5 2.5h-4v11h4M6.5 8H14M11 5l3 3l-3 3',
};

/** @typedef {keyof typeof PATHS} Icon */

/** @param {Icon} name */
export const icon = (name) => h('svg', {class: 'icon', viewBox: '0 0 16 16', 'aria-hidden': 'true'}, h('path', {d: PATHS[name]}));
