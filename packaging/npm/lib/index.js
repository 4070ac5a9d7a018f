// SPDX-License-Identifier: Apache-2.0

// The public API, which index.d.ts documents. It is CommonJS, so that `require` and `import` share
// one instance.
'use strict';

const http = require('node:http');
const {createRequire} = require('node:module');
const {binary} = require('./binary.js');
const {overrideEnvironment} = require('./environment.js');
const {ServerProcess} = require('./server-process.js');

/** @import * as api from './index.d.ts' */

const HOST = '127.0.0.1';
const REQUEST_TIMEOUT_MS = 30_000;

/** @type {Record<keyof api.StartOptions, [string, (value: unknown) => boolean]>} */
const OPTION_TYPES = {
  args: ['an array of strings', (v) => Array.isArray(v) && v.every((a) => typeof a === 'string')],
  dataDir: ['a non-empty string', (v) => typeof v === 'string' && v !== ''],
  virtualTime: ['a boolean', (v) => typeof v === 'boolean'],
  setEnvironment: ['a boolean', (v) => typeof v === 'boolean'],
};

/** @type {Record<keyof api.WaitOptions, [string, (value: unknown) => boolean]>} */
const WAIT_OPTION_TYPES = {
  names: OPTION_TYPES.args,
  timeout: ['a non-negative number of seconds', (v) => Number.isFinite(v) && Number(v) >= 0],
  ignoreScheduled: OPTION_TYPES.virtualTime,
};

/** @type {Record<keyof api.RunForOptions, [string, (value: unknown) => boolean]>} */
const RUN_FOR_OPTION_TYPES = {timeout: WAIT_OPTION_TYPES.timeout};

/**
 * @param {string} method
 * @param {number} seconds
 */
function durationOf(method, seconds) {
  if (!Number.isFinite(seconds) || seconds < 0) {
    throw new RangeError(`${method}() takes a non-negative number of seconds, not ${seconds}`);
  }
  return `${seconds.toFixed(6)}s`;
}

/**
 * @param {string} method
 * @param {Record<string, [string, (value: unknown) => boolean]>} types
 * @param {object} options
 */
function checkOptions(method, types, options) {
  const known = Object.keys(types).join(', ');
  if (typeof options !== 'object' || options === null || Array.isArray(options)) {
    throw new TypeError(`${method}() takes an object with the options ${known}`);
  }
  for (const [name, value] of Object.entries(options)) {
    const rule = Object.hasOwn(types, name) ? types[name] : undefined;
    if (rule === undefined) throw new TypeError(`unknown option ${name}; the options are ${known}`);
    const [type, isValid] = rule;
    if (value !== undefined && !isValid(value)) throw new TypeError(`${name} must be ${type}`);
  }
}

/**
 * @typedef {{name: string, summary: string, tasks?: number, backlog?: number}} Busy
 * @param {{queues: Busy[], subscriptions: Busy[], stopped_clock?: {text: string}}} report
 */
function remainingWork({queues, subscriptions, stopped_clock: clock}) {
  return [
    ...queues.map((row) => `${row.name} has ${row.tasks} task(s): ${row.summary}`),
    ...subscriptions.map((row) => `${row.name} has ${row.backlog} message(s): ${row.summary}`),
    ...(clock ? [clock.text] : []),
  ];
}

/**
 * A channel accepts only credentials from its own copy of gRPC, and a project may have several.
 *
 * @returns {api.Grpc}
 */
function grpcOfTasksClient() {
  try {
    const client = require.resolve('@google-cloud/tasks', {paths: [process.cwd(), __dirname]});
    return createRequire(client)('google-gax').grpc;
  } catch (cause) {
    throw new Error(
        'cannot load @google-cloud/tasks. Install it, or pass the grpc export of google-gax to ' +
            'tasksClientOptions().',
        {cause});
  }
}

