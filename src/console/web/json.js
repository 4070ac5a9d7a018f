// SPDX-License-Identifier: Apache-2.0
// Indents JSON. It works on the text, so that large numbers, escapes and repeated keys stay as they were sent.

const TOKEN = /"(?:[^"\\]|\\.)*"?|[{}[\],:]|[^\s"{}[\],:]+/gs;
const DEPTH_MAX = 32;

/** @param {string} text @param {boolean} isCut */
function isJson(text, isCut) {
  if (isCut) return /^\s*(\{\s*"|\[\s*[[{"])/.test(text);
  try {
    return typeof JSON.parse(text) === 'object';
  } catch {
    return false;
  }
}

/** The pieces of the indented text; null if it is not a JSON object or array.
 * @param {string} text @param {boolean} [isCut] its end is missing
 * @returns {{text: string, kind: 'key' | 'string' | 'literal' | ''}[] | null} */
export function formatJson(text, isCut = false) {
  if (!isJson(text, isCut)) return null;
  const tokens = text.match(TOKEN) ?? [];
  let depth = 0;
  const newLine = () => '\n' + '  '.repeat(Math.max(0, Math.min(depth, DEPTH_MAX)));
  return tokens.map((token, i) => {
    if (token === '{' || token === '[') {
      depth += 1;
      return {text: /^[}\]]$/.test(tokens[i + 1]) ? token : token + newLine(), kind: ''};
    }
    if (token === '}' || token === ']') {
      depth -= 1;
      return {text: /^[{[]$/.test(tokens[i - 1]) ? token : newLine() + token, kind: ''};
    }
    if (token === ',' || token === ':') return {text: token + (token === ',' ? newLine() : ' '), kind: ''};
    return {text: token, kind: !token.startsWith('"') ? 'literal' : tokens[i + 1] === ':' ? 'key' : 'string'};
  });
}
