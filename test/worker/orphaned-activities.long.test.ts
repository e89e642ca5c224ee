import { afterAll, beforeAll, expect, it } from 'vitest';
import { createMandate } from '../../src/client.ts';
import { agentWorkflowId } from '../../src/contract/ids.ts';
import { failOrphanedActivities } from '../../src/worker/orphaned-activities.ts';
import { castVote } from '../support/cast-vote.ts';
import { startMandate, type Mandate } from '../support/mandate.ts';
import { anAgentStage, aProposal, aRunRequest, DONE } from '../support/pipelines.ts';
import { startChildWorker } from '../support/start-child-worker.ts';
import { until } from '../support/until.ts';

let mandate: Mandate;
beforeAll(async () => {
  mandate = await startMandate({ roles: ['worker'] });
});
afterAll(async () => mandate.stop());

it('goes on at once where a process of this machine has left it, and not after its time-out', async () => {
  const client = createMandate(mandate.client);
  const victim = await startChildWorker(mandate, { roles: ['agents'] });
  const stage = anAgentStage([aProposal(), 'answer', DONE], {
    actions: [{ kind: 'ledger_done', approval: { approvers: [{ id: 'ana' }] } }],
  });
  const request = aRunRequest([{ ...stage, agent: { ...stage.agent, repeatable: true } }], { items: ['one'] });
  const { runId } = await client.start(request);
  const requestId = await until('a request', async () => (await client.inbox({ run: runId }))[0]?.requestId);
  // Busy servers list running activities late.
  await until('the agent to be listed', async () => {
    const { count } = await mandate.client.workflow.count('WorkflowType = "agentRun" AND ExecutionStatus = "Running"');
    return count === 1;
  });
  await victim.kill();

  await failOrphanedActivities(mandate.client, new AbortController().signal);

  const { raw } = await mandate.client.workflow.getHandle(agentWorkflowId(runId, 'work')).describe();
  expect(raw.pendingActivities?.[0]?.lastFailure?.message).toBe(
    "The agents' worker was killed. Mandate restarts only agents that may run twice (repeatable: true in the pipeline). For other agents, start a new run.",
  );
  await mandate.work(['agents', 'executor']);
  await castVote(client, requestId, { by: 'ana', verdict: 'approve' });
  expect(await client.result(runId)).toMatchObject({ status: 'completed' });
});
