// SPDX-License-Identifier: Apache-2.0

// Ties the lifetime of a child process to its parent.
//
// Exit handlers do not run after SIGKILL or when a test runner terminates a worker thread, and Node
// has no PR_SET_PDEATHSIG. So a shell waits on a pipe from the parent: a line means that the child
// has exited, end of file that the parent is gone.
'use strict';

const {spawn} = require('node:child_process');

const SCRIPT = 'read -r _ && exit; kill -KILL "$1"; [ -z "$2" ] || command -p rm -rf -- "$2"';

/**
 * Kills `child` if this process or thread ends first.
 *
 * @param {import('node:child_process').ChildProcess} child
 * @param {string} [temporaryDirectory] also removed in that case
 */
function killWithParent(child, temporaryDirectory = '') {
  if (child.pid === undefined) return;
  // Detached, so that it survives a signal to the process group.
  const watchdog = spawn(
      '/bin/sh', ['-c', SCRIPT, 'sluice-watchdog', String(child.pid), temporaryDirectory],
      {detached: true, stdio: ['pipe', 'ignore', 'ignore']});
  // Without a shell, as in a distroless image, the child runs unguarded.
  watchdog.on('error', () => {});
  watchdog.stdin?.on('error', () => {});
  child.once('exit', () => watchdog.stdin?.end('\n'));
  watchdog.unref();
}

module.exports = {killWithParent};
