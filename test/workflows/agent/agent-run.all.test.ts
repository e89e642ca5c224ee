import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { createMandate, type Mandate as Client } from '../../../src/client.ts';
import { agentWorkflowId } from '../../../src/contract/ids.ts';
import type { Json } from '../../../src/contract/json.ts';
import { castVote } from '../../support/cast-vote.ts';
import { withEnoughTime } from '../../support/enough-time.ts';
import { startMandate, type Mandate } from '../../support/mandate.ts';
import { anAgentStage, aProposal, aRunRequest, DONE } from '../../support/pipelines.ts';
import { until } from '../../support/until.ts';

let mandate: Mandate;
let client: Client;
beforeAll(async () => {
  mandate = await startMandate();
  client = createMandate(mandate.client);
});
afterAll(async () => mandate.stop());

const ANA = { actions: [{ kind: 'ledger_done' as const, approval: { approvers: [{ id: 'ana' }] } }] };

describe('an agent that waits for people', () => {
  it('has as much time as they take: only its own work is counted', async () => {
    const stage = anAgentStage([aProposal(), 'answer', DONE], ANA);
    await withEnoughTime(async (timeoutSeconds) => {
      const startedMs = Date.now();
      const { runId } = await client.start(
        aRunRequest([{ ...stage, agent: { ...stage.agent, timeoutSeconds } }], { items: ['one'] }),
      );
      const request = await until('a request, or the end', async () =>
        (await client.show(runId)).endedAt === undefined ? (await client.inbox({ run: runId }))[0] : 'ended',
      );
      const waitMs = request === 'ended' ? 0 : timeoutSeconds * 1_000 + 500;
      await sleep(waitMs);
      if (request !== 'ended') await castVote(client, request.requestId, { by: 'ana', verdict: 'approve' });
      const report = await client.result(runId);
      const wasSlow = Date.now() - startedMs - waitMs >= timeoutSeconds * 1_000;
      if (report.status !== 'completed' && wasSlow) return false;

      expect(report).toMatchObject({ status: 'completed', effects: [{ status: 'completed' }] });
      return true;
    });
  });
});

describe('a proposal', () => {
  it('as deep as an action may be is recorded like any other', async () => {
    let deep: Json = 1;
    for (let depth = 0; depth < 100; depth += 1) deep = [deep];
    const action = { kind: 'webhook', target: { url: 'https://a.example' }, payload: { deep } };
    const { runId } = await client.start(aRunRequest([anAgentStage([aProposal({ action }), 'answer', DONE])]));

    expect(await client.result(runId)).toMatchObject({
      status: 'completed',
      violations: [{ type: 'FORBIDDEN_ACTION', response: 'warn' }],
    });
    expect(await mandate.store.ledger.listEntries({ run: runId, type: 'proposal.refused' })).toMatchObject([
      { body: { action } },
    ]);
  });

  it('too large to be put before people is refused before anything keeps it', async () => {
    const twelve = Array.from({ length: 12 }, () => ['large:900000', 'answer']).flat();
    const stage = anAgentStage([...twelve, DONE], ANA);
    const { runId } = await client.start(aRunRequest([stage], { items: ['one'] }));

    expect(await client.result(runId)).toMatchObject({ status: 'completed', effects: [] });
    const { historySize } = await mandate.client.workflow.getHandle(agentWorkflowId(runId, 'work')).describe();
    expect(historySize).toBeLessThan(100_000);
  });
});
