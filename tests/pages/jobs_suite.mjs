// SPDX-License-Identifier: Apache-2.0

// The pages of recurring jobs.
import {test} from 'node:test';

import {HOSTILE} from './data.mjs';
import {data, HOSTILE_SHOWN, open, responses, target} from './fixture.mjs';

test('a job is run, shows its failure, and is paused, resumed and deleted', async () => {
  const jobs = 'projects/shop/locations/local/jobs';
  responses.set('report', () => ({status: 500, body: 'no database'}));
  await data.call('POST', `/v1/${jobs}`, {name: `${jobs}/report`, description: HOSTILE, schedule: 'every 12 hours',
                                          timeZone: 'Europe/Berlin', httpTarget: {uri: `${target.url}/report`}});
  const tab = await open('#/jobs');
  tab.expectErrors(/status of 404/);
  await tab.says(HOSTILE_SHOWN);
  await tab.checkAccessibility();
  await tab.follow('report');
  await tab.press('Run now');
  for (const text of ['HTTP 500: no database', 'The last run failed', 'Time in Europe/Berlin']) await tab.says(text);
  await tab.checkAccessibility();
  await tab.go('#/');
  await tab.says('is failing: the last run failed');
  await tab.follow('report');
  await tab.press('Pause');
  await tab.says('No run is scheduled');
  await tab.press('Resume');
  await tab.says('Time in Europe/Berlin');
  await tab.press('Delete');
  await tab.submit('Delete job');
  await tab.says('No jobs yet');
});
