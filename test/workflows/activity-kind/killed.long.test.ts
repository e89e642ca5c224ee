import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { createMandate } from '../../../src/client.ts';
import { effectActivityId, requestIdOf } from '../../../src/contract/ids.ts';
import { readAttempt } from '../../../src/activity-kinds/attempt-state.ts';
import { becomes, reconcile, type DispatchHandle } from '../../support/dispatches.ts';
import { startChildWorker } from '../../support/start-child-worker.ts';
import { until } from '../../support/until.ts';
import { Team } from './team.ts';

const team = new Team();
let quick: DispatchHandle;
let slow: DispatchHandle;
let late: DispatchHandle;

beforeAll(async () => {
  await team.open(['steady', 'crashing', 'restarting', 'paused'].map((name) => ({ name })));
  const executor = await startChildWorker(team.mandate, { roles: ['executor'], env: team.env });
  try {
    await team.startWorker('steady');
    [quick, slow, late] = await Promise.all([
      team.startBooking('steady', 'Ada', 600),
      team.startBooking('steady', 'Ben', 600),
      team.startBooking('steady', 'Finn', 1),
    ]);
    await becomes(late, 'needs_reconciliation');
  } finally {
    await executor.kill();
  }
  team.release('Ada');
  team.release('Finn');
  await team.mandate.work(['executor']);
});
afterAll(async () => {
  const verified = await team.mandate.verifyLedger();
  await team.close();
  if (!verified.ok) throw new Error(JSON.stringify(verified));
});

async function attemptOf(handle: DispatchHandle, number: number) {
  const { client, store } = team.mandate;
  const signed = (await store.claims.get(requestIdOf(handle.workflowId)))?.signed;
  return signed && readAttempt(client, effectActivityId(signed.draft, number));
}

describe.concurrent('an activity kind', () => {
  it('gets its receipt from Temporal after the executor was killed', async () => {
    expect(await quick.result()).toMatchObject({ status: 'completed', receipt: { booked: 'Ada' } });
    expect(team.count('Ada')).toBe(1);
  });

  it('completes with a result that came after its timeout, while no executor was running', async () => {
    expect(await late.result()).toMatchObject({ status: 'completed', receipt: { booked: 'Finn' } });
    expect(team.count('Finn')).toBe(1);
  });

  it("that outlives the executor can't be recorded as not having happened", async () => {
    await becomes(slow, 'needs_reconciliation');
    const answer = await reconcile(slow, 'did_not_happen');
    team.release('Ben');

    expect(answer).toMatchObject({ outcome: 'NotUnknown', message: expect.stringContaining('may still happen') });
    expect(await slow.result()).toMatchObject({ status: 'completed', receipt: { booked: 'Ben' } });
    expect(team.count('Ben')).toBe(1);
  });

  it("has an unknown outcome if the user's worker is killed, and doesn't run on the next one", async () => {
    const kill = await team.startWorker('crashing');
    const handle = await team.startBooking('crashing', 'Cem', 15);
    await kill();
    await team.startWorker('crashing');

    await becomes(handle, 'needs_reconciliation');

    expect(await reconcile(handle, 'did_not_happen')).toMatchObject({ isActivityOpen: true });
    expect(await reconcile(handle, 'did_not_happen', { workerDied: true })).toMatchObject({ outcome: 'accepted' });
    expect(team.count('Cem')).toBe(1);
  });

  it('keeps its approval while a killed worker restarts, whatever its timeout and retry policy', async () => {
    await (
      await team.startWorker('restarting')
    )();
    const handle = await team.dispatch('restarting', { employee: 'Dora' }, { timeoutSeconds: 10 });
    await until('a third offer', () => attemptOf(handle, 3));
    await team.startWorker('restarting');

    expect(await handle.result()).toMatchObject({ status: 'completed' });
    expect(team.count('Dora')).toBe(1);
  });

  it("doesn't stay in the queue after a pause", async () => {
    await (
      await team.startWorker('paused')
    )();
    const handle = await team.dispatch('paused', { employee: 'Eli' });
    const { id } = await until('the first offer', () => attemptOf(handle, 1));
    const { client, store } = team.mandate;
    await createMandate(client).pause({ scope: 'tool', tool: 'paused' }, { by: 'olga', reason: 'wrong dates' });

    const { draftId, status, error } = await handle.result();
    const { scheduleTime, scheduleToStartTimeoutMs } = await client.activity.getHandle(id).describe();
    const claimedMs = (await store.requests.get(draftId))!.state.draft!.begunAtMs!;
    expect(status).toBe('completed_with_error');
    expect(error).toEqual(expect.stringContaining('olga paused'));
    expect(scheduleTime!.getTime() + scheduleToStartTimeoutMs!).toBeLessThanOrEqual(claimedMs + 10_000);
  });
});
