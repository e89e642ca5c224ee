import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { createMandate, proveDecision, type Mandate as MandateClient } from '../../../src/client.ts';
import { digestOf } from '../../../src/contract/canonical.ts';
import { requestIdOf } from '../../../src/contract/ids.ts';
import { updates } from '../../../src/workflows/messages.ts';
import { aRequest, ask, decideWith, eventsOf, signalRaw } from '../../support/ask.ts';
import { castVote } from '../../support/cast-vote.ts';
import { aDispatch, startDispatch } from '../../support/dispatches.ts';
import { withEnoughTime } from '../../support/enough-time.ts';
import { startMandate, type Mandate } from '../../support/mandate.ts';
import { tokenFor } from '../../support/tokens.ts';
import { until } from '../../support/until.ts';

// The tests of the activities cover who may decide and what a decision changes.

let mandate: Mandate;
let client: MandateClient;
beforeAll(async () => {
  mandate = await startMandate({ roles: ['worker'] });
  client = createMandate(mandate.client);
});
afterAll(async () => mandate.stop());

it('accepts decisions of any client, and keeps secrets out of its history', async () => {
  const token = await tokenFor(mandate.store, 'ana');
  const handle = await ask(mandate.client, { rule: { quorum: 2 } });
  const { requestId, digest, workflowId } = await client.request(requestIdOf(handle.workflowId));
  const { verdict, ...proven } = proveDecision(token, requestId, { verdict: 'approve', digest });

  await handle.signal(verdict, proven);
  const answer = await handle.executeUpdate(updates.decide, { args: [{ by: 'ben', verdict: 'approve' }] });

  expect(workflowId).toBe(handle.workflowId);
  expect(answer).toEqual({ outcome: 'accepted', status: 'approved' });
  expect(await handle.result()).toMatchObject({ status: 'approved', decisions: [{ by: 'ana' }, { by: 'ben' }] });
  const history = JSON.stringify(await handle.fetchHistory());
  expect(history).not.toContain(token.slice(-20));
  expect(await mandate.recorded(workflowId)).toEqual([
    'approval.requested',
    'approval.decision',
    'approval.decision',
    'approval.ended',
  ]);
});

it('a request ends by its deadline alone, and by a cancellation', async () => {
  const [silent, cancelled] = await Promise.all([
    ask(mandate.client, { timeoutSeconds: 1, onTimeout: 'approve' }),
    ask(mandate.client),
  ]);

  await cancelled.cancel();

  expect(await silent.result()).toMatchObject({ status: 'expired', default: 'approve' });
  expect(await cancelled.result()).toMatchObject({ status: 'cancelled' });
});

describe('while no worker is there', () => {
  it('judges decisions in their order, whatever their names, and updates after earlier signals', async () => {
    await mandate.rest();
    const [first, second, both, gone] = await Promise.all(
      [1, 1, 2, 1].map((quorum) => ask(mandate.client, { rule: { quorum } })),
    );
    if (!first || !second || !both || !gone) throw new Error('Four are asked.');
    await first.signal('reject', { by: 'ana', reason: 'no' });
    await first.signal('approve', 'ben');
    await second.signal('approve', 'ben');
    await second.signal('reject', { by: 'ana', reason: 'no' });
    await both.signal('approve', 'ana');
    const contradicting = both.executeUpdate(updates.decide, {
      args: [{ by: 'ana', verdict: 'reject', reason: 'no' }],
    });
    await gone.cancel();
    await mandate.work(['worker']);

    expect(await first.result()).toMatchObject({ status: 'rejected' });
    expect(await second.result()).toMatchObject({ status: 'approved' });
    expect(await contradicting).toMatchObject({ outcome: 'AlreadyVoted', status: 'pending' });
    expect(await gone.result()).toMatchObject({ status: 'cancelled' });
    await both.cancel();
  });

  it('an objection that came before the deadline ends what silence would have approved; one after it does not', async () => {
    await withEnoughTime(async (timeoutSeconds) => {
      const open = (): ReturnType<typeof ask> => ask(mandate.client, { timeoutSeconds, onTimeout: 'approve' });
      const [inTime, late, withdrawn] = await Promise.all([open(), open(), open()]);
      const items = await Promise.all(
        [inTime, late, withdrawn].map((each) => client.request(requestIdOf(each.workflowId))),
      );
      const deadlines = items.map(({ deadline }) => Date.parse(deadline));
      const objection = { by: 'ana', reason: 'no' };
      await mandate.rest();

      const sent = await Promise.allSettled([inTime.signal('reject', objection), withdrawn.cancel()]);
      if (Date.now() >= Math.min(...deadlines)) {
        await mandate.work(['worker']);
        return false;
      }
      expect(sent).toMatchObject([{ status: 'fulfilled' }, { status: 'fulfilled' }]);
      await until('the deadlines', () => Date.now() > Math.max(...deadlines));
      await late.signal('reject', objection);
      await mandate.work(['worker']);

      expect(await inTime.result()).toMatchObject({ status: 'rejected', decisions: [{ by: 'ana' }] });
      expect(await withdrawn.result()).toMatchObject({ status: 'cancelled' });
      expect(await late.result()).toMatchObject({ status: 'expired', default: 'approve', decisions: [] });
      return true;
    });
  });
});

