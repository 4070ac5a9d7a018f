// SPDX-License-Identifier: Apache-2.0

// Measures the calls behind the web pages on a server with many queues and tasks.
//
// Run: node measure.mjs --server BINARY [--queues 10000] [--tasks 1000000] [--rounds 50]
import {parseArgs} from 'node:util';

import {Server} from '../conformance/node/server.mjs';
import {Data} from './data.mjs';

const {values: options} = parseArgs({options: {server: {type: 'string'}, queues: {type: 'string', default: '10000'},
                                               tasks: {type: 'string', default: '1000000'}, rounds: {type: 'string', default: '50'}}});
process.env.SLUICE_BINARY = options.server;
const CLIENTS = 16;

// Calls `work` for each number below `count`, some at a time.
async function each(count, work) {
  let next = 0;
  await Promise.all(Array.from({length: CLIENTS}, async () => {
    while (next < count) await work(next++);
  }));
}

const server = new Server('--log-level', 'off');
await server.start();
const data = new Data(server);
try {
  const queues = Number(options.queues);
  const share = Math.ceil(Number(options.tasks) / queues);
  await each(queues, (i) => data.addQueue(`queue-${i}`, {}, true));
  await each(queues, (i) => data.addTasks(data.queue(`queue-${i}`), share, (task) => ({
    httpRequest: {url: `http://127.0.0.1:1/${task}`}})));
  const {tasks} = await data.call('POST', '/admin/v1/overview', {});
  console.log(`${queues} queues, ${tasks} tasks`);
  const calls = {
    'overview by name': ['POST', '/admin/v1/overview', {}],
    'overview, largest first': ['POST', '/admin/v1/overview', {order_by: 'backlog'}],
    'overview, failing first': ['POST', '/admin/v1/overview', {order_by: 'status'}],
    'overview with a filter': ['POST', '/admin/v1/overview', {filter: '999'}],
    'tasks:list': ['POST', '/admin/v1/tasks:list', {queue: data.queue('queue-1')}],
    'history': ['GET', '/admin/v1/history'],
  };
  for (const [name, call] of Object.entries(calls)) {
    const times = [];
    for (let i = 0; i < Number(options.rounds); ++i) {
      const begin = performance.now();
      await data.call(...call);
      times.push(performance.now() - begin);
    }
    times.sort((a, b) => a - b);
    console.log(`${name}: median ${times[times.length >> 1].toFixed(1)} ms, slowest ${times.at(-1).toFixed(1)} ms`);
  }
} finally {
  await server.end();
}
