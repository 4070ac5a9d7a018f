// SPDX-License-Identifier: Apache-2.0
// Shows bodies and message data as JSON, text or bytes, and copies texts to the clipboard.

import {h, lines} from './dom.js';
import {formatJson} from './json.js';
import {notice} from './live.js';
import {bytesOf, fromBase64, lengthOf, size, toBase64} from './text.js';
import {button, clipped} from './widgets.js';

/** In characters of base64, which encodes three bytes as four. */
const SHOWN_MAX = 128 * 1024;
const PREVIEW_MAX = 400;
const DUMP_MAX = 1024;
const DUMP_LINE_BYTES = 12;
const COLOURED_TOKENS_MAX = 5000;
const VIEWS_MAX = 32;

/** @param {string} text @param {string} what */
export async function copy(text, what) {
  let isCopied = false;
  try {
    await navigator.clipboard.writeText(text);
    isCopied = true;
  } catch {
    // Browsers offer that interface only over HTTPS and on localhost.
    document.oncopy = (event) => {
      event.clipboardData?.setData('text/plain', text);
      event.preventDefault();
    };
    isCopied = document.execCommand('copy');
    document.oncopy = null;
  }
  notice(isCopied ? `Copied the ${what}.` : 'The browser blocked access to the clipboard. Select the text and copy it yourself.', !isCopied);
}

/** @param {string} what @param {() => string} text */
const copyButton = (what, text) =>
  button('', () => copy(text(), what), {icon: 'copy', style: 'quiet', label: `Copy the ${what}`});

/** Commands to copy, one on each line. They wrap between words. @param {string} text */
export const commandView = (text) =>
  h(
    'div',
    {class: 'payload command'},
    h(
      'pre',
      {},
      text.split('\n').map((line) =>
        h(
          'span',
          {class: 'prompt'},
          line.split(' ').map((word) => [h('span', {}, word), ' ']),
        ),
      ),
    ),
    copyButton('command', () => text),
  );

/** @param {string} base64 */
function dump(base64) {
  const bytes = [...bytesOf(base64)];
  return Array.from({length: Math.ceil(bytes.length / DUMP_LINE_BYTES)}, (_, i) => {
    const line = bytes.slice(i * DUMP_LINE_BYTES, (i + 1) * DUMP_LINE_BYTES);
    return (
      line
        .map((byte) => byte.toString(16).padStart(2, '0'))
        .join(' ')
        .padEnd(3 * DUMP_LINE_BYTES + 1) +
      line.map((byte) => (byte >= 32 && byte < 127 ? String.fromCharCode(byte) : '.')).join('')
    );
  }).join('\n');
}

/** @param {string} text @param {ReturnType<typeof formatJson>} json */
function textView(text, json) {
  if (!json) return lines(text);
  if (json.length > COLOURED_TOKENS_MAX) return lines(json.map((token) => token.text).join(''));
  return json.map((token) => (token.kind ? h('span', {class: token.kind}, token.text) : lines(token.text)));
}

/** @param {string} base64 @param {boolean} isTruncated */
function describe(base64, isTruncated) {
  const isCut = isTruncated || base64.length > SHOWN_MAX;
  const text = fromBase64(base64.slice(0, SHOWN_MAX), isCut);
  const json = text === null ? null : formatJson(text, isCut);
  const shownMax = text === null ? DUMP_MAX : SHOWN_MAX;
  const about = [
    text === null ? 'Binary' : json ? 'JSON' : 'Text',
    `${isTruncated ? 'the first ' : ''}${size(lengthOf(base64))}`,
  ];
  if (base64.length > shownMax) about.push(`${size((shownMax / 4) * 3)} shown`);
  return h(
    'div',
    {class: 'payload'},
    h(
      'div',
      {class: 'about'},
      about.join(' · '),
      copyButton(text === null ? 'bytes as base64' : 'text', () =>
        text === null ? base64 : (fromBase64(base64, isTruncated) ?? base64),
      ),
    ),
    h('pre', {tabindex: 0}, text === null ? lines(dump(base64.slice(0, DUMP_MAX))) : textView(text, json)),
  );
}

/** The latest descriptions, so that a refresh does not format them again. @type {Map<string, import('./dom.js').View>} */
const views = new Map();

/** @param {string | undefined} base64 @param {boolean} [isTruncated] the server has kept only this start */
export function payload(base64, isTruncated = false) {
  if (!base64) return h('p', {class: 'soft'}, 'Empty.');
  if (isTruncated || base64.length < PREVIEW_MAX) return describe(base64, isTruncated);
  const view = views.get(base64) ?? describe(base64, false);
  if (views.size >= VIEWS_MAX) views.clear();
  views.set(base64, view);
  return view;
}

/** @param {unknown} value */
export const jsonView = (value) => payload(toBase64(JSON.stringify(value)));

/** The start of the data on one line. @param {string | undefined} base64 */
export function preview(base64) {
  if (!base64) return h('span', {class: 'soft'}, 'No data');
  const text = fromBase64(base64.slice(0, PREVIEW_MAX), base64.length > PREVIEW_MAX);
  return text === null
    ? h('span', {class: 'soft'}, `Binary, ${size(lengthOf(base64))}`)
    : clipped(text.replace(/\s*\n\s*/g, ' '));
}
