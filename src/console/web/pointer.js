// SPDX-License-Identifier: Apache-2.0
// Keeps a gesture from doing more than its user meant: a double click, a double tap or a repeated key is one action, a question
// is not answered before it can be read, and a row stays in place while the user aims at its buttons.

/** Where a click can change something on the server, or answers a question. Other buttons, such as Next, count every click. */
const ACTIONS = '[data-action], dialog';
const CONFIRMING = 'dialog .actions > :last-child';
const ROW_BUTTONS = 'td.tools, .groups .actions';
/** Long enough to aim and click. Without a limit, a forgotten pointer would freeze the page. */
const AIMING_MS = 4000;
/** What most systems allow between the clicks of a double click. */
const DOUBLE_PRESS_MS = 500;
/** Browsers count two taps as one gesture for only about 400 ms, but a finger that repeats a tap is often slower. */
const DOUBLE_TAP_MS = 1000;
const FINGER_PX = 40;
/** Longer than the pause in a slow double tap, and shorter than it takes to read a question. */
const READING_MS = 900;

/** The last two times that a pointer went down, the latest first. @type {PointerEvent[]} */
let downs = [];
/** Runs from the first frame that shows the open dialog until the user can have read it. @type {Animation | undefined} */
let reading;
let beganOnAction = false;
let aimingUntil = 0;
/** The last key, if it was pressed on an action. @type {KeyboardEvent | undefined} */
let lastPress;

/** @param {Event} event @param {string} selector */
const isWithin = ({target}, selector) => target instanceof Element && target.closest(selector) !== null;

/** Whether the last tap came soon after another one in the same place. */
function isSecondTap() {
  const [last, before] = downs;
  if (!before || last.pointerType === 'mouse') return false;
  return last.timeStamp - before.timeStamp < DOUBLE_TAP_MS && Math.hypot(last.clientX - before.clientX, last.clientY - before.clientY) < FINGER_PX;
}

/** Whether a click in a dialog began before the user could read that dialog. Cancelling is always safe. @param {MouseEvent} event */
function isEarly(event) {
  if (!reading || !isWithin(event, 'dialog') || isWithin(event, '[type=button]')) return false;
  return reading.startTime === null || (downs[0] ?? event).timeStamp < Number(reading.startTime) + READING_MS;
}

/** Call it when a dialog opens. Until the user can have read it, or has typed in it, its button is pale and ignores pointers. The
 * keyboard needs no such pause, because it does not start on that button. @param {Element} button that confirms */
export function awaitReading(button) {
  reading = button.animate({opacity: [0.4, 0.5, 0.6, 1]}, READING_MS);
}

/** The first click may have opened or closed a dialog, so the second can land on anything. Waiting for the action to end would
 * not do, because it can end between the clicks. `detail` counts the clicks or taps of a gesture, and is 0 for the keyboard.
 * @param {MouseEvent} event */
function dropRepeatedClick(event) {
  const isOnAction = isWithin(event, ACTIONS);
  const isRepeated = event.detail > 1 || (event.detail === 1 && isSecondTap());
  if (!isRepeated) beganOnAction = isOnAction;
  if (isRepeated && (beganOnAction || isOnAction)) {
    // Each further tap extends the gesture, so the button stays pale until the finger has paused.
    if (reading && isWithin(event, CONFIRMING)) reading.currentTime = 0;
  } else if (event.detail > 0 && isEarly(event)) {
    forgetDowns();
  } else {
    return;
  }
  event.preventDefault();
  event.stopPropagation();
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

/** Someone who types or pastes has seen the form, and means the next press. */
function noteInput() {
  lastPress = undefined;
  reading?.cancel();
  reading = undefined;
}

/** @param {PointerEvent} event */
function noteDown(event) {
  downs = [event, ...downs.slice(0, 1)];
}

/** A swipe, or a tap that came too early, has done nothing that the next tap could repeat. */
function forgetDowns() {
  downs = [];
}

export function watchPointer() {
  addEventListener('keydown', dropRepeatedKey, {capture: true});
  addEventListener('input', noteInput, {capture: true});
  addEventListener('pointerdown', noteDown, {capture: true});
  addEventListener('pointercancel', forgetDowns, {capture: true});
  addEventListener('click', dropRepeatedClick, {capture: true});
  addEventListener('pointerover', (event) => {
    aimingUntil = isWithin(event, ROW_BUTTONS) ? performance.now() + AIMING_MS : 0;
  });
}

/** Whether the pointer has just reached the buttons of a row, where a refresh could put another row under it. */
export const isAimingAtRow = () => performance.now() < aimingUntil;
