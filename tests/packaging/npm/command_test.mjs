// SPDX-License-Identifier: Apache-2.0

// The `sluice` command of the installed package. npm_test.py runs this file in a project outside
// the checkout.
import assert from 'node:assert/strict';
import {spawn, spawnSync} from 'node:child_process';
import {once} from 'node:events';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import {test} from 'node:test';
import {binary, start} from 'sluice';
import {isRunning, waitUntil} from './support.mjs';

const LAUNCHER = path.resolve('node_modules/.bin/sluice');
const temporaryDirectory = () => fs.mkdtempSync(path.join(os.tmpdir(), 'test-'));

function run(program, args, options) {
  const {status, stdout, stderr} = spawnSync(program, args, {encoding: 'utf8', ...options});
  return {status, stdout, stderr};
}

// Resolves when the server is ready. The launcher leads its own process group.
async function serve(t, ...args) {
  const portFile = path.join(temporaryDirectory(), 'port');
  const launcher = spawn(
      LAUNCHER,
      ['serve', '--in-memory', '--listen', '127.0.0.1:0', '--port-file', portFile, ...args],
      {detached: true, stdio: 'ignore'});
  t.after(() => launcher.kill('SIGKILL'));
  const exited = once(launcher, 'exit');
  const children = () => fs.readdirSync('/proc').filter((pid) => {
    try {
      return fs.readFileSync(`/proc/${pid}/status`, 'utf8').includes(`\nPPid:\t${launcher.pid}\n`);
    } catch {
      return false; // not a process, or one that has exited
    }
  });
  await waitUntil(() => fs.existsSync(portFile) && children().length === 2); // with the watchdog
  const pid = children().find((child) => fs.readlinkSync(`/proc/${child}/exe`) === binary());
  return {launcher, exited, pid: Number(pid), port: Number(fs.readFileSync(portFile, 'utf8'))};
}

test('output and exit code are those of the binary', () => {
  assert.deepEqual(run(LAUNCHER, ['version']), run(binary(), ['version']));
  const refused = run(LAUNCHER, ['serve', '--no such flag']);
  assert.ok(refused.status > 1);
  assert.deepEqual(refused, run(binary(), ['serve', '--no such flag']));
});

test('standard input reaches the binary', async () => {
  const server = await start({args: ['--topics', 'orders:worker']});
  assert.equal(run(LAUNCHER, ['publish', 'orders', '-'], {input: 'piped\n'}).status, 0);
  assert.match(run(LAUNCHER, ['pull', 'worker']).stdout, /piped/);
  await server.stop();
});

test('SIGHUP reloads the configuration, and SIGTERM stops the server cleanly', async (t) => {
  const config = path.join(temporaryDirectory(), 'sluice.yaml');
  fs.writeFileSync(config, '{}');
  const {launcher, exited, port} = await serve(t, '--config', config);
  const queue = 'projects/local/locations/local/queues/added';
  fs.writeFileSync(config, JSON.stringify({queues: [{name: queue}]}));
  launcher.kill('SIGHUP');
  await waitUntil(async () => (await fetch(`http://127.0.0.1:${port}/v2/${queue}`)).ok);
  launcher.kill('SIGTERM');
  assert.deepEqual(await exited, [0, null]);
});

test('Ctrl-C stops the server cleanly', async (t) => {
  const {launcher, exited} = await serve(t);
  process.kill(-launcher.pid, 'SIGINT');
  assert.deepEqual(await exited, [0, null]);
});

test('the launcher dies of the signal that killed the server', async (t) => {
  const {exited, pid} = await serve(t);
  process.kill(pid, 'SIGKILL');
  assert.deepEqual(await exited, [null, 'SIGKILL']);
});

test('the server does not outlive a killed launcher', async (t) => {
  const {launcher, pid} = await serve(t);
  assert.ok(isRunning(pid));
  launcher.kill('SIGKILL');
  await waitUntil(() => !isRunning(pid));
});

// The launcher's error message after `setup` has run in its process.
function failureAfter(setup) {
  const result = run(process.execPath, ['-e', `${setup}; require(${JSON.stringify(LAUNCHER)})`]);
  assert.equal(result.status, 1);
  return result.stderr;
}
const pretend = (name, value) => `Object.defineProperty(process, '${name}', {value: '${value}'})`;
const pretendFile = (suffix, content) => `const read = fs.readFileSync;
    fs.readFileSync = (file, ...rest) =>
        String(file).endsWith('${suffix}') ? '${content}' : read(file, ...rest)`;

test('other platforms are pointed to the container image', () => {
  assert.match(failureAfter(pretend('platform', 'darwin')), /^sluice: .*macOS.*container image/);
  assert.match(failureAfter(pretend('platform', 'win32')), /Windows.*container image/);
  assert.match(failureAfter(pretend('arch', 'riscv64')), /Linux on riscv64.*container image/);
  assert.match(
      failureAfter(pretendFile('/maps', '/lib/ld-musl-x86_64.so.1')), /musl.*container image/);
});

test('a missing or mismatched platform package is named', () => {
  const other = process.arch === 'x64' ? 'arm64' : 'x64';
  assert.match(failureAfter(pretend('arch', other)), RegExp(`linux-${other}.*not installed`));
  assert.match(
      failureAfter(pretendFile(`-${process.arch}/package.json`, '{"version": "0.0.1"}')),
      /has version 0\.0\.1\. Install version/);
});
