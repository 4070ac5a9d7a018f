// SPDX-License-Identifier: Apache-2.0

// start() of the installed package. npm_test.py runs this file in a project outside the checkout.
import assert from 'node:assert/strict';
import {execFileSync, spawn} from 'node:child_process';
import {once} from 'node:events';
import fs from 'node:fs';
import {createServer} from 'node:http';
import {createRequire} from 'node:module';
import os from 'node:os';
import path from 'node:path';
import {test} from 'node:test';
import {Worker} from 'node:worker_threads';
import {binary, start} from 'sluice';
import {isRunning, waitUntil} from './support.mjs';

const temporaryDirectory = () => fs.mkdtempSync(path.join(os.tmpdir(), 'test-'));
const command = (server, ...args) =>
    execFileSync(binary(), args, {env: server.environment, encoding: 'utf8'});

test('require and import share one instance', () => {
  assert.equal(createRequire(import.meta.url)('sluice').start, start);
});

test('servers may stop in any order, and the environment is restored', async () => {
  process.env.PUBSUB_EMULATOR_HOST = 'before';
  const first = await start();
  const second = await start();
  const third = await start({setEnvironment: false});
  assert.equal(new Set([first.port, second.port, third.port]).size, 3);
  assert.equal(process.env.PUBSUB_EMULATOR_HOST, second.address);
  await Promise.all([first.stop(), first.stop(), third.stop()]);
  assert.equal(process.env.PUBSUB_EMULATOR_HOST, second.address);
  await second.stop();
  assert.equal(process.env.PUBSUB_EMULATOR_HOST, 'before');
  assert.equal(process.env.SLUICE_SERVER, undefined);
  assert.ok(![first, second, third].some((server) => isRunning(server.pid)));
  assert.match(first.log(), /ready/);
});

test('a data directory survives a restart, and serves one server at a time', async () => {
  const dataDir = path.join(temporaryDirectory(), 'with space');
  const first = await start({dataDir});
  command(first, 'queues', 'create', 'kept');
  await assert.rejects(start({dataDir}), /did not start \(exit code \d+\):\n.*with space/s);
  await first.stop();
  const second = await start({dataDir});
  assert.match(command(second, 'queues', 'list'), /kept/);
  await second.stop();
});

test('advance moves a virtual clock, and only that', async () => {
  const server = await start({virtualTime: true});
  const now = async () =>
      Date.parse((await (await fetch(`http://${server.address}/admin/v1/time`)).json()).now);
  const before = await now();
  await server.advance(0);
  await server.advance(0.1 + 0.2);
  await server.advance(60);
  assert.equal(await now() - before, 60_300);
  for (const bad of [-1, Number.NaN, '10s']) await assert.rejects(server.advance(bad), RangeError);
  await server.stop();
  await assert.rejects(server.advance(1), /has been stopped/);

  const real = await start();
  await assert.rejects(real.advance(1), /403.*virtual.time/s);
  await real.stop();
});

test('runFor runs a job each time that it is due, and says what holds it up', async (t) => {
  let runs = 0;
  const handler = createServer((_request, response) => {
    if (++runs <= 3) response.end();
  }).listen(0, '127.0.0.1');
  await once(handler, 'listening');
  const server = await start({virtualTime: true});
  t.after(() => {
    handler.close();
    handler.closeAllConnections();
    return server.stop();
  });
  const url = `http://127.0.0.1:${handler.address().port}/`;
  command(server, 'jobs', 'create', 'report', '--schedule', '0 6 * * *', '--url', url);
  await server.runFor(3 * 86_400);
  assert.equal(runs, 3);

  await Promise.all([once(handler, 'request'), server.advance(86_400)]);
  await assert.rejects(server.runFor(60, {timeout: 0.01}), /timed out.*jobs\/report has 1 attempt/);
  await assert.rejects(server.runFor(-1), RangeError);
  await assert.rejects(server.runFor(1, {timeOut: 1}), TypeError);
});

