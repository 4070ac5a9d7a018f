// SPDX-License-Identifier: Apache-2.0

// Runs the real binary (SLUICE_BINARY) on an ephemeral port with a temporary data directory.
import assert from 'node:assert/strict';
import {spawn} from 'node:child_process';
import {once} from 'node:events';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';

const SOON_MS = 20_000;

export const pause = (milliseconds) => new Promise((resolve) => setTimeout(resolve, milliseconds));

export async function waitUntil(condition, describe, timeoutMs = SOON_MS) {
  const end = Date.now() + timeoutMs;
  while (!(await condition())) {
    if (Date.now() > end) assert.fail(describe());
    await pause(5);
  }
}

export class Server {
  #folder = fs.mkdtempSync(path.join(os.tmpdir(), 'sluice-node-'));
  #process;
  #options;
  port = 0;
  log = '';

  // `options` are those of `sluice serve`.
  constructor(...options) {
    this.#options = options;
  }

  // With the same data and port as before.
  async start() {
    const portFile = path.join(this.#folder, 'port');
    fs.rmSync(portFile, {force: true});
    this.#process = spawn(
        process.env.SLUICE_BINARY,
        ['serve', '--listen', `127.0.0.1:${this.port}`, '--data-dir', path.join(this.#folder, 'data'),
         '--port-file', portFile, ...this.#options],
        {stdio: ['ignore', 'ignore', 'pipe']});
    this.#process.stderr.on('data', (chunk) => (this.log += chunk));
    await waitUntil(() => fs.existsSync(portFile) && fs.readFileSync(portFile, 'utf8').trim() !== '',
                    () => 'the server did not get ready');
    this.port = Number(fs.readFileSync(portFile, 'utf8'));
    return this;
  }

  get address() {
    return `127.0.0.1:${this.port}`;
  }

  async stop() {
    this.#process.kill('SIGTERM');
    const [code] = await once(this.#process, 'exit');
    assert.equal(code, 0);
  }

  async kill() {
    this.#process.kill('SIGKILL');
    await once(this.#process, 'exit');
  }

  // The sum of the series of a metric whose labels contain all these words.
  async metric(name, ...words) {
    const page = await (await fetch(`http://${this.address}/metrics`)).text();
    return page.split('\n')
        .filter((line) => line.startsWith(`${name}{`) && words.every((word) => line.includes(`"${word}"`)))
        .reduce((sum, line) => sum + Number(line.split(' ').pop()), 0);
  }

  async end() {
    if (this.#process.signalCode !== 'SIGKILL' || !this.#process.killed) await this.stop();
    fs.rmSync(this.#folder, {recursive: true});
  }
}
