// SPDX-License-Identifier: Apache-2.0

// Locates the native binary in the package for this platform, or in the clone from which this
// package was installed.
'use strict';

const fs = require('node:fs');
const path = require('node:path');
const {name, version} = require('../package.json');

const ARCHITECTURES = ['x64', 'arm64'];
/** packaging/npm/build replaces this version. */
const VERSION_IN_CLONE = '0.0.0-set-by-build';
/** @type {Record<string, string | undefined>} */
const SYSTEM_NAMES = {darwin: 'macOS', win32: 'Windows', linux: 'Linux'};

function isMusl() {
  try {
    return fs.readFileSync('/proc/self/maps', 'latin1').includes('/ld-musl-');
  } catch {
    return false; // /proc is not mounted
  }
}

/** @returns {string | undefined} a description of this platform if there is no binary for it */
function unsupportedPlatform() {
  if (process.platform !== 'linux' || !ARCHITECTURES.includes(process.arch)) {
    return `${SYSTEM_NAMES[process.platform] ?? process.platform} on ${process.arch}`;
  }
  return isMusl() ? 'Linux with musl, such as Alpine' : undefined;
}

/** `npm install FOLDER` links to the folder, so this file is still in the clone. */
function binaryOfClone() {
  const file = path.resolve(process.env.SLUICE_BINARY || path.join(__dirname, '../../../build/sluice'));
  if (fs.existsSync(file)) return file;
  throw new Error(
      `there is no Sluice binary at ${file}. Build it with \`make server\` in your clone, or set ` +
      'SLUICE_BINARY to its path.');
}

/** @returns {string} */
function binary() {
  const unsupported = unsupportedPlatform();
  if (unsupported !== undefined) {
    throw new Error(
        `there is no Sluice binary for ${unsupported}; it needs Linux with glibc on x64 or arm64. ` +
        'Use the container image instead: see "Other platforms" in the README of this package.');
  }
  if (version === VERSION_IN_CLONE) return binaryOfClone();
  const platformPackage = `${name}-linux-${process.arch}`;
  const advice = `Install version ${version} of it, or reinstall ${name} on this platform ` +
      'without omitting optional dependencies.';
  let manifest;
  try {
    manifest = require.resolve(`${platformPackage}/package.json`);
  } catch (cause) {
    throw new Error(
        `the package ${platformPackage}, which contains the binary, is not installed. ${advice}`,
        {cause});
  }
  const installed = JSON.parse(fs.readFileSync(manifest, 'utf8')).version;
  if (installed !== version) {
    throw new Error(`the package ${platformPackage} has version ${installed}. ${advice}`);
  }
  return path.join(path.dirname(manifest), 'bin', 'sluice');
}

module.exports = {binary};
