// SPDX-License-Identifier: Apache-2.0
// Confirmations and forms, as modal dialogs. A dialog stays open with its input until its action has succeeded.

import {h, part, render} from './dom.js';
import {icon} from './icons.js';
import {withLineEnds} from './line_ends.js';
import {Abandoned, go, messageOf, needsLogIn, showFailure} from './live.js';
import {awaitReading} from './pointer.js';
import {inFormWords, refusedField} from './refusals.js';
import {inField, Problem} from './text.js';

/**
 * A checkbox has the value `on` or none. `group` starts a section; `isHalf` takes half of a line. `fills` has, for some of
 * the `choices`, the values that choosing it puts into other fields. `check` throws a Problem for a value that it refuses.
 * `apiName` is what the server calls the field in a refusal, if that is not its `name`.
 * @typedef {{name: string, label: string, value?: string, type?: string, rows?: number, required?: boolean, hint?: string,
 *   placeholder?: string, choices?: Record<string, string>, suggestions?: string[], group?: string, isHalf?: boolean,
 *   fills?: Record<string, Values>, check?: (value: string, initial: string) => unknown, apiName?: string}} Field
 * @typedef {Record<string, string>} Values
 * @typedef {(progress: string) => void} Report
 * `submit` returns the notice of its success. `preview` shows the effect of the input while it is typed.
 * `onlyReads` marks a form that changes nothing, such as the step before a question. Closing it abandons its `submit`.
 * @typedef {{title: string, text?: string, notes?: string[], quote?: string, fields?: Field[], action: string,
 *   isDangerous?: boolean, onlyReads?: boolean, submit: (values: Values, report: Report) => Promise<string>,
 *   preview?: {after: string, view: (values: Values) => Promise<import('./dom.js').Child>}}} Prompt
 */

const PREVIEW_DELAY_MS = 300;

/** Counts what makes an earlier question unwanted: another question, or another page. */
let turn = 0;

/** Returns a function that tells whether the user is still waiting for the question that begins now. */
function beginQuestion() {
  turn += 1;
  const [own, {hash}] = [turn, location];
  return () => own === turn && hash === location.hash;
}

/** Closes the open dialog, and abandons those that still wait for the server. */
export function dropQuestions() {
  turn += 1;
  document.querySelector('dialog')?.close();
}

/** Wraps all that an action reads before it opens a dialog. If the user has moved on by then, the action ends here.
 * @template T @param {Promise<T>} reads */
export async function prepare(reads) {
  const isWanted = beginQuestion();
  await reads.catch(() => {});
  if (!isWanted()) throw new Abandoned();
  return reads;
}

/** @type {Parameters<typeof go> | undefined} */
let destination;

/** Opens a page when the running `submit` returns, unless the user has closed its dialog. Call it after the last wait for the server.
 * @param {Parameters<typeof go>} place */
export function goAfterDialog(...place) {
  destination = place;
}

/** @param {Field} field @param {Record<string, unknown>} attributes */
function inputOf({name, type = 'text', value = '', rows, choices, suggestions}, attributes) {
  if (type === 'checkbox') return h('input', {...attributes, type, checked: Boolean(value)});
  if (choices)
    return h(
      'select',
      {...attributes, value},
      Object.entries(value in choices || !value ? choices : {...choices, [value]: value}).map(([key, text]) => h('option', {value: key}, text)),
    );
  if (rows) return h('textarea', {...attributes, rows, value});
  return [
    h('input', {...attributes, type, step: type === 'datetime-local' && 1, list: suggestions && `list-${name}`, value}),
    suggestions &&
      h(
        'datalist',
        {id: `list-${name}`},
        suggestions.map((each) => h('option', {value: each})),
      ),
  ];
}

/** @param {Field} field */
export function fieldView(field) {
  const {name, required, placeholder, hint} = field;
  return [
    field.group && h('h3', {}, field.group),
    h(
      'div',
      {class: `field${field.isHalf ? ' half' : ''}${field.type === 'checkbox' ? ' check' : ''}`},
      h('label', {for: `field-${name}`}, field.label),
      inputOf(field, {
        id: `field-${name}`,
        name,
        required,
        placeholder,
        autocomplete: 'off',
        spellcheck: 'false',
        'aria-describedby': hint ? `hint-${name}` : undefined,
      }),
      h('div', {class: 'refusal'}),
      hint && h('small', {id: `hint-${name}`}, hint),
    ),
  ];
}

