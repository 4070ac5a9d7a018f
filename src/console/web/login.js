// SPDX-License-Identifier: Apache-2.0
// The form for a token, which replaces the pages while the server requires one.

import {token} from './api.js';
import {errorView, fieldView, valuesOf} from './dialogs.js';
import {h} from './dom.js';
import {live, messageOf} from './live.js';
import {chooseProject, identify, session} from './session.js';

const FIELD = {
  name: 'token',
  label: 'Token',
  type: 'password',
  required: true,
  hint: 'It stays in this tab until you log out or close the tab.',
};
const REFUSED = 'The server did not accept this token.';

export class LogIn {
  /** @param {boolean} wasRefused the token that the tab had is not valid any more @param {() => void} onsuccess */
  constructor(wasRefused, onsuccess) {
    this.error = wasRefused ? `${REFUSED} It may have expired or been revoked.` : '';
    this.onsuccess = onsuccess;
  }

  /** @param {SubmitEvent} event */
  async submit(event) {
    event.preventDefault();
    const text = valuesOf(/** @type {HTMLFormElement} */ (event.target), [FIELD]).token.replace(/^Bearer\s+/i, '');
    this.error = '';
    live.draw();
    try {
      // The browser refuses other characters in a header.
      if (!/^[!-~]+$/.test(text)) {
        this.error = `${REFUSED} A token has only ASCII characters and no spaces.`;
        return;
      }
      token.set(text);
      await identify();
      const {all_projects: seesAll, projects} = session.viewer ?? {};
      // The tab may remember the project of an earlier viewer.
      if (!seesAll && projects?.length && !projects.includes(session.project)) chooseProject(projects[0]);
      this.onsuccess();
    } catch (error) {
      token.clear();
      this.error = /** @type {{status?: number}} */ (error).status === 401 ? `${REFUSED} Check that you copied all of it.` : messageOf(error);
    } finally {
      live.draw();
    }
  }

  view() {
    return h(
      'form',
      {class: 'login card', onsubmit: (/** @type {SubmitEvent} */ event) => this.submit(event)},
      h('img', {src: 'icon.svg', alt: '', width: 44, height: 44}),
      h('h1', {}, 'Log in to Sluice'),
      h(
        'p',
        {class: 'soft'},
        'This server requires a token. An administrator creates one with ',
        h('code', {}, 'sluice token create'),
        '.',
      ),
      fieldView(FIELD),
      errorView(this.error),
      h('button', {class: 'primary'}, 'Log in'),
    );
  }
}
