import { randomUUID } from 'node:crypto';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { tryRecordingWorkflowEnd } from '../../../src/activities/recovery/record-end.ts';
import { actionWorkflowId } from '../../../src/contract/ids.ts';
import { createEmptyChanges } from '../../../src/policy/approval/request-state.ts';
import { NO_ANSWER } from '../../../src/store/approval/requests.ts';
import { CallWorld } from '../../support/call-world.ts';
import { castVote } from '../../support/cast-vote.ts';
import { findColumns, IBAN, pruneContent } from '../../support/erasure.ts';
import { showEntry, showRequest } from '../../support/shown-reasons.ts';
import { until } from '../../support/until.ts';

const BECAUSE = 'an approval is required by the works council';
const RULES = `
version: 2
approvers: [ana]
allow: [{ tool: 'remove_*' }]
ask:
  - { tool: hire, because: ${BECAUSE} }
  - { tool: refund, editable: [amount] }
deny:
  - { tool: refund, when: input.amount > 900, because: edited arguments need other approvers in Berlin }
  - { tool: fire, because: ${BECAUSE} }
`;

let world: CallWorld;
beforeAll(async () => {
  world = await CallWorld.start({ rules: RULES });
});
afterAll(() => world.stop());

async function send(tool: string) {
  const call = { session: randomUUID(), attempt: randomUUID(), tool, input: { amount: 90 } };
  const { id = '', status } = await world.call(call);
  if (status === 'waiting')
    await until('the request', async () => (await world.mandate.store.requests.get(id))?.state.question);
  return { ...call, call, id };
}

/** Each call has its own tool, so that no circuit breaker opens. */
async function fail(error: string, outcome: 'failed' | 'unknown' = 'failed') {
  const sent = await send(`remove_${randomUUID().slice(0, 8)}`);
  await world.report(sent.id, { attempt: sent.attempt, outcome, error });
  return sent;
}

async function showEntries(session: string): Promise<string[]> {
  const entries = await world.mandate.store.ledger.listEntries({ run: `session/support/${session}` });
  return entries.map(showEntry);
}

describe("a tool's error", () => {
  it.each([
    'The backup of the account failed, so nothing was deleted',
    'Rejected by the bank: Request changes: use another card',
    'Rule 7 now denies this call: the account is closed',
  ])('is shown as written: %s', async (error) => {
    const { id, session } = await fail(error);

    expect(await showRequest(world.mandate.store, id)).toMatchObject({ outcome: `Failed: ${error}` });
    expect(await showEntries(session)).toContain(error);
  });

  it("doesn't mark its claim as lost in a restore", async () => {
    const error = 'The database was restored to a time before an earlier execution of this call.';
    const { id, attempt } = await fail(error, 'unknown');

    await world.report(id, { attempt, outcome: 'failed', unstarted: true });

    expect(await world.client.draft(id)).toMatchObject({ isInterrupted: true });
  });
});

describe("a rule's reason", () => {
  it('is shown as written in a request and in the ledger', async () => {
    const [asked, denied] = [await send('hire'), await send('fire')];

    const { why } = await showRequest(world.mandate.store, asked.id);
    expect(why).toBe('An approval is required by the works council.');
    expect(await showEntries(asked.session)).toContain(BECAUSE);
    expect(await showEntries(denied.session)).toContain(BECAUSE);
  });

  it('is passed on as written if it refuses an edit', async () => {
    const { id } = await send('refund');

    const answer = await world.client.decide(id, { by: 'ana', verdict: 'approve', edits: { amount: 901 } });

    const because = 'edited arguments need other approvers in Berlin';
    expect(answer).toMatchObject({ refusedEdit: { because, grounds: { code: 'other' } } });
  });
});

it.each([
  'we already paid (in request A-17)',
  'too much; Rejected by ben: last week',
  'the approval was taken back by the customer',
])("restores an approver's rejection as it was given: %s", async (reason) => {
  const { store, client } = world.mandate;
  const { id, call } = await send('refund');
  const { state } = (await store.requests.get(id))!;
  await castVote(world.client, id, { by: 'ana', verdict: 'reject', reason });
  await client.workflow.getHandle(actionWorkflowId(id)).result();
  await world.client.askAgain(id, { by: 'ana' });
  const backup = { ...NO_ANSWER, state, changes: createEmptyChanges() };
  await store.requests.updateRequest({ id, call: 'set back', nowMs: Date.now() }, () => backup);

  const limits = { limits: undefined, perAgent: undefined };
  await tryRecordingWorkflowEnd(actionWorkflowId(id), { workflows: client.workflow, store, limits });

  expect(await showRequest(store, id)).toMatchObject({ outcome: `Rejected by ana: ${reason}`, verdicts: ['reject'] });
  expect(await world.call({ ...call, attempt: randomUUID() })).toMatchObject({ status: 'rejected' });
});

it("erases the values beside a sentence, and a tool's error whatever it says", async () => {
  const away = 'Mandate could not reach its Temporal server, so the tool was not started.';
  await fail(away);
  for (const reason of [IBAN, 'reworded'])
    await world.call({ session: 'twice', tool: 'refund', input: { amount: 90, reason }, remarks: true });
  const open = await until('both requests', async () => {
    const rows = await world.client.inbox({ run: 'session/support/twice' });
    return rows.length === 2 && rows;
  });
  for (const { requestId } of open) {
    await castVote(world.client, requestId, { by: 'ana', verdict: 'reject', reason: 'no' });
    await world.mandate.client.workflow.getHandle(actionWorkflowId(requestId)).result();
  }
  const { id } = await send('refund');
  await castVote(world.client, id, { by: 'ana', verdict: 'reject', reason: `${IBAN} is wrong` });
  await world.mandate.client.workflow.getHandle(actionWorkflowId(id)).result();
  expect(await findColumns(world.mandate, IBAN)).toContain('requests.state');

  await pruneContent(world.mandate);

  expect(await findColumns(world.mandate, IBAN)).toEqual([]);
  expect(await findColumns(world.mandate, away)).toEqual([]);
});
