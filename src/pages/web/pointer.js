// SPDX-License-Identifier: Apache-2.0
// Keeps a gesture from doing more than its user meant: a double click or a held key is one action, and a row stays in place while
// the user aims at its buttons.

/** Where a click can change something on the server, or answers a question. Other buttons, such as Next, count every click. */
const ACTIONS = '[data-action], dialog';
const ROW_BUTTONS = 'td.tools, .groups .actions';
/** Long enough to aim and click. Without a limit, a forgotten pointer would freeze the page. */
const AIMING_MS = 4000;

let beganOnAction = false;
let aimingUntil = 0;

/** @param {Event} event @param {string} selector */
const isWithin = ({target}, selector) => target instanceof Element && target.closest(selector) !== null;

/** The first click may have opened or closed a dialog, so the second can land on anything. Waiting for the action to end would
 * not do, because it can end between the clicks. `detail` counts the clicks or taps of a gesture, and is 0 for the keyboard.
 * @param {MouseEvent} event */
function dropRepeatedClick(event) {
  const isOnAction = isWithin(event, ACTIONS);
  if (event.detail <= 1) {
    beganOnAction = isOnAction;
  } else if (beganOnAction || isOnAction) {
    event.preventDefault();
    event.stopPropagation();
  }
}

/** @param {KeyboardEvent} event */
function dropHeldEnter(event) {
  if (event.repeat && event.key === 'Enter' && isWithin(event, ACTIONS) && !isWithin(event, 'textarea')) event.preventDefault();
}

export function watchPointer() {
  addEventListener('keydown', dropHeldEnter, {capture: true});
  addEventListener('click', dropRepeatedClick, {capture: true});
  addEventListener('pointerover', (event) => {
    aimingUntil = isWithin(event, ROW_BUTTONS) ? performance.now() + AIMING_MS : 0;
  });
}

/** Whether the pointer has just reached the buttons of a row, where a refresh could put another row under it. */
export const isAimingAtRow = () => performance.now() < aimingUntil;
