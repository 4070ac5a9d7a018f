// SPDX-License-Identifier: Apache-2.0

// What Jest's sandbox could break: it has its own module registry, timers and process.env.
const {CloudTasksClient} = require('@google-cloud/tasks');
const {expect, jest: jestObject, test} = require('@jest/globals');
const {start} = require('sluice');

// First, because a gRPC client that is still closing would add timers.
test('fake timers do not block the server', async () => {
  jestObject.useFakeTimers();
  const server = await start({virtualTime: true});
  await server.advance(1);
  await server.stop();
  expect(jestObject.getTimerCount()).toBe(0);
  jestObject.useRealTimers();
});

test('the Cloud Tasks client accepts the credentials', async () => {
  process.env.SLUICE_QUEUES = 'mail';
  const server = await start();
  const client = new CloudTasksClient(server.tasksClientOptions());
  const name = client.queuePath('local', 'local', 'mail');
  expect((await client.getQueue({name}))[0].name).toBe(name);
  await client.close();
  await server.stop();
});
