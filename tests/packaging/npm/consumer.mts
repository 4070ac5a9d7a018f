// SPDX-License-Identifier: Apache-2.0

// Only type-checked: the declarations fit Google's client, and reject mistakes.
import {CloudTasksClient} from '@google-cloud/tasks';
import {grpc} from 'google-gax';
import {binary, type Server, start} from 'sluice';

export async function use(): Promise<[CloudTasksClient, CloudTasksClient, string]> {
  const server: Server = await start({args: ['--queues', 'mail'], virtualTime: true});
  // @ts-expect-error: no such option
  await start({virtual_time: true});
  await server.wait({timeout: 5, ignoreScheduled: true});
  await server.runFor(3600, {timeout: 5});
  await server.reset();
  // @ts-expect-error: not a number
  await server.advance('10s');
  return [
    new CloudTasksClient(server.tasksClientOptions()),
    new CloudTasksClient(server.tasksClientOptions(grpc)),
    binary(),
  ];
}
