// SPDX-License-Identifier: Apache-2.0
// Finds the field of a form that a refusal is about, and puts the form's labels in place of the API's names. Pure functions.

import {Problem} from './text.js';

/** @typedef {import('./dialogs.js').Field} Field */

/** A path of the API, such as `retry_config.min_backoff`, unless it is part of a quoted value, a URL or a resource name. */
const PATH = /(?<![\w"'`/.:=-])[a-z]\w*(?:\.[a-z]\w*)*(?![\w/=-])/gi;
/** The resource with which a message may begin. The form's title already names it. */
const OWNER = /^(?:\w+ )?projects\/\S+: /;
/** The header in which the console stores a queue's option. Only someone who has typed headers knows it. */
const HEADER = /^Sluice-[\w-]+: (?:invalid setting ".*?": )?/;

/** Sentences that the server words for Google's clients, or for someone who has typed a header. @type {[RegExp, string][]} */
const REWORDINGS = [
  [/^The provided schedule or timezone are invalid\. (?=\w)/, ''],
  [/^Resource not found \(resource=projects\/([^/]+)\/(topic|snapshot)s\/([^)]+)\)(?:\.|: \S+ names it)$/, 'The project "$1" has no $2 "$3".'],
  [/off cannot be combined with other settings$/, 'This needs flow control. Clear it, or set "Flow control" to Automatic or On.'],
  // The API takes 0 for the default, which a form has as an empty field.
  [/(_dispatches(?:_per_second)? must be) in \[0, [^\]]+\], got -.*/, '$1 more than 0.'],
  [/(_dispatches(?:_per_second)? must be) in \[0, ([^\]]+)\]/, '$1 at most $2'],
];

/** The server spells a path as `retry_config` or as `retryConfig`. @param {string} path */
const partsOf = (path) => path.replace(/\[[^\]]*\]|_/g, '').toLowerCase().split('.').reverse();

/** The field whose name shares the longest end with a path. @param {string[]} parts of the path, the last first @param {Field[]} fields */
function closestField(parts, fields) {
  /** @param {Field} field */
  const shared = ({name, apiName = name}) => [...partsOf(apiName), null].findIndex((each, i) => each !== parts[i]);
  return fields.filter(shared).sort((a, b) => shared(b) - shared(a))[0];
}

/** A path can also name a part of a field, as `expiration_policy.ttl` does. @param {string} path @param {Field[]} fields */
const fieldAt = (path, fields) => closestField(partsOf(path), fields) ?? closestField(partsOf(path).slice(1), fields);

/** The field that an error names, if the form has it. @param {unknown} error @param {Field[]} fields @returns {Field | undefined} */
export function refusedField(error, fields) {
  if (!(error instanceof Problem)) return undefined;
  const path = error.field || (error.status === 409 ? 'name' : '');
  // The server may name a group of fields, such as `retry_policy`.
  const [last] = partsOf(path);
  return fields.find(({name}) => name === path) ?? fieldAt(path, fields) ?? fields.find(({name}) => partsOf(name).includes(last));
}

/** A refusal in the words of its form. It begins with the label of the refused field, if there is one.
 * @param {string} message @param {Field[]} fields @param {Field} [refused] */
export function inFormWords(message, fields, refused) {
  const reason = REWORDINGS.reduce((each, [raw, plain]) => each.replace(raw, plain), message.replace(OWNER, ''));
  const text = (refused && refused.name !== 'headers' ? reason.replace(HEADER, '') : reason).replace(PATH, (path, at) => {
    const field = fieldAt(path, fields);
    // A plain word, such as "rate", is a name only as the subject of the message. A host name can also end like a path.
    const isName = /_|[a-z][A-Z]/.test(path) || (at === 0 && field === refused);
    if (!field || !isName) return path;
    return at === 0 ? field.label : `"${field.label}"`;
  });
  return !refused || new RegExp(`^${refused.label}\\b`).test(text) ? text : `${refused.label}: ${text}`;
}
