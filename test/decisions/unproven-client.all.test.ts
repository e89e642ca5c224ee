import { randomUUID } from 'node:crypto';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, inject, it } from 'vitest';
import { z } from 'zod';
import { createMandate } from '../../src/client.ts';
import type { RunRequest } from '../../src/contract/run/run.ts';
import { defineKind } from '../../src/kinds/define-kind.ts';
import { openStore } from '../../src/store/open.ts';
import type { TestMandate, TestRun } from '../../src/testing.ts';
import { startWithWorkflows } from '../../src/testing/start.ts';
import { aMandate, grantIn } from '../support/mandates.ts';
import { aGate, anAgentStage, aProposal, aRunRequest, DONE } from '../support/pipelines.ts';

const done: string[] = [];
const kind = defineKind({
  target: z.strictObject({ id: z.string() }),
  payload: z.strictObject({}),
  undo: 'yes',
  summarize: ({ id }) => `Change ${id}`,
  execute: async ({ target }) => {
    done.push(target.id);
    return { happened: {} };
  },
});
const LEA = { approvers: [{ id: 'lea' }] };

let mandate: TestMandate;

beforeAll(async () => {
  const rules = { text: 'version: 2\nallow: [{ tool: add_tag }]\nask: [{ tool: close, approvers: [lea] }]' };
  const kinds = { add_note: kind, add_tag: kind };
  const options = { kinds, rules, people: ['lea', 'gus'], requireProofs: true, timeoutSeconds: 120 };
  mandate = await startWithWorkflows(options, { codePath: inject('workflowBundle') });
});
afterAll(() => mandate?.close());

function aJob(approval: unknown, name = 'add_note') {
  const id = randomUUID();
  const action = { kind: name, target: { id }, payload: {} };
  const stage = anAgentStage([aProposal({ action }), 'answer', DONE], {
    actions: [{ kind: name, approval: approval as 'none' }],
  });
  return { id, action, stage, request: { ...aRunRequest([stage]), requester: 'gus' } };
}

async function startUnproven(input: RunRequest | object): Promise<TestRun> {
  const workflowId = randomUUID();
  await mandate.client.workflow.start('governedRun', { taskQueue: 'mandate', workflowId, args: [input] });
  return mandate.getRun(workflowId);
}

describe('where proofs are required, a client without a token', () => {
  it.each([
    ['"approval: none"', 'none', 'add_note'],
    ['an allow rule', 'rules', 'add_tag'],
  ])('gets no action through %s, unlike a proven one', async (_how, approval, name) => {
    const [unproven, proven] = [aJob(approval, name), aJob(approval, name)];
    const { effects } = await (await startUnproven(unproven.request)).result();
    const report = await (await mandate.start({ pipeline: proven.request.pipeline, requester: 'gus' })).result();

    expect(effects).toMatchObject([{ status: 'rejected', error: expect.stringContaining('mandate prove start') }]);
    expect(done).not.toContain(unproven.id);
    expect(done).toContain(proven.id);
    expect(report.approvals).toEqual([]);
  });

  it('gets its action after one proven approval', async () => {
    const { id, request } = aJob(LEA);
    const run = await startUnproven(request);
    await (await run.waitForRequest()).approve('lea');

    expect((await run.result()).approvals).toHaveLength(1);
    expect(done).toContain(id);
  });

  it('gets none through a timeout, or by approving as the requester that it names', async () => {
    const approval = { approvers: [{ id: 'gus' }], rule: { requesterMayDecide: true } };
    const { id, request } = aJob({ ...approval, timeoutSeconds: 3_600, onTimeout: 'approve' });
    const run = await startUnproven(request);
    const asked = await run.waitForRequest();
    await asked.skipTime('2h');
    await run.result();

    const other = aJob(approval);
    const second = await startUnproven(other.request);
    const { requestId, digest } = await second.waitForRequest();
    const answer = await createMandate(mandate.client).decide(requestId, { verdict: 'approve', digest, by: 'gus' });

    expect(answer).toMatchObject({ outcome: 'NotAnApprover' });
    expect(done).not.toContain(id);
    expect(done).not.toContain(other.id);
  });

  it("gets none through an agent's standing approval", async () => {
    const { id, stage, request } = aJob(LEA);
    const store = await openStore({ file: join(mandate.dataFolder, 'mandate.db') });
    const scope = { kinds: ['add_note'], agents: [stage.agent.id], targets: [{ id }] };
    await grantIn(store, aMandate({}, scope));
    await store.close();
    const run = await startUnproven(request);
    const isOver = await Promise.race([run.waitForRequest().then(() => false), run.result().then(() => true)]);

    expect(isOver).toBe(false);
    expect(done).not.toContain(id);
  });

  it('gets none by starting the action itself', async () => {
    const { id, action } = aJob('none');
    const input = { draftId: id, action, agent: 'clerk', run: id, requester: 'gus', approval: 'none' };
    const options = { taskQueue: 'mandate', workflowId: `action/${id}`, args: [input] };

    expect(await mandate.client.workflow.execute('action', options)).toMatchObject({ status: 'rejected' });
    expect(done).not.toContain(id);
  });

  it("gets none by continuing someone's proven run", async () => {
    const { id, stage } = aJob('none');
    const { pipeline } = aRunRequest([aGate(LEA), stage]);
    const first = await mandate.start({ pipeline, requester: 'gus' });
    await (await first.waitForRequest()).approve('lea');
    await first.result();
    await (await startUnproven({ of: first.runId, from: stage.name, requester: 'gus' })).result();

    expect(done.filter((each) => each === id)).toHaveLength(1);
  });
});