test('under virtual time, wait says how far to advance the clock', async (t) => {
  const server = await start({args: ['--queues', 'mail'], virtualTime: true});
  t.after(() => server.stop());
  command(server, 'tasks', 'create', 'mail', 'http://127.0.0.1:9/', '--delay', '1h');
  await assert.rejects(server.wait({timeout: 0}), /clock is stopped; let at least \d.* runFor\(\)/);
});

test('wait reports the remaining work, and reset removes it', async (t) => {
  const server = await start({args: ['--queues', 'mail']});
  t.after(() => server.stop());
  command(server, 'tasks', 'create', 'mail', 'http://127.0.0.1:9/', '--delay', '1h');
  await server.wait({ignoreScheduled: true});
  await assert.rejects(server.wait({timeout: 0.01}), /not idle.*queues\/mail has 1 task/s);
  await assert.rejects(server.wait({names: ['projects/local/subscriptions/typo']}), /404/);
  for (const bad of [10, {timeout: -1}, {name: 'mail'}]) {
    await assert.rejects(server.wait(bad), TypeError);
  }
  await server.reset();
  await server.wait({names: ['projects/local/locations/local/queues/mail'], timeout: 0});
});

test('stop does not wait long for a handler that never responds', async (t) => {
  const handler = createServer().listen(0, '127.0.0.1');
  t.after(() => {
    handler.close();
    handler.closeAllConnections();
  });
  await once(handler, 'listening');
  const server = await start({args: ['--queues', 'mail']});
  command(server, 'tasks', 'create', 'mail', `http://127.0.0.1:${handler.address().port}/`);
  await once(handler, 'request');
  const before = performance.now();
  await server.stop();
  assert.ok(performance.now() - before < 10_000, 'the default grace period of the server applied');
});

test('stop resolves after the server has crashed', async () => {
  const server = await start();
  process.kill(server.pid, 'SIGKILL');
  await waitUntil(() => !isRunning(server.pid));
  await server.stop();
  assert.equal(process.env.SLUICE_SERVER, undefined);
});

test('mistakes are reported', async () => {
  await assert.rejects(start({args: ['--qeues', 'mail']}), /did not start.*--qeues/s);
  await assert.rejects(start({virtual_time: true}), /unknown option virtual_time.*virtualTime/);
  await assert.rejects(start({args: '--queues mail'}), /args must be an array of strings/);
  await assert.rejects(start({dataDir: ''}), /dataDir must be a non-empty string/);
  await assert.rejects(start(['--queues', 'mail']), /takes an object/);
});

// `then` runs after a server has started.
const scriptThatStarts = (then) => `require('sluice').start().then((server) => { ${then} })`;
const KEEP_ALIVE = 'setInterval(() => {}, 1000)';

for (const [how, then] of Object.entries({
       'returns': '',
       'throws': 'throw new Error()',
       'is killed': `process.kill(process.pid, 'SIGKILL'); ${KEEP_ALIVE}`,
     })) {
  test(`nothing is left behind by a process that ${how}`, async () => {
    const directory = temporaryDirectory();
    const child = spawn(
        process.execPath,
        ['-e', scriptThatStarts(`require('fs').writeSync(1, String(server.pid)); ${then}`)],
        {env: {TMPDIR: directory}, stdio: ['ignore', 'pipe', 'ignore']});
    const [[pid]] = await Promise.all([once(child.stdout, 'data'), once(child, 'exit')]);
    assert.ok(Number(pid) > 0);
    await waitUntil(() => !isRunning(Number(pid)) && fs.readdirSync(directory).length === 0);
  });
}

test('no server is left behind by a terminated worker thread', async () => {
  const worker = new Worker(
      scriptThatStarts(
          `require('worker_threads').parentPort.postMessage(server.pid); ${KEEP_ALIVE}`),
      {eval: true});
  const [pid] = await once(worker, 'message');
  assert.ok(isRunning(pid));
  await worker.terminate();
  await waitUntil(() => !isRunning(pid));
});
