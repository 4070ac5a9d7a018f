// SPDX-License-Identifier: Apache-2.0
// Writes an HTTP request as a command for a POSIX shell. Pure functions.

import {fromBase64, HIDDEN} from './text.js';

/** `body` is in base64. @typedef {{method: string, url: string, headers: Record<string, string>, body: string}} Request */

/** Linux allows 128 KiB for one argument. */
const ARGUMENT_BASE64_MAX = 64 * 1024;

/** One word of a shell. What a terminal would act on or hide is written as octal escapes. @param {string} text */
export function quote(text) {
  if (/^[\w./:-]+$/.test(text)) return text;
  /** @param {string} c */
  const octal = (c) => Array.from(new TextEncoder().encode(c), (byte) => `\\${byte.toString(8).padStart(3, '0')}`).join('');
  return `'${text.replaceAll("'", "'\\''").replace(HIDDEN, (c) => (c === '\n' ? c : `'"$(printf '${octal(c)}')"'`))}'`;
}

/** @param {Request} request */
export function curlCommand({method, url, headers, body}) {
  const options = [
    `curl ${method === 'HEAD' ? '--head' : `-X ${quote(method)}`}${/[[\]{}]/.test(url) ? ' --globoff' : ''} --url ${quote(url)}`,
  ];
  for (const [name, value] of Object.entries(headers)) {
    // Sluice's headers are instructions to the server. After "@", curl would read a file.
    if (!/^(content-length$|sluice-|@)/i.test(name))
      options.push(`-H ${quote(value ? `${name}: ${value}` : `${name};`)}`);
  }
  let input = '';
  if (body) {
    // Otherwise curl would declare the body as a form.
    if (!Object.keys(headers).some((name) => name.toLowerCase() === 'content-type')) options.push('-H Content-Type:');
    const text = body.length <= ARGUMENT_BASE64_MAX ? fromBase64(body) : null;
    if (text !== null && text.replaceAll('\n', '').search(HIDDEN) < 0) {
      options.push(`--data-raw ${quote(text)}`);
    } else {
      input = `printf %s ${quote(body)} | base64 -d | `;
      options.push('--data-binary @-');
    }
  }
  return input + options.join(' \\\n  ');
}
