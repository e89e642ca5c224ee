import proto from '@temporalio/proto';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { createMandate, type Mandate as Client, type ScheduleView } from '../../../src/client.ts';
import { listClockChanges } from '../../../src/client/run/clock-changes.ts';
import { scheduleId } from '../../../src/contract/ids.ts';
import { castVote } from '../../support/cast-vote.ts';
import { startMandate, type Mandate } from '../../support/mandate.ts';
import { aGate, aRunRequest } from '../../support/pipelines.ts';
import { until } from '../../support/until.ts';

let there: Mandate;
let mandate: Client;
beforeAll(async () => {
  there = await startMandate({ roles: ['worker'] });
  mandate = createMandate(there.client);
});
afterAll(() => there.stop());

// Half a day away, so that the clock starts no run during the tests.
const NIGHTLY = { name: 'nightly', cron: `0 ${(new Date().getUTCHours() + 12) % 24} * * *`, timeZone: 'Europe/Berlin' };

/** Triggers a scheduled run immediately. */
const comesDue = (name: string): Promise<void> => there.client.schedule.getHandle(scheduleId(name)).trigger('SKIP');

it('starts scheduled runs, and skips one while the previous run waits for people', async () => {
  const { nextAt, ...made } = await mandate.schedules.set(aRunRequest([aGate()]), NIGHTLY);
  expect(made).toMatchObject({ ...NIGHTLY, whenBusy: 'skip', running: [], skipped: 0 });
  expect(new Date(nextAt ?? '').getTime()).toBeGreaterThan(Date.now());

  await comesDue('nightly');
  const [runId = ''] = await until('a run', async () => {
    const { running } = await mandate.schedules.show('nightly');
    return running.length > 0 && running;
  });
  const requestId = await until('it asks', async () => (await mandate.show(runId)).waitingForRequests[0]);
  await comesDue('nightly');
  const busy = await until('one was left out', async () => {
    const schedule = await mandate.schedules.show('nightly');
    return schedule.skipped > 0 && schedule;
  });
  await castVote(mandate, requestId, { by: 'ana', verdict: 'approve' });

  expect(runId).toMatch(/^nightly-\d{4}-/);
  expect(busy).toMatchObject({ running: [runId], skipped: 1, lastRun: runId });
  expect(await mandate.result(runId)).toMatchObject({ runId, status: 'completed' });
  await mandate.schedules.delete('nightly');
});

it('is replaced under its name, paused, resumed and deleted', async () => {
  const { schedules } = mandate;
  await schedules.set(aRunRequest([aGate()]), { name: 'weekly', cron: '0 8 * * MON' });
  await schedules.pause('weekly', 'ana: holidays');

  const changed = await schedules.set(aRunRequest([aGate()]), {
    name: 'weekly',
    cron: '0 9 * * MON',
    whenBusy: 'replace',
  });
  expect(changed).toMatchObject({ cron: '0 9 * * MON', timeZone: 'UTC', whenBusy: 'replace', paused: 'ana: holidays' });
  await schedules.resume('weekly');
  // The server updates its list with a delay.
  await until('it is listed as changed', async () =>
    (await schedules.list()).find(({ name, cron }) => name === 'weekly' && cron === '0 9 * * MON'),
  );
  await schedules.delete('weekly');
  await expect(schedules.show('weekly')).rejects.toMatchObject({ type: 'UnknownSchedule' });
});

/** Returns the start times of scheduled runs within some hours of a time. */
async function runsAround(name: string, time: number, hours: number): Promise<string[]> {
  const { startTime } = await there.client.workflowService.listScheduleMatchingTimes({
    namespace: there.client.options.namespace,
    scheduleId: scheduleId(name),
    startTime: toTimestamp(time - hours * 3_600_000),
    endTime: toTimestamp(time + hours * 3_600_000),
  });
  return startTime.map(({ seconds }) => new Date(Number(seconds) * 1_000).toISOString());
}

const toTimestamp = (ms: number): proto.google.protobuf.ITimestamp =>
  proto.google.protobuf.Timestamp.fromObject({ seconds: Math.floor(ms / 1_000) });

it('runs once a day at a local time that is skipped or repeated by a clock change', async () => {
  const changes = listClockChanges('America/New_York', new Date(), 2);
  const spring = changes.find(({ before, after }) => after > before)?.at ?? 0;
  const autumn = changes.find(({ before, after }) => after < before)?.at ?? 0;
  const set = (name: string, cron: string): Promise<ScheduleView> =>
    mandate.schedules.set(aRunRequest([aGate()]), { name, cron, timeZone: 'America/New_York' });
  await set('skipped', '30 2 * * *');
  await set('twice', '30 1 * * *');
  await set('hourly', '0 * * * *');

  // The run moves to the end of the gap, or happens the first time. Other days are unaffected.
  const minutes = (runs: readonly string[], time: number): number[] =>
    runs.map((run) => Math.floor((Date.parse(run) - time) / 60_000));
  const DAY = 1440;
  expect(minutes(await runsAround('skipped', spring, 30), spring)).toEqual([30 - DAY, 0, DAY - 30]);
  expect(minutes(await runsAround('twice', autumn, 30), autumn)).toEqual([-30 - DAY, -30, DAY + 30]);
  expect(minutes(await runsAround('hourly', spring, 2), spring)).toEqual([-60, 0, 60, 120]);
  expect(minutes(await runsAround('hourly', autumn, 2), autumn)).toEqual([-60, 0, 60, 120]);
});

it('runs on either day if both a day of the month and a day of the week are set, as in crontab(5)', async () => {
  const { nextRuns, cron } = await mandate.schedules.set(aRunRequest([aGate()]), {
    name: 'either',
    cron: '0 9 1 * MON',
  });
  const days = nextRuns.map((time) => new Date(time));

  expect(cron).toBe('0 9 1 * MON');
  expect(days.filter((day) => day.getUTCDay() !== 1 && day.getUTCDate() !== 1)).toEqual([]);
  expect(days.filter((day) => day.getUTCDay() === 1).length).toBeGreaterThan(5);
  expect(days.some((day) => day.getUTCDate() === 1)).toBe(true);
});

it.each([
  ['a pipeline that could not run', aRunRequest([]), NIGHTLY, /stages/],
  [
    'an invalid time',
    aRunRequest([aGate()]),
    { name: 'a', cron: 'at night' },
    /^cron: a crontab line must have 5 fields .*"at night"$/,
  ],
  ['an unknown time zone', aRunRequest([aGate()]), { ...NIGHTLY, timeZone: 'Atlantis' }, /^timeZone: .*"Atlantis"/],
  ['an invalid name', aRunRequest([aGate()]), { name: 'a/b', cron: '0 2 * * *' }, /^name: /],
])('a schedule with %s is refused', async (_what, request, terms, message) => {
  await expect(mandate.schedules.set(request, terms)).rejects.toMatchObject({
    type: 'InvalidInput',
    message: expect.stringMatching(message) as string,
  });
});
