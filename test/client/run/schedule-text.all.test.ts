import { afterAll, beforeAll, expect, it } from 'vitest';
import { createMandate, type Mandate as Client } from '../../../src/client.ts';
import { startMandate, type Mandate } from '../../support/mandate.ts';
import { aGate, aRunRequest } from '../../support/pipelines.ts';

let there: Mandate;
let mandate: Client;
beforeAll(async () => {
  there = await startMandate({ roles: ['worker'] });
  mandate = createMandate(there.client);
});
afterAll(() => there.stop());

it('shows an interval as it was typed', async () => {
  const made = await mandate.schedules.set(aRunRequest([aGate()]), { name: 'often', cron: '@every 120m' });
  await mandate.schedules.delete('often');

  const [first = 0, second = 0] = made.nextRuns.map((time) => Date.parse(time));
  expect(made.cron).toBe('@every 120m');
  expect(second - first).toBe(7_200_000);
});

it('refuses the name of an inherited member like other words', async () => {
  await expect(
    mandate.schedules.set(aRunRequest([aGate()]), { name: 'odd', cron: 'constructor' }),
  ).rejects.toMatchObject({
    type: 'InvalidInput',
    faults: [{ path: 'cron' }],
  });
});
