import { Client as TemporalClient, Connection } from '@temporalio/client';
import { afterAll, beforeAll, expect, inject, it, onTestFinished } from 'vitest';
import { createMandate, type Mandate as Client } from '../../../src/client.ts';
import { agentWorkflowId, runWorkflowId } from '../../../src/contract/ids.ts';
import { startEndingOrphanedWork } from '../../../src/worker/orphan-sweep.ts';
import type { BackgroundTask } from '../../../src/worker/role-worker.ts';
import { castVote } from '../../support/cast-vote.ts';
import { startCutProxy, type CutProxy } from '../../support/cut-proxy.ts';
import { startImpatientServer, type OwnServer } from '../../support/impatient-server.ts';
import { openMandate, type Mandate } from '../../support/open-mandate.ts';
import { aGate, anAgentStage, aProposal, aRunRequest, DONE } from '../../support/pipelines.ts';
import { PlainRun } from '../../support/plain-run.ts';
import { until } from '../../support/until.ts';

// In production 4,096 events.
const SUGGESTED_AT = 60;

let server: OwnServer;
let proxy: CutProxy;
let mandate: Mandate;
let client: Client;
beforeAll(async () => {
  server = await startImpatientServer(inject('temporalBinary'), SUGGESTED_AT);
  proxy = await startCutProxy(server.address);
  mandate = await openMandate({ address: proxy.address, namespace: 'default', bundle: inject('workflowBundle') });
  client = createMandate(mandate.client);
});
afterAll(async () => {
  await mandate.stop();
  await proxy.close();
  await server.stop();
});

const ANA = { approvers: [{ id: 'ana' }] };
const BESIDE = {
  kind: 'parallel' as const,
  name: 'both',
  branches: [
    [anAgentStage([aProposal(), 'answer', DONE], { actions: [{ kind: 'ledger_done', approval: ANA }] })],
    [aGate()],
  ],
};

/** Starts a run with a gate and an agent, both started by an earlier execution of its workflow. */
async function continued(): Promise<{ runId: string; requests: readonly string[] }> {
  const { runId } = await client.start(aRunRequest([BESIDE], { items: ['one'] }));
  const requests = await until('both requests', async () => {
    const found = await client.inbox({ run: runId });
    return found.length === 2 && found.map(({ requestId }) => requestId);
  });
  await flood(runId);
  return { runId, requests };
}

/** Sends enough invalid orders to make a history long, and waits for a new one. */
async function flood(runId: string): Promise<void> {
  const run = mandate.client.workflow.getHandle(runWorkflowId(runId));
  const { runId: first } = await run.describe();
  await Promise.all(Array.from({ length: SUGGESTED_AT }, (_, nobody) => run.signal('pause', { nobody })));
  await until('a new history', async () => (await run.describe()).runId !== first);
}

const typesOf = async (runId: string, type: string): Promise<number> =>
  (await mandate.recorded(runId)).filter((each) => each === type).length;

it('continues a run with a long history as new, with its running stages', async () => {
  const { runId, requests } = await continued();
  // Once more, with stages that were adopted before.
  await flood(runId);
  for (const requestId of requests) await castVote(client, requestId, { by: 'ana', verdict: 'approve' });

  expect(await client.result(runId)).toMatchObject({ status: 'completed', effects: [{ status: 'completed' }] });
  expect(await typesOf(runId, 'run.started')).toBe(1);
  expect(await typesOf(runId, 'stage.started')).toBe(3);
});

it('continues in a new history also when only requests have reported to it', async () => {
  const { runId } = await client.start(aRunRequest([aGate()]));
  const run = mandate.client.workflow.getHandle(runWorkflowId(runId));
  const [request] = await until('the request', async () => {
    const found = await client.inbox({ run: runId });
    return found.length === 1 && found;
  });
  const { runId: first } = await run.describe();

  for (let sent = 0; sent < SUGGESTED_AT; sent += 1)
    await run.signal('waiting', { requestId: 'other', text: `${sent}` });
  await until('a new history', async () => (await run.describe()).runId !== first);
  expect(await new PlainRun(run).waitForRequest()).toMatchObject({ digest: request?.digest });
  await run.signal('approve', 'ana');

  expect(await client.result(runId)).toMatchObject({ status: 'completed' });
  expect(await typesOf(runId, 'stage.started')).toBe(1);
});

