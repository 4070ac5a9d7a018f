// SPDX-License-Identifier: Apache-2.0
// A text area turns every line end into a line feed. This gives an edited text its line ends back. Pure functions.

const LINE_END = /\r\n?|\n/g;

/** The number of equal items with which two lists begin. @param {string[]} a @param {string[]} b */
function sharedStart(a, b) {
  const at = a.findIndex((each, i) => each !== b[i]);
  return at < 0 ? a.length : at;
}

/** For each edited line, the index of the original line whose end it keeps, if any. @param {string[]} before @param {string[]} after */
function matchLines(before, after) {
  if (before.length === after.length) return after.map((_, i) => i);
  const start = sharedStart(before, after);
  const end = sharedStart(before.slice(start).reverse(), after.slice(start).reverse());
  const added = after.length - before.length;
  let next = start;
  return after.map((line, i) => {
    if (i < start) return i;
    if (i >= after.length - end) return i - added;
    // The end of the last line that was edited is that of the last line that it replaces.
    if (i === after.length - end - 1 && i - added >= next) return i - added;
    const found = before.indexOf(line, next);
    if (found < 0 || found >= before.length - end) return undefined;
    next = found + 1;
    return found;
  });
}

/** Each line keeps the end that it had in `original`, and a new line ends like the one before it.
 * @param {string} original @param {string} edited with line feeds */
export function withLineEnds(original, edited) {
  if (!original.includes('\r')) return edited;
  const ends = original.match(LINE_END) ?? [];
  const lines = edited.split('\n');
  const matches = matchLines(original.split(LINE_END), lines);
  let end = ends[0];
  return lines.reduce((text, line, i) => {
    const own = ends[matches[i - 1] ?? -1] ?? end;
    // A line feed directly after a carriage return would merge with it into one line end.
    end = own === '\n' && text.endsWith('\r') ? '\r' : own;
    return text + end + line;
  });
}
