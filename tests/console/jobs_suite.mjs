// SPDX-License-Identifier: Apache-2.0

// The pages of recurring jobs.
import assert from 'node:assert/strict';
import {test} from 'node:test';

import {HOSTILE} from './data.mjs';
import {data, HOSTILE_SHOWN, open, responses, target} from './fixture.mjs';

test('a job is run, shows its failure, and is paused, resumed and deleted', async () => {
  const jobs = 'projects/shop/locations/local/jobs';
  responses.set('report', () => ({status: 500, body: `no database\n${'at a frame\n'.repeat(40)}the last line`}));
  await data.call('POST', `/v1/${jobs}`, {name: `${jobs}/report`, description: HOSTILE, schedule: 'every 12 hours',
                                          timeZone: 'Europe/Berlin', httpTarget: {uri: `${target.url}/report`}});
  const tab = await open('#/jobs');
  tab.expectErrors(/status of 404/);
  await tab.says(HOSTILE_SHOWN);
  await tab.checkAccessibility();
  await tab.follow('report');
  await tab.press('Run now');
  for (const text of ['HTTP 500: no database', 'The last run failed', 'Time in Europe/Berlin']) await tab.says(text);
  assert.match(await tab.page.locator('.payload pre').textContent(), /^no database\n.*\nthe last line$/s);
  await tab.checkAccessibility();
  await tab.go('#/');
  for (const text of ['Needs attention', 'The last run failed']) await tab.says(text);
  await tab.follow('report');
  await tab.press('Pause');
  await tab.says('No run is scheduled');
  assert.doesNotMatch(await tab.text(), /`|sluice jobs/);
  await tab.press('Resume');
  await tab.says('Time in Europe/Berlin');
  await tab.press('Delete');
  await tab.submit('Delete job');
  await tab.says('No jobs yet');
});

test('jobs are created and edited with a preview of their runs', async () => {
  const jobs = '/v1/projects/shop/locations/local/jobs';
  const tab = await open('#/jobs');
  tab.expectErrors(/status of 40[04]/);
  await tab.press('Schedule a request');
  const schedule = tab.page.getByLabel('Schedule', {exact: true});
  for (const [text, shown] of [['0 24 * * *', 'the hour "24"'], ['*/90 * * * *', 'does not mean every 90 minutes'], ['15 7 1 1 *', '-01-01 07:15']]) {
    await schedule.fill(text);
    await tab.says(shown);
  }
  await tab.submit('Create job', {Name: 'digest', Project: 'shop', URL: `${target.url}/digest`, Body: 'all', 'Time zone': 'Europe/Bern'}, 'is unknown');
  await tab.submit('Create job', {'Time zone': 'Europe/Berlin'});
  await tab.says('Time in Europe/Berlin');
  await tab.press('Edit');
  await tab.says('Next runs in Europe/Berlin');
  await tab.submit('Save', {Schedule: '30 1-3 * * *', 'Retries of a run': '2'});
  await tab.says('dst=once');
  const saved = await data.call('GET', `${jobs}/digest`);
  assert.deepEqual([saved.schedule, saved.retryConfig.retryCount, atob(saved.httpTarget.body)], ['30 1-3 * * *', 2, 'all']);

  await tab.go('#/jobs');
  await tab.press('Schedule a message');
  await tab.submit('Create job', {Name: 'tick', Project: 'shop', Schedule: 'every 12 hours', Topic: 'absent', Data: 'x'});
  await tab.says('the topic absent does not exist');
  for (const id of ['digest', 'tick']) await data.call('DELETE', `${jobs}/${id}`);
});
