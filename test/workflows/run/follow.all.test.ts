import { Client, Connection } from '@temporalio/client';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { createMandate, type RunEvent } from '../../../src/client.ts';
import { castVote } from '../../support/cast-vote.ts';
import { startCutProxy } from '../../support/cut-proxy.ts';
import { startMandate, type Mandate } from '../../support/mandate.ts';
import { aGate, aRunRequest } from '../../support/pipelines.ts';
import { RunOnStore } from '../../support/run-on-store.ts';

let there: Mandate;
beforeAll(async () => {
  there = await startMandate({ roles: ['worker'] });
});
afterAll(() => there.stop());

it('a run is followed to its end, and a lost connection leaves no gap and repeats nothing', async () => {
  const direct = createMandate(there.client);
  const { runId } = await direct.start(aRunRequest([aGate()]));
  const proxy = await startCutProxy(there.address);
  // Without Temporal's own retries, which take 20 seconds to give up.
  const connection = await Connection.connect({ address: proxy.address, interceptors: [] });
  const far = createMandate(new Client({ connection, namespace: there.namespace }));
  const troubles: unknown[] = [];
  const onTrouble = (trouble: unknown): void => {
    troubles.push(trouble);
    proxy.mend();
  };

  const events: RunEvent[] = [];
  for await (const event of far.follow(runId, { onTrouble })) {
    events.push(event);
    if (event.type !== 'approval.requested') continue;
    proxy.cut();
    await castVote(direct, event.body.requestId, { by: 'ana', verdict: 'approve' });
  }

  const recorded = await there.store.ledger.listEntries({ run: runId });
  const upToTheEnd = recorded.slice(0, recorded.findIndex(({ type }) => type === 'run.ended') + 1);
  expect(events.map(({ position }) => position)).toEqual(upToTheEnd.map(({ position }) => position));
  expect(troubles.length).toBeGreaterThan(0);
  await proxy.close();
});

it('continues after the given event, and ends with the run', async () => {
  const mandate = createMandate(there.client);
  const { runId } = await mandate.start(aRunRequest([aGate()]));
  const types = async (after: number): Promise<string[]> => {
    const found: string[] = [];
    for await (const { type } of mandate.follow(runId, { after })) found.push(type);
    return found;
  };
  let asked = 0;
  for await (const event of mandate.follow(runId)) {
    if (event.type !== 'approval.requested') continue;
    asked = event.position;
    await castVote(mandate, event.body.requestId, { by: 'ana', verdict: 'approve' });
  }

  expect(await types(asked)).toEqual(['approval.decision', 'approval.ended', 'stage.ended', 'run.ended']);
  const last = (await there.store.ledger.listEntries({ run: runId })).at(-1)?.position ?? 0;
  expect(await types(last)).toEqual([]);
});

it('is left when its signal says so, with its reason', async () => {
  const mandate = createMandate(there.client);
  const { runId } = await mandate.start(aRunRequest([aGate()]));
  const leaving = new AbortController();
  const follow = async (): Promise<void> => {
    for await (const { type } of mandate.follow(runId, { signal: leaving.signal })) {
      if (type === 'approval.requested') setTimeout(() => leaving.abort(new Error('enough')), 100);
    }
  };

  await expect(follow()).rejects.toThrow('enough');
});

it('returns the report of an ended run whose workflow Temporal has deleted', async () => {
  const run = new RunOnStore(there.store, 'old');
  await run.open(aRunRequest([aGate()]));
  await run.end({ 'stages[0]': { status: 'completed' } });

  expect(await createMandate(there.client).result('old')).toMatchObject({ runId: 'old', status: 'completed' });
});
