// SPDX-License-Identifier: Apache-2.0
// Masks what looks like a credential until the viewer asks for it, so that it does not end up in a screenshot or a ticket.
// This is not access control: the API returns a task's whole request to anyone who may read it.

import {live} from './live.js';
import {button} from './widgets.js';

const MASK = '********';
/** src/base/redact.cc has the same words. */
const CREDENTIAL = /auth|cookie|token|secret|passw|credential|apikey|jwt|session|[-_]key|key$|^signature$/i;
const HARMLESS = /^sluice-|^x-goog-pubsub-ordering-key$|idempotency-key$/i;

let areShown = false;
addEventListener('hashchange', () => (areShown = false));

/** @param {string} name of a header or a query parameter */
export const isCredential = (name) => (CREDENTIAL.test(name) && !HARMLESS.test(name)) || /^(sig|code)$/i.test(name);
/** @param {string} text */
const looksRandom = (text) => text.length >= 20 && (/\d/.test(text) || (/[A-Z]/.test(text) && /[a-z]/.test(text)));

/** @param {string} name @param {string} value */
const shownValue = (name, value) =>
  areShown || !value || !isCredential(name) ? value : (/^(Bearer|Basic) /i.exec(value)?.[0] ?? '') + MASK;

/** @param {string} url which may be relative, or only a query */
export function shownUrl(url) {
  if (areShown) return url;
  const origin = /^\w+:\/\/[^/?#]*/.exec(url)?.[0] ?? '';
  const rest = url.slice(origin.length).replace(/[^/?&#]+/g, (part) => {
    const name = /^([\w.-]{1,19})=/.exec(part)?.[1];
    const value = name ? part.slice(name.length + 1) : part;
    return (name ? `${name}=` : '') + (looksRandom(value) ? MASK : shownValue(name ?? '', value));
  });
  return origin.replace(/\/\/.*@/, `//${MASK}@`) + rest;
}

/** @param {import('./curl.js').Request} request @returns {import('./curl.js').Request} */
export const shownRequest = (request) => ({
  ...request,
  url: shownUrl(request.url),
  headers: Object.fromEntries(Object.entries(request.headers).map(([name, value]) => [name, shownValue(name, value)])),
});

/** A queue or a subscription. @param {import('./api.js').Json} resource @returns {import('./api.js').Json} */
export const shownResource = (resource) =>
  JSON.parse(JSON.stringify(resource), (name, value) => {
    if (name === 'header' && value.value) return {...value, value: shownValue(value.key, value.value)};
    return ['pushEndpoint', 'path', 'queryParams', 'audience'].includes(name) ? shownUrl(value) : value;
  });

/** The switch for the whole page, unless `shown` hides nothing. @param {unknown} original @param {unknown} shown */
export function secretsButton(original, shown) {
  const toggle = () => {
    areShown = !areShown;
    live.draw();
  };
  const isNeeded = areShown || JSON.stringify(original) !== JSON.stringify(shown);
  return isNeeded && button(areShown ? 'Hide secrets' : 'Show secrets', toggle, {icon: 'lock'});
}
