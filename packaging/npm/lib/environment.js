// SPDX-License-Identifier: Apache-2.0

// Temporary changes to process.env, which may be reverted in any order.
'use strict';

/** @type {Array<Readonly<Record<string, string>>>} active overrides, oldest first */
const overrides = [];
/** @type {Map<string, string | undefined>} */
const originals = new Map();

/**
 * @param {Readonly<Record<string, string>>} variables
 * @returns {() => void} reverts the change; call it once
 */
function overrideEnvironment(variables) {
  for (const name of Object.keys(variables)) {
    if (!originals.has(name)) originals.set(name, process.env[name]);
  }
  overrides.push(variables);
  Object.assign(process.env, variables);
  return () => {
    overrides.splice(overrides.indexOf(variables), 1);
    for (const name of Object.keys(variables)) {
      const latest = overrides.filter((override) => name in override).at(-1);
      const value = latest === undefined ? originals.get(name) : latest[name];
      if (value === undefined) delete process.env[name];
      else process.env[name] = value;
      if (latest === undefined) originals.delete(name);
    }
  };
}

module.exports = {overrideEnvironment};
