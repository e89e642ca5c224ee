import type { WorkflowHandle } from '@temporalio/client';
import { RawValue } from '@temporalio/common';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { newId } from '../../src/lib/new-id.ts';
import { createMandate } from '../../src/client.ts';
import { agentWorkflowId, runWorkflowId } from '../../src/contract/ids.ts';
import { aRequest, ask, eventsOf } from '../support/ask.ts';
import { castVote } from '../support/cast-vote.ts';
import { aDispatch, startDispatch } from '../support/dispatches.ts';
import { startMandate, type Mandate } from '../support/mandate.ts';
import { aGate, anAgentStage, aRunRequest } from '../support/pipelines.ts';
import { until } from '../support/until.ts';

const SECRET = `whsec_${Buffer.alloc(24, 7).toString('base64')}`;

let mandate: Mandate;
beforeAll(async () => {
  // So that the executor takes the target, and people are asked.
  mandate = await startMandate({
    env: { MANDATE_WEBHOOK_URLS: 'https://example.com/', MANDATE_WEBHOOK_SECRET: SECRET },
  });
});
afterAll(async () => mandate.stop());

const utf8 = (text: string): Uint8Array => new TextEncoder().encode(text);

async function recorded(run: string, type: string): Promise<Record<string, unknown>[]> {
  const entries = await mandate.store.ledger.listEntries({ run });
  return entries.filter((entry) => entry.type === type).map(({ body }) => body);
}

async function expectNoFailedTask(handle: WorkflowHandle): Promise<void> {
  expect(await eventsOf(handle)).not.toContain('workflowTaskFailedEventAttributes');
}

// The first is deeper than the stack allows, the second fills a decision.
describe.each([60_000, 120_000])('data with a depth of %i', (depth) => {
  /** The same value with nested lists instead of "DEEP". No converter could create this payload. */
  function deep(value: unknown): RawValue {
    const nested = '['.repeat(depth) + ']'.repeat(depth);
    const data = utf8(JSON.stringify(value).replace('"DEEP"', nested));
    return RawValue.fromPayload({ metadata: { encoding: utf8('json/plain') }, data });
  }

  const DECISION = { by: 'ana', edits: { a: 'DEEP' } };

  it.each([
    ['approve', DECISION, /nested more than 1000 levels deep/],
    ['reject', { by: 'DEEP', reason: 'no' }, /nested more than 1000 levels deep/],
    ['approve', 'DEEP', /nested more than 1000 levels deep/],
    ['supersede', { by: 'gus', requestId: 'DEEP' }, /"supersede" needs/],
  ])('is refused as a signal %s, and the next decision counts', async (signal, payload, message) => {
    const handle = await ask(mandate.client, { editable: ['a'] });

    await handle.signal(signal, deep(payload));
    await handle.signal('approve', 'ben');

    expect(await handle.result()).toMatchObject({ status: 'approved', decisions: [{ by: 'ben' }] });
    expect(await recorded(handle.workflowId, 'approval.refused')).toMatchObject([
      { outcome: 'Invalid', message: expect.stringMatching(message) },
    ]);
    await expectNoFailedTask(handle);
  });

  it('is refused as an update, and the next one counts', async () => {
    const handle = await ask(mandate.client, { editable: ['a'] });
    const decide = (decision: unknown): Promise<unknown> => handle.executeUpdate('decide', { args: [decision] });

    expect(await decide(deep({ ...DECISION, verdict: 'approve' }))).toMatchObject({
      outcome: 'Invalid',
      message: expect.stringMatching(/nested more than 1000 levels deep/),
    });
    expect(await decide({ by: 'ben', verdict: 'approve' })).toMatchObject({ outcome: 'accepted' });
    await expectNoFailedTask(handle);
  });

  it('neither pauses, resumes nor revokes a run', async () => {
    const client = createMandate(mandate.client);
    const { runId } = await client.start(aRunRequest([aGate()]));
    const handle = mandate.client.workflow.getHandle(runWorkflowId(runId));

    for (const signal of ['pause', 'resume', 'revoke']) {
      await handle.signal(signal, deep({ by: 'ops', reason: 'DEEP' }));
    }
    const requestId = await until('a request', async () => (await client.show(runId)).waitingForRequests[0]);
    await castVote(client, requestId, { by: 'ana', verdict: 'approve' });

    expect(await client.result(runId)).toMatchObject({ status: 'completed' });
    expect((await recorded(runId, 'message.refused')).map(({ message }) => message)).toEqual([
      'pause',
      'resume',
      'revoke',
    ]);
    await expectNoFailedTask(handle);
  });

  it('settles no draft', async () => {
    const handle = await startDispatch(mandate.client, aDispatch('https://example.com/hook'));
    const reconcile = (payload: unknown): Promise<unknown> => handle.executeUpdate('reconcile', { args: [payload] });

    const refused = await reconcile(deep({ by: 'olga', outcome: 'did_not_happen', reason: 'DEEP' }));
    const next = await reconcile({ by: 'olga', outcome: 'did_not_happen' });

    expect([refused, next]).toMatchObject([{ outcome: 'Invalid' }, { outcome: 'NotUnknown' }]);
    await handle.cancel();
    await expectNoFailedTask(handle);
  });

  it('is nothing to an agent, which takes no messages', async () => {
    const { runId } = await createMandate(mandate.client).start(aRunRequest([anAgentStage(['wait'])]));
    const handle = mandate.client.workflow.getHandle(agentWorkflowId(runId, 'work'));
    await until('the agent', async () => (await recorded(runId, 'phase.entered')).length > 0);

    await handle.signal('revoke', deep({ by: 'ops', reason: 'DEEP' }));
    await mandate.client.workflow.getHandle(runWorkflowId(runId)).cancel();

    expect(await handle.result()).toMatchObject({ status: 'FAILED' });
    await expectNoFailedTask(handle);
  });

  const action = { kind: 'note', target: {}, payload: { a: 'DEEP' } };
  it.each([
    ['approval', 'approval', aRequest({ action })],
    ['approval', 'approval', aRequest({ title: 'DEEP' })],
    ['approval', 'approval', 'DEEP'],
    ['action', 'action', { ...aDispatch('https://example.com/hook'), action: { ...action, kind: 'webhook' } }],
    ['agentRun', 'agent', { stage: 'DEEP' }],
    ['governedRun', 'run', { ...aRunRequest([aGate()]), inputs: { a: 'DEEP' } }],
    ['governedRun', 'run', { pipeline: 'DEEP', requester: 'gus' }],
    ['reply', 'reply', { evidence: 'DEEP' }],
  ])('is no input of %s', async (type, prefix, input) => {
    const handle = await mandate.client.workflow.start(type, {
      taskQueue: 'mandate',
      workflowId: `${prefix}/${newId()}`,
      args: [deep(input)],
    });

    await expect(handle.result()).rejects.toMatchObject({ cause: { type: 'InvalidInput' } });
    await expectNoFailedTask(handle);
  });
});