it('loses no order that comes while it changes from one history to the next', async () => {
  const { runId } = await client.start(aRunRequest([aGate()]));
  // The order must pass while the worker's answers are held.
  const connection = await Connection.connect({ address: server.address });
  onTestFinished(() => connection.close());
  const { workflow } = new TemporalClient({ connection });

  await until('an order during the change', async () => {
    const { runId: execution } = await workflow.getHandle(runWorkflowId(runId)).describe();
    const run = workflow.getHandle(runWorkflowId(runId), execution);
    /** Waits until the history ends with an event. Returns false if the run has continued as new before. */
    async function reaches(
      event: 'timerStartedEventAttributes' | 'workflowTaskStartedEventAttributes',
    ): Promise<boolean> {
      const last = await until(event, async () => {
        const found = (await run.fetchHistory()).events?.at(-1);
        return (found?.[event] ?? found?.workflowExecutionContinuedAsNewEventAttributes) ? found : undefined;
      });
      return Boolean(last[event]);
    }
    await Promise.allSettled(Array.from({ length: SUGGESTED_AT }, (_, nobody) => run.signal('pause', { nobody })));
    // After this timer, the run's next step continues it as new.
    if (!(await reaches('timerStartedEventAttributes'))) return false;
    const release = proxy.hold();
    const isHeld = await reaches('workflowTaskStartedEventAttributes');
    if (isHeld) await run.signal('pause', 'gus');
    release();
    return isHeld;
  });
  await client.operate(runId, { order: 'cancel', by: 'gus' });

  expect((await client.result(runId)).status).toBe('cancelled');
  expect(await typesOf(runId, 'run.paused')).toBe(1);
});

it('still ends the adopted stages when it is revoked', async () => {
  const { runId } = await continued();
  await client.operate(runId, { order: 'revoke', by: 'gus' });

  expect(await client.result(runId)).toMatchObject({
    status: 'revoked',
    agents: [{ status: 'REVOKED' }],
    approvals: [{ status: 'cancelled' }, { status: 'cancelled' }],
  });
});

const startSweeping = (): BackgroundTask =>
  startEndingOrphanedWork({
    workflows: mandate.client.workflow,
    store: mandate.store,
    everyMs: 200,
    onTrouble: () => undefined,
  });

it('that is terminated has its stages ended by the sweep', async () => {
  const { runId } = await continued();
  await mandate.client.workflow.getHandle(runWorkflowId(runId)).terminate('terminated by a test');
  const sweep = startSweeping();
  const agent = mandate.client.workflow.getHandle(agentWorkflowId(runId, 'work'));

  expect(await agent.result()).toMatchObject({ status: 'FAILED', effects: [{ status: 'cancelled' }] });
  await until('the end of the requests', async () => (await client.inbox({ run: runId })).length === 0);
  await sweep.stop();
  expect((await client.show(runId)).status).toBe('cancelled');
});

it('that is terminated with its agents leaves nothing of them that people could still approve', async () => {
  const { runId } = await client.start(aRunRequest([BESIDE], { items: ['one'] }));
  await until('both requests', async () => (await client.inbox({ run: runId })).length === 2);
  const agent = agentWorkflowId(runId, 'work');
  for (const id of [runWorkflowId(runId), agent]) {
    await mandate.client.workflow.getHandle(id).terminate('terminated by a test');
  }
  const sweep = startSweeping();

  await until('the end of the run', async () => (await client.show(runId)).status === 'cancelled');
  await until('the end of the requests', async () => (await client.inbox({ run: runId })).length === 0);
  await sweep.stop();
  expect((await mandate.store.agents.get(agent))?.status).toBe('FAILED');
});