/** A value differs from the initial one only by what the user has edited, so it keeps line ends that its field cannot show. A single
 * line loses its outer spaces, unless it had some. @param {HTMLFormElement} form @param {Field[]} fields @returns {Values} */
export function valuesOf(form, fields) {
  const data = new FormData(form);
  return Object.fromEntries(
    fields.map(({name, rows, value: initial = ''}) => {
      const value = String(data.get(name) ?? '').replaceAll('\r\n', '\n');
      if (value === initial.replace(/\r\n?|\n/g, rows ? '\n' : '')) return [name, initial];
      return [name, rows ? withLineEnds(initial, value) : initial === initial.trim() ? value.trim() : value];
    }),
  );
}

/** What a choice has put into a field, and what the field had before. @type {WeakMap<Element, {filled: string, own: string}>} */
const lastFills = new WeakMap();

/** Applies the `fills` of a choice. Fields that an earlier choice has filled get their values back, unless they were edited since.
 * @param {HTMLSelectElement} choice @param {Field[]} fields */
function fill(choice, fields) {
  const {fills = {}} = fields.find(({name}) => name === choice.name) ?? {};
  for (const {name} of fields) {
    if (!Object.values(fills).some((values) => name in values)) continue;
    const input = /** @type {HTMLInputElement} */ (choice.form?.elements.namedItem(name));
    const shown = input.type !== 'checkbox' ? input.value : input.checked ? 'on' : '';
    const last = lastFills.get(input);
    const own = last?.filled === shown ? last.own : shown;
    const value = fills[choice.value]?.[name] ?? own;
    lastFills.set(input, {filled: value, own});
    if (input.type === 'checkbox') input.checked = Boolean(value);
    else input.value = value;
  }
}

/** Shows a problem beside its field, in place of any earlier one. Returns whether the form has that field.
 * @param {HTMLFormElement} form @param {Field[]} fields @param {unknown} [error] */
function showRefusal(form, fields, error) {
  const wrong = refusedField(error, fields);
  for (const field of fields) {
    const input = /** @type {HTMLElement} */ (form.elements.namedItem(field.name));
    const place = /** @type {HTMLElement} */ (input.parentElement?.querySelector('.refusal'));
    input.ariaInvalid = field === wrong ? 'true' : null;
    render(place, field === wrong && h('p', {role: 'alert'}, inFormWords(messageOf(error), fields, field)));
    if (field !== wrong) continue;
    input.focus();
    place.scrollIntoView({block: 'nearest'});
  }
  return Boolean(wrong);
}

/** @param {string} text */
export const errorView = (text) => text && h('p', {class: 'banner bad', role: 'alert'}, icon('alert'), text);