const bytes = (text: string): Uint8Array => new TextEncoder().encode(text);

describe('an unreadable message', () => {
  it('is refused, and the request stays open', async () => {
    const handle = await ask(mandate.client);
    const payloads = [
      [{ metadata: { encoding: bytes('binary/encrypted') }, data: bytes('?') }],
      [{ metadata: { encoding: bytes('json/plain') }, data: bytes('{"by": "ana"') }],
      [{ metadata: { encoding: bytes('json/plain') }, data: Uint8Array.of(0x22, 0xff, 0x22) }],
      [{ metadata: { encoding: bytes('json/plain') }, data: bytes(`${'['.repeat(50_000)}${']'.repeat(50_000)}`) }],
      [{ data: bytes('"ana"') }],
      [{}],
    ];

    for (const each of payloads) await signalRaw(mandate.client, handle.workflowId, 'approve', each);
    for (const name of ['__temporal_x', 'toString', '__proto__', 'aprove']) await handle.signal(name, 'ana');
    // The request itself, and each signal but the one whose name Temporal reserves.
    await until('their refusals', async () => (await mandate.recorded(handle.workflowId)).length === 10);
    await handle.signal('approve', { by: 'ana', reason: 'x'.repeat(1_000_000) });
    await handle.signal('approve', 'ana');

    expect(await handle.result()).toMatchObject({ status: 'approved', decisions: [{ by: 'ana' }] });
    expect(await eventsOf(handle)).not.toContain('workflowTaskFailedEventAttributes');
  });

  it('is answered as an update too, and before anything is sent by the client', async () => {
    const handle = await ask(mandate.client);
    const requestId = requestIdOf(handle.workflowId);

    const answer = await decideWith(mandate.client, handle, 100_000, 60);
    const unsent = await client.decide(requestId, { by: 'ana', verdict: 'approve', reason: 'x'.repeat(3_000_000) });

    expect(answer).toMatchObject({ outcome: 'Invalid', message: expect.stringMatching(/must have at most 10000/) });
    expect(unsent).toMatchObject({ outcome: 'Invalid', message: expect.stringMatching(/has 3\d{6} bytes; at most/) });
    expect(await client.decide(requestId, { by: 'ana', verdict: 'approve' })).toMatchObject({ outcome: 'accepted' });
  });
});

describe('the id of a request', () => {
  it('is for one: made twice it is one request, and another under it is told apart', async () => {
    const requestId = `once-${Date.now()}`;
    const first = await client.ask(aRequest(), { requestId });
    const again = await client.ask(aRequest(), { requestId });
    const other = client.ask(aRequest({ action: { kind: 'note', target: {}, payload: {} } }), { requestId });
    await expect(other).rejects.toMatchObject({ message: expect.stringMatching(/another action/) });

    const wrong = await client.decide(requestId, { by: 'ana', verdict: 'approve', digest: digestOf('another') });
    await castVote(client, requestId, { by: 'ana', verdict: 'approve' });

    expect(wrong).toMatchObject({ outcome: 'DigestMismatch', status: 'pending' });
    expect(await again.result()).toEqual(await first.result());
    const unknown = client.decide('nobody-asked-this', { by: 'ana', verdict: 'approve' });
    await expect(unknown).rejects.toMatchObject({ type: 'UnknownRequest' });
  });

  it('belongs to one action, whatever others start with it', async () => {
    const draft = aDispatch('https://hooks.example.org/a');
    await startDispatch(mandate.client, draft);
    await until('the request', async () => (await client.inbox({ run: draft.run })).length === 1);
    const strangers = await client.ask(aRequest(), { requestId: draft.draftId });
    await expect(strangers.result()).rejects.toMatchObject({ type: expect.any(String) as string });
    const afterItsEnd = await client.decide(draft.draftId, { by: 'ben', verdict: 'reject', reason: 'no' });
    const workflowId = `approval/${draft.draftId}`;
    await mandate.client.workflow.start('approval', { taskQueue: 'nobody-there', workflowId, args: [aRequest()] });

    const decided = await client.decide(draft.draftId, { by: 'ana', verdict: 'reject', reason: 'no' });

    expect([afterItsEnd, decided]).toMatchObject([
      { outcome: 'NotAnApprover' },
      { outcome: 'accepted', status: 'rejected' },
    ]);
  });
});
