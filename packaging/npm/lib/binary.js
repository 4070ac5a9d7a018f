// SPDX-License-Identifier: Apache-2.0

// Locates the native binary in the package for this platform.
'use strict';

const fs = require('node:fs');
const path = require('node:path');
const {name, version} = require('../package.json');

const ARCHITECTURES = ['x64', 'arm64'];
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

/** @returns {string} */
function binary() {
  const unsupported = unsupportedPlatform();
  if (unsupported !== undefined) {
    throw new Error(
        `there is no Sluice binary for ${unsupported}; it needs Linux with glibc on x64 or arm64. ` +
        'Use the container image instead: see "Other platforms" in the README of this package.');
  }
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