/** Returns the result of `submit`, or nothing if the user cancels. @param {Prompt} prompt @returns {Promise<string | void>} */
export function ask(prompt) {
  if (document.querySelector('dialog[open]')) return Promise.resolve(); // two buttons were pressed before the first had opened its dialog
  beginQuestion();
  const {fields = [], isDangerous, onlyReads, preview} = prompt;
  const dialog = document.createElement('dialog');
  // One description for all redraws, which therefore leave the input alone.
  const body = h(
    'div',
    {class: 'fields'},
    prompt.text && h('p', {}, prompt.text),
    prompt.notes?.map((note) => h('p', {class: 'note'}, icon('info'), note)),
    prompt.quote && h('code', {class: 'quote'}, prompt.quote),
    fields.map((field) => [fieldView(field), field.name === preview?.after && h('div', {class: 'preview', 'aria-live': 'polite'})]),
  );
  let isBusy = false;
  let isEdited = false;
  let previews = 0;
  const showPreview = async () => {
    const number = ++previews;
    await new Promise((done) => setTimeout(done, PREVIEW_DELAY_MS));
    const form = dialog.querySelector('form');
    if (!preview || !form || number !== previews || !dialog.open) return;
    const view = await preview.view(valuesOf(form, fields)).catch((error) => h('p', {class: 'note'}, icon('alert'), inFormWords(messageOf(error), fields, refusedField(error, fields))));
    if (number === previews) render(/** @type {HTMLElement} */ (form.querySelector('.preview')), view);
  };

  return new Promise((resolve) => {
    /** @type {Report} */
    const report = (progress) => {
      if (onlyReads && !dialog.open) throw new Abandoned();
      draw('', progress);
    };
    /** @param {SubmitEvent} event */
    const onsubmit = async (event) => {
      event.preventDefault();
      if (isBusy) return;
      isBusy = true;
      draw('');
      const form = /** @type {HTMLFormElement} */ (event.target);
      showRefusal(form, fields);
      try {
        const values = valuesOf(form, fields);
        for (const {name, check, value = ''} of fields) inField(name, () => check?.(values[name], value));
        const result = await prompt.submit(values, report);
        if (destination && dialog.open) go(...destination);
        resolve(onlyReads && !dialog.open ? undefined : result);
        dialog.close();
        dialog.remove(); // before the close event, because another dialog may follow at once
      } catch (error) {
        isBusy = false;
        if (dialog.open && !needsLogIn(error)) return draw(showRefusal(form, fields, error) ? '' : inFormWords(messageOf(error), fields));
        if (dialog.open || !onlyReads) showFailure(error);
        resolve();
      } finally {
        destination = undefined;
      }
    };
    /** @param {string} error @param {string} [progress] */
    const draw = (error, progress) =>
      render(
        dialog,
        h(
          'form',
          {onsubmit},
          h('h2', {id: 'question'}, prompt.title),
          body,
          errorView(error),
          progress && h('p', {class: 'banner info', role: 'status'}, icon('clock'), progress),
          h(
            'div',
            {class: 'actions'},
            h('button', {type: 'button', onclick: () => dialog.close()}, isBusy ? 'Close' : 'Cancel'),
            h('button', {class: isDangerous ? 'destroy' : 'primary', 'aria-disabled': isBusy && 'true'}, prompt.action),
          ),
        ),
      );
    dialog.setAttribute('aria-labelledby', 'question');
    dialog.classList.toggle('large', fields.length > 2);
    dialog.onchange = (event) => fill(/** @type {HTMLSelectElement} */ (event.target), fields);
    dialog.onclose = () => {
      dialog.remove();
      if (document.activeElement === document.body) part('main').focus({preventScroll: true}); // its button is gone
      if (!isBusy) resolve();
    };
    draw('');
    document.body.append(dialog);
    dialog.showModal();
    awaitReading(/** @type {Element} */ (dialog.querySelector('.actions > :last-child')));
    // The Enter that opened the dialog may come twice. It then cancels, or meets a field that ignores it until the form is edited.
    // A choice does not get the focus, because one arrow key would change it.
    /** @type {HTMLElement} */ (dialog.querySelector('input:not([type=checkbox]), textarea, .actions button')).focus();
    dialog.onkeydown = (event) => {
      if (event.key === 'Enter' && !isEdited && /** @type {Element} */ (event.target).matches('input, select')) event.preventDefault();
    };
    dialog.oninput = () => {
      isEdited = true;
      if (preview) showPreview();
    };
    if (preview) showPreview();
  });
}

/** The titles of the actions that askIfInDoubt has begun. @type {Set<string>} */
const begun = new Set();

/** Submits at once, unless `doubt` returns a reason to ask first. It should read from the server, because a page may be seconds
 * old. Until the action has ended, pressing its button again does nothing.
 * @param {{title: string, action: string, doubt: () => Promise<string>, submit: () => Promise<string>}} prompt */
export async function askIfInDoubt({doubt, ...prompt}) {
  if (begun.has(prompt.title)) return;
  begun.add(prompt.title);
  try {
    const isWanted = beginQuestion();
    const text = await doubt();
    if (text && !isWanted()) throw new Problem(`Nothing was started. ${text}`);
    return await (text ? ask({...prompt, text}) : prompt.submit());
  } finally {
    begun.delete(prompt.title);
  }
}
