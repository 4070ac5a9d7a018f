// SPDX-License-Identifier: Apache-2.0
// Keeps a form from sending the credentials of one host to another, unless the user says so.

import {isCredential} from './secrets.js';
import {fieldProblem} from './text.js';

/**
 * The request of a job, a push subscription or a task.
 * @typedef {{serviceAccountEmail: string}} Token
 * @typedef {{url?: string, headers?: Record<string, string>, oidcToken?: Token, oauthToken?: Token}} Target
 */

/** @type {import('./dialogs.js').Field} */
const CONSENT = {name: 'movesCredentials', label: 'Send the credentials to a new host too', type: 'checkbox'};

/** @param {string} url */
const originOf = (url) => (URL.canParse(url) ? new URL(url).origin : url);

/** The credentials of `before` that `after` still has. @param {Target} before @param {Target} after */
function keptCredentials(before, after) {
  const values = Object.values(after.headers ?? {});
  const headers = Object.entries(before.headers ?? {}).filter(([name, value]) => isCredential(name) && values.includes(value));
  const token = after.oidcToken ?? after.oauthToken;
  return [...headers.map(([name]) => `the header ${name}`), ...(token ? [`the token of ${token.serviceAccountEmail}`] : [])];
}

/** The checkbox that allows a move, if there are credentials. @param {Target} [target] */
export const moveFields = (target = {}) => (keptCredentials(target, target).length ? [CONSENT] : []);

/** Throws a Problem for the field of the URL if a credential would follow it to another scheme, host or port.
 * @param {string} field @param {import('./dialogs.js').Values} values @param {Target} before @param {Target} after
 * @param {string} [removesToken] the command that does so, since no form has a field for a token */
export function checkMove(field, values, before, after, removesToken) {
  if (values[CONSENT.name] || !before.url || !after.url || originOf(before.url) === originOf(after.url)) return;
  const kept = keptCredentials(before, after);
  if (!kept.length) return;
  const hasToken = Boolean(after.oidcToken ?? after.oauthToken);
  const ways = [
    kept.length > Number(hasToken) && 'Change or remove such headers in this form.',
    hasToken && `To remove the token, run ${removesToken}.`,
    `If the new host is yours too, select "${CONSENT.label}".`,
  ];
  throw fieldProblem(field, `This would send ${new Intl.ListFormat('en-GB').format(kept)} to another host. ${ways.filter(Boolean).join(' ')}`);
}
