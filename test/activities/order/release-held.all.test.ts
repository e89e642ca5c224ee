import { randomUUID } from 'node:crypto';
import { Connection, WorkflowClient } from '@temporalio/client';
import { expect, inject, it, onTestFinished } from 'vitest';
import { buildDraftUpdate } from '../../../src/activities/approval/request-change.ts';
import { watchEndedHolds } from '../../../src/activities/order/release-held.ts';
import { MODEL_CALL } from '../../../src/policy/agent/read-wait.ts';
import { deferExecution } from '../../../src/policy/dispatch/draft-delays.ts';
import type { Store } from '../../../src/store/open.ts';
import { describeOnEachDatabase, openFresh } from '../../support/databases.ts';
import { executeAction } from '../../support/executed-action.ts';
import { STALLED_AGENT, stallAgent } from '../../support/stalled-agent.ts';

const order = () => ({ orderId: randomUUID(), by: 'olga', reason: 'a drill', time: new Date().toISOString() });

async function holdAction(store: Store): Promise<void> {
  const nowMs = Date.now();
  const id = await executeAction(store, {}, { proposed: new Date(nowMs).toISOString() });
  await store.requests.updateRequest({ id, call: 'defer', nowMs }, (current) =>
    buildDraftUpdate(current!.state, nowMs, (draft) => deferExecution(draft, { result: 'frozen', error: '' }, nowMs)),
  );
}

describeOnEachDatabase('held work', (fresh) => {
  it('stops waiting for a pause once the last one that holds it has ended', async () => {
    const store = await openFresh(fresh);
    const connection = await Connection.connect({ address: inject('temporalAddress') });
    onTestFinished(() => connection.close());
    const release = watchEndedHolds(store, new WorkflowClient({ connection, namespace: 'pool-1' }));
    await holdAction(store);
    const readWait = { code: 'read_paused', tool: MODEL_CALL, seenAtMs: Date.now() } as const;
    await stallAgent(store, { stall: 'read_paused', readWait });
    await store.globalStops.stopEverything(order());
    await store.pauses.pause({ scope: 'agent', agent: 'packer' }, order());
    const look = async () => {
      await release();
      const { waiting } = await store.readStatus(Date.now());
      return { actions: waiting.pause.count, stall: (await store.agents.get(STALLED_AGENT))?.workflowTurn?.stall };
    };

    await store.globalStops.resumeNextStep(order());
    await store.globalStops.resumeNextStep(order());
    expect(await look()).toEqual({ actions: 1, stall: 'read_paused' });
    await store.globalStops.resumeNextStep(order());
    expect(await look()).toEqual({ actions: 1, stall: undefined });
    await store.pauses.resume({ scope: 'agent', agent: 'packer' }, order());
    expect(await look()).toEqual({ actions: 0, stall: undefined });
  });
});