/**
 * Does not use fetch or the global agent, which tests often mock or point at a proxy.
 *
 * @param {number} port
 * @param {string} path
 * @param {object} body
 * @param {number} [waitMs] how long the server is asked to wait
 * @returns {Promise<string>}
 */
function post(port, path, body, waitMs = 0) {
  return new Promise((resolve, reject) => {
    const request = http.request({
      host: HOST,
      port,
      path,
      method: 'POST',
      headers: {'Content-Type': 'application/json'},
      agent: false,
      timeout: REQUEST_TIMEOUT_MS + waitMs,
    });
    request.on('error', reject);
    request.on('timeout', () => request.destroy(new Error(`POST ${path} timed out`)));
    request.on('response', (response) => {
      let text = '';
      response.setEncoding('utf8');
      response.on('data', (chunk) => {
        text += chunk;
      });
      response.on('error', reject);
      response.on('end', () => {
        if (response.statusCode === 200) resolve(text);
        else reject(new Error(`POST ${path} failed with status ${response.statusCode}: ${text}`));
      });
    });
    request.end(JSON.stringify(body));
  });
}

/** @type {typeof api.start} */
async function start(options = {}) {
  checkOptions('start', OPTION_TYPES, options);
  const {args = [], dataDir, virtualTime = false, setEnvironment = true} = options;
  const child = new ServerProcess(binary(), [
    ...(dataDir === undefined ? ['--in-memory'] : ['--data-dir', dataDir]),
    ...(virtualTime ? ['--virtual-time'] : []),
    ...args,
  ]);
  const port = await child.ready();
  const address = `${HOST}:${port}`;
  const environment = Object.freeze({
    PUBSUB_EMULATOR_HOST: address,
    CLOUD_TASKS_EMULATOR_HOST: address,
    SLUICE_SERVER: address,
    // Otherwise Google's clients probe for a metadata server, which can take seconds.
    METADATA_SERVER_DETECTION: 'none',
  });
  const restoreEnvironment = setEnvironment ? overrideEnvironment(environment) : () => {};

  /** @type {Promise<void> | undefined} */
  let stopped;
  function stop() {
    stopped ??= child.stop().finally(restoreEnvironment);
    return stopped;
  }

  /** @type {(path: string, body: object, waitMs?: number) => Promise<string>} */
  function call(path, body, waitMs) {
    // Another server may have the port by now.
    if (stopped !== undefined) throw new Error('the Sluice server has been stopped');
    return post(port, path, body, waitMs);
  }

  return {
    address,
    port,
    pid: child.pid,
    environment,
    tasksClientOptions(grpc = grpcOfTasksClient()) {
      return {apiEndpoint: HOST, port, sslCreds: grpc.credentials.createInsecure()};
    },
    async runFor(seconds, runOptions = {}) {
      checkOptions('runFor', RUN_FOR_OPTION_TYPES, runOptions);
      const {timeout = 30} = runOptions;
      const body = {by: durationOf('runFor', seconds), timeout: `${timeout.toFixed(6)}s`};
      const report = JSON.parse(await call('/admin/v1/time:run', body, Math.ceil(timeout * 1000)));
      if (!report.finished) throw new Error(report.summary);
    },
    async advance(seconds) {
      await call('/admin/v1/time:advance', {by: durationOf('advance', seconds)});
    },
    async reset() {
      await call('/reset', {});
    },
    async wait(waitOptions = {}) {
      checkOptions('wait', WAIT_OPTION_TYPES, waitOptions);
      const {names = [], timeout = 30, ignoreScheduled = false} = waitOptions;
      const body = {names, timeout: `${timeout.toFixed(6)}s`, ignore_scheduled: ignoreScheduled};
      const report = JSON.parse(await call('/admin/v1/wait', body, Math.ceil(timeout * 1000)));
      if (report.idle) return;
      throw new Error([`not idle after ${timeout} s`, ...remainingWork(report)].join('\n  '));
    },
    log: () => child.log(),
    stop,
    [Symbol.asyncDispose]: stop,
  };
}

module.exports = {binary, start};
