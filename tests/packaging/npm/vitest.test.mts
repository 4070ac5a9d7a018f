// SPDX-License-Identifier: Apache-2.0
import {start} from 'sluice';
import {expect, test, vi} from 'vitest';
import {isRunning} from './support.mjs';

test('fake timers do not block the server, and `await using` stops it', async () => {
  vi.useFakeTimers();
  let pid = 0;
  {
    await using server = await start({virtualTime: true});
    await server.advance(1);
    pid = server.pid;
    expect(isRunning(pid)).toBe(true);
  }
  expect(isRunning(pid)).toBe(false);
});
