// SPDX-License-Identifier: Apache-2.0

// A `sluice serve` child process on an ephemeral loopback port.
'use strict';

const {spawn} = require('node:child_process');
const fs = require('node:fs');
const os = require('node:os');
const path = require('node:path');
// Captured at load time: tests may replace the global timers with fakes.
const {clearTimeout, setTimeout} = require('node:timers');
const {killWithParent} = require('./watchdog.js');

const POLL_MS = 5;
const START_TIMEOUT_MS = 30_000;
const STOP_TIMEOUT_MS = 20_000;
// The server's own default exceeds the hook timeout of Jest. A flag overrides this one.
const DEFAULTS = {SLUICE_SHUTDOWN_GRACE: '1s'};

class ServerProcess {
  #directory = fs.mkdtempSync(path.join(path.resolve(os.tmpdir()), 'sluice-'));
  #portFile = path.join(this.#directory, 'port');
  #logFile = path.join(this.#directory, 'log');
  #child;
  /** @type {Promise<void>} */
  #exited;
  /** @type {{reason: string, log: string} | undefined} set once the process has exited */
  #exit;

  /**
   * @param {string} binary
   * @param {readonly string[]} flags
   */
  constructor(binary, flags) {
    // A file, not a pipe, which would stall the server while a test blocks the event loop.
    const log = fs.openSync(this.#logFile, 'w');
    try {
      this.#child = spawn(
          binary, ['serve', '--listen', '127.0.0.1:0', '--port-file', this.#portFile, ...flags],
          {env: {...DEFAULTS, ...process.env}, stdio: ['ignore', log, log]});
    } catch (error) {
      this.#removeDirectory();
      throw error;
    } finally {
      fs.closeSync(log);
    }
    killWithParent(this.#child, this.#directory);
    this.#child.unref(); // a missing stop() must not keep the test process alive
    this.#exited = new Promise((resolve) => {
      const finish = (/** @type {string} */ reason) => {
        this.#exit ??= {reason, log: this.log()};
        this.#removeDirectory();
        resolve();
      };
      this.#child.on('error', (error) => finish(error.message));
      this.#child.on('exit', (code, signal) => finish(signal ?? `exit code ${code}`));
    });
  }

  get pid() {
    return /** @type {number} */ (this.#child.pid);
  }

  /** @returns {string} */
  log() {
    return this.#exit?.log ?? readIfExists(this.#logFile);
  }

  /** @returns {Promise<number>} the port, once the server accepts requests */
  async ready() {
    let isLate = false;
    const timeout = setTimeout(() => {
      isLate = true;
      this.#child.kill('SIGKILL');
    }, START_TIMEOUT_MS);
    try {
      while (this.#exit === undefined) {
        const port = Number(readIfExists(this.#portFile));
        if (port > 0 && !isLate) return port;
        await new Promise((resolve) => setTimeout(resolve, POLL_MS));
      }
    } finally {
      clearTimeout(timeout);
    }
    const reason = isLate ? `not ready after ${START_TIMEOUT_MS / 1000} s` : this.#exit.reason;
    throw new Error(`the Sluice server did not start (${reason}):\n${this.#exit.log}`);
  }

  async stop() {
    // The timer also keeps the event loop alive until the child has exited.
    const timeout = setTimeout(() => {
      this.#child.ref();
      this.#child.kill('SIGKILL');
    }, STOP_TIMEOUT_MS);
    this.#child.kill('SIGTERM');
    await this.#exited;
    clearTimeout(timeout);
  }

  #removeDirectory() {
    fs.rmSync(this.#directory, {recursive: true, force: true});
  }
}

/** @param {string} file */
function readIfExists(file) {
  return fs.existsSync(file) ? fs.readFileSync(file, 'utf8') : '';
}

module.exports = {ServerProcess};
