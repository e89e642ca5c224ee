import { afterAll, beforeAll, expect, it } from 'vitest';
import { createMandate } from '../../../src/client.ts';
import { castVote } from '../../support/cast-vote.ts';
import { startMandate, type Mandate } from '../../support/mandate.ts';
import { anAgentStage, aProposal, aRunRequest, DONE } from '../../support/pipelines.ts';
import { until } from '../../support/until.ts';

let mandate: Mandate;
beforeAll(async () => {
  mandate = await startMandate();
});
afterAll(() => mandate.stop());

const ACTION = { kind: 'ledger_done', target: { item: 'one' }, payload: { note: 'done' } };

it.each([
  ['the action that an approver edited', { note: 'checked' }, { ...ACTION, payload: { note: 'checked' } }],
  ['no action if it was approved as proposed', {}, undefined],
])('answers the agent with %s', async (_what, edits, edited) => {
  const client = createMandate(mandate.client);
  const stage = anAgentStage([aProposal({ action: ACTION }), 'answer', DONE], {
    actions: [{ kind: 'ledger_done', approval: { approvers: [{ id: 'ana' }], editable: ['note'] } }],
  });
  const { runId } = await client.start(aRunRequest([stage], { items: ['one'] }));
  const requestId = await until('a request', async () => (await client.inbox({ run: runId }))[0]?.requestId);

  await castVote(client, requestId, { by: 'ana', verdict: 'approve', edits });

  await client.result(runId);
  const [answer] = await mandate.store.outputs.list({ run: runId });
  const line = answer?.content as { content: { outcome: string; edited?: unknown } };
  expect(line.content.outcome).toBe('completed');
  expect(line.content.edited).toEqual(edited);
  const outcome = await mandate.client.workflow.getHandle(`action/${requestId}`).result();
  expect(outcome.edited).toEqual(edited);
});
