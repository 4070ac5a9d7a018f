// SPDX-License-Identifier: Apache-2.0
// Prompts: confirmations and forms, as modal dialogs.

import {h} from './dom.js';

/**
 * @typedef {{name: string, label: string, value?: string, type?: string, rows?: number, required?: boolean,
 *   choices?: string[]}} Field
 * @typedef {{title: string, text?: string, fields?: Field[], action: string, isDangerous?: boolean}} Prompt
 */

/** @param {Field} field */
function inputOf(field) {
  const attributes = {name: field.name, required: field.required, autocomplete: 'off', spellcheck: 'false'};
  const value = field.value ?? '';
  if (field.choices) {
    return h('select', attributes, field.choices.map((choice) => {
      const option = h('option', {value: choice, selected: choice === value});
      option.textContent = choice;
      return option;
    }));
  }
  // Values are set as they are: what is edited must not contain escapes for hidden characters.
  const input = field.rows ? h('textarea', {...attributes, rows: field.rows})
    : h('input', {...attributes, type: field.type ?? 'text', step: field.type === 'number' ? 'any' : undefined});
  input.value = value;
  return input;
}

/** Returns the values of the fields, or null if the user cancels.
 * @param {Prompt} prompt @returns {Promise<Record<string, string> | null>} */
export function ask(prompt) {
  return new Promise((resolve) => {
    /** @type {Record<string, string> | null} */
    let values = null;
    const cancel = h('button', {type: 'button', onclick: () => dialog.close()}, 'Cancel');
    const action = h('button', {class: prompt.isDangerous ? 'danger' : 'main'}, prompt.action);
    const title = h('h2', {id: 'question'}, prompt.title);
    const form = h('form', {onsubmit: (/** @type {SubmitEvent} */ event) => {
      event.preventDefault();
      values = /** @type {Record<string, string>} */ (Object.fromEntries(new FormData(form)));
      dialog.close();
    }}, title, prompt.text && h('p', {}, prompt.text),
    (prompt.fields ?? []).map((field) => h('label', {}, field.label, inputOf(field))),
    h('div', {class: 'bar'}, cancel, action));
    const dialog = h('dialog', {'aria-labelledby': 'question', onclose: () => {
      dialog.remove();
      resolve(values);
    }}, form);
    document.body.append(dialog);
    dialog.showModal();
    // What cannot be undone is not chosen by pressing Enter twice.
    if (prompt.isDangerous) cancel.focus();
  });
}

/** @param {string} title @param {string} text @param {string} action @param {boolean} [isDangerous] */
export const confirm = async (title, text, action, isDangerous = false) =>
  await ask({title, text, action, isDangerous}) !== null;
