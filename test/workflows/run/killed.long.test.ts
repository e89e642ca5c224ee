import { afterAll, beforeAll, expect, it } from 'vitest';
import { createMandate, type Mandate as Client, type RunRequest } from '../../../src/client.ts';
import { runWorkflowId } from '../../../src/contract/ids.ts';
import { startMandate, type Mandate } from '../../support/mandate.ts';
import { aGate, anAgentStage, aProposal, aRunRequest, DONE } from '../../support/pipelines.ts';
import { reset, resetPoints } from '../../support/resets.ts';
import { startChildWorker } from '../../support/start-child-worker.ts';
import { until } from '../../support/until.ts';

let mandate: Mandate;
let client: Client;
beforeAll(async () => {
  mandate = await startMandate({ roles: ['agents', 'executor'] });
  client = createMandate(mandate.client);
});
afterAll(async () => mandate.stop());

/** Four branches, each with an item that is closed after ana's approval, followed by a gate. */
function ofBranches(): RunRequest {
  const items = ['a', 'b', 'c', 'd'];
  const branches = items.map((item) => {
    const action = { kind: 'ledger_done', target: { item }, payload: {} };
    const rule = { kind: 'ledger_done' as const, approval: { approvers: [{ id: 'ana' }] } };
    const closes = anAgentStage([aProposal({ action }), 'answer', DONE], { name: `close-${item}`, actions: [rule] });
    return [closes, { ...aGate(), name: `gate-${item}` }];
  });
  return aRunRequest([{ kind: 'parallel', name: 'all', branches }], { items });
}

async function decideNext(runId: string, decided: Set<string>): Promise<void> {
  const requestId = await until('a request', async () =>
    (await mandate.store.requests.listInbox({ run: runId, limit: 100 }))
      .map((item) => item.requestId)
      .find((id) => !decided.has(id)),
  );
  decided.add(requestId);
  const { state } = (await mandate.store.requests.get(requestId)) ?? {};
  await mandate.client.workflow.getHandle(state?.workflowId ?? '').signal('approve', 'ana');
}

it('starts and ends each stage of a run with branches once, even if its worker is killed or it is reset', async () => {
  let victim = await startChildWorker(mandate, { roles: ['worker'] });
  try {
    const { runId } = await client.start(ofBranches());
    const decided = new Set<string>();
    for (let step = 0; step < 8; step += 1) {
      await decideNext(runId, decided);
      if (step % 3 !== 2) continue;
      await victim.kill();
      victim = await startChildWorker(mandate, { roles: ['worker'] });
      const handle = mandate.client.workflow.getHandle(runWorkflowId(runId));
      const { runId: execution } = await handle.describe();
      const [first = 0] = await resetPoints(handle);
      await reset(mandate, handle, execution, first);
    }

    const report = await client.result(runId);
    expect(report.status).toBe('completed');
    expect(report.effects.map(({ status }) => status)).toEqual(Array(4).fill('completed'));
    const types = await mandate.recorded(runId);
    expect(types.filter((type) => type === 'stage.started')).toHaveLength(9);
    expect(types.filter((type) => type === 'stage.ended')).toHaveLength(9);
    expect(types.filter((type) => type === 'effect.claimed')).toHaveLength(4);
    expect(await mandate.verifyLedger()).toMatchObject({ ok: true });
  } finally {
    await victim.kill();
  }
});
