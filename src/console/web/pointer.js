// SPDX-License-Identifier: Apache-2.0
// Keeps a gesture from doing more than its user meant: a double click or a repeated key is one action, and a row stays in place
// while the user aims at its buttons.

/** Where a click can change something on the server, or answers a question. Other buttons, such as Next, count every click. */
const ACTIONS = '[data-action], dialog';
const ROW_BUTTONS = 'td.tools, .groups .actions';
/** Long enough to aim and click. Without a limit, a forgotten pointer would freeze the page. */
const AIMING_MS = 4000;
/** What most systems allow between the clicks of a double click. */
const DOUBLE_PRESS_MS = 500;

let beganOnAction = false;
let aimingUntil = 0;
/** The last key, if it was pressed on an action. @type {KeyboardEvent | undefined} */
let lastPress;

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

/** The same for Enter and Space, whether they are held or pressed twice. @param {KeyboardEvent} event */
function dropRepeatedKey(event) {
  const isPress = event.key === 'Enter' ? !isWithin(event, 'textarea') : event.key === ' ' && isWithin(event, 'button');
  const isOnAction = isWithin(event, ACTIONS);
  const isSecond = event.key === lastPress?.key && event.timeStamp - lastPress.timeStamp < DOUBLE_PRESS_MS;
  const isDropped = isPress && (isSecond || (event.repeat && isOnAction));
  if (isDropped) event.preventDefault();
  lastPress = isDropped || (isPress && isOnAction) ? event : undefined;
}

export function watchPointer() {
  addEventListener('keydown', dropRepeatedKey, {capture: true});
  addEventListener('input', () => (lastPress = undefined), {capture: true}); // such as a paste with the mouse
  addEventListener('click', dropRepeatedClick, {capture: true});
  addEventListener('pointerover', (event) => {
    aimingUntil = isWithin(event, ROW_BUTTONS) ? performance.now() + AIMING_MS : 0;
  });
}

/** Whether the pointer has just reached the buttons of a row, where a refresh could put another row under it. */
export const isAimingAtRow = () => performance.now() < aimingUntil;
