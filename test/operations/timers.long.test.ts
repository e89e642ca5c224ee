import { existsSync } from 'node:fs';
import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { withClockAhead } from '../support/clock-ahead.ts';
import { startMandate } from '../support/mandate.ts';
import { aGate, aRunRequest } from '../support/pipelines.ts';
import { RunOnStore } from '../support/run-on-store.ts';
import { until } from '../support/until.ts';

const DAY = 86_400_000;
// Workers look at the clock once a minute.
const PATIENCE_SECONDS = 400;

it('prunes and warns by itself, after the start and again later', async () => {
  const mandate = await startMandate({ roles: ['worker', 'agents'] });
  onTestFinished(() => mandate.stop());
  const { store, folder } = mandate;
  const now = new Date().toISOString();
  const run = new RunOnStore(store, 'ended');
  await run.open(aRunRequest([aGate()]));
  await run.end({ 'stages[0]': { status: 'completed', outputs: {} } }, Date.now());
  const workspace = join(folder, 'workspaces', 'ended');
  await mkdir(workspace, { recursive: true });
  const addSession = (sessionId: string, time: string): Promise<unknown> =>
    store.agentSessions.addAllowedCallCounts([
      { sessionId, folder: '/', startedAt: time, lastCallAt: time, allowed: 1 },
    ]);
  await addSession('claude/old', now);
  await addSession('claude/recent', new Date(Date.now() + 20 * DAY).toISOString());
  await store.globalStops.stopEverything({ orderId: '1', by: 'olga', reason: 'test', time: now });
  const isPruned = async (id: string): Promise<boolean> => (await store.agentSessions.get(id)) === undefined;

  await withClockAhead(31 * DAY, async () => {
    await until('the warning', async () => (await mandate.notified('warnings')).length > 0, PATIENCE_SECONDS);
    await until('the first turn', async () => !existsSync(workspace) && isPruned('claude/old'), PATIENCE_SECONDS);
  });
  expect(await isPruned('claude/recent')).toBe(false);
  await withClockAhead(51 * DAY, () => until('the next turn', () => isPruned('claude/recent'), PATIENCE_SECONDS));
  await mandate.rest();

  expect(await mandate.recorded('warnings')).toEqual(['pause.lasting']);
  expect(await store.ledger.listEntries({ type: 'data.pruned' })).toContainEqual(
    expect.objectContaining({ body: expect.objectContaining({ by: 'retention', workspaces: 1 }) }),
  );
});
