#!/usr/bin/env node
// SPDX-License-Identifier: Apache-2.0

// The `sluice` command: runs the native binary with this process's arguments, stdio and signals,
// and exits the way it does.
'use strict';

const {spawn} = require('node:child_process');
const {constants} = require('node:os');
const {binary} = require('../lib/binary.js');
const {killWithParent} = require('../lib/watchdog.js');

// Ctrl-C reaches the binary twice, from the terminal and from here. It treats signals in quick
// succession as one.
/** @type {NodeJS.Signals[]} */
const FORWARDED = ['SIGHUP', 'SIGINT', 'SIGQUIT', 'SIGTERM'];
const PARENT_PID = process.ppid;
const PARENT_POLL_MS = 200;

/** @param {unknown} error */
function fail(error) {
  console.error(`sluice: ${error instanceof Error ? error.message : error}`);
  process.exitCode = 1;
}

/**
 * npx runs this command through a shell and forwards signals only to that shell, which may die
 * without passing them on. Then this process gets a new parent.
 *
 * @param {import('node:child_process').ChildProcess} child
 */
function stopWithNpx(child) {
  const {npm_lifecycle_event: event, npm_lifecycle_script: script = ''} = process.env;
  if (event !== 'npx' || !/^["']?sluice\b/.test(script)) return;
  const timer = setInterval(() => {
    if (process.ppid === PARENT_PID) return;
    clearInterval(timer);
    child.kill('SIGTERM');
  }, PARENT_POLL_MS).unref();
}

function main() {
  // Before the spawn, so that no signal has its default action while the child runs.
  for (const signal of FORWARDED) process.on(signal, () => child.kill(signal));
  const child = spawn(binary(), process.argv.slice(2), {stdio: 'inherit'});
  killWithParent(child);
  stopWithNpx(child);
  child.on('error', fail);
  child.on('exit', (code, signal) => {
    if (signal === null) {
      process.exitCode = code ?? 1;
      return;
    }
    // The exit code applies to signals that Node ignores, such as SIGPIPE.
    process.exitCode = 128 + constants.signals[signal];
    process.removeAllListeners(signal);
    process.kill(process.pid, signal);
  });
}

try {
  main();
} catch (error) {
  fail(error);
}
