import { afterAll, afterEach, beforeAll, describe, expect, it, vi } from 'vitest';
import type { DispatchRequest } from '../../../src/contract/dispatch/dispatch.ts';
import type { StandingApproval, StandingApprovalScope } from '../../../src/contract/standing-approval.ts';
import { buildReport } from '../../../src/policy/run/report.ts';
import { openDesk, type Desk } from '../../support/desk.ts';
import { aDispatch } from '../../support/dispatches.ts';
import { aMandate, grantIn, withdraw } from '../../support/mandates.ts';
import { startReceiver, type Receiver } from '../../support/receiver.ts';
import { tokenFor } from '../../support/tokens.ts';
import { until } from '../../support/until.ts';

let receiver: Receiver;
let desk: Desk;
beforeAll(async () => {
  receiver = await startReceiver();
  desk = await openDesk(receiver.env);
});
afterEach(() => vi.useRealTimers());
afterAll(async () => {
  await desk.close();
  await receiver.close();
});

const now = (): { readonly by: string; readonly time: string } => ({ by: 'olga', time: new Date().toISOString() });

let agents = 0;

/** Creates an agent with its own standing approval, so that the tests do not affect each other. */
async function anAgentWith(
  overrides: Partial<StandingApproval> = {},
  scope: Partial<StandingApprovalScope> = {},
): Promise<{ readonly agent: string; readonly id: string }> {
  agents += 1;
  const agent = `packer-${agents}`;
  const own = { agents: [agent], targets: [{ url: `${receiver.url}/**` }], ...scope };
  const { id } = await grantIn(desk.store, aMandate(overrides, own));
  return { agent, id };
}

const to = (path: string, overrides: Partial<DispatchRequest>): DispatchRequest =>
  aDispatch(`${receiver.url}${path}`, overrides);

/** Resumes the executors after a minute. The standing approval of the draft does not apply then. */
async function goOnLater({ draftId }: DispatchRequest): Promise<void> {
  await desk.store.pauses.resume({ scope: 'executors' }, now());
  vi.useFakeTimers({ toFake: ['Date'], now: Date.now() + 60_000 });
  expect(await desk.goOn(draftId)).toMatchObject({ status: 'pending' });
  await desk.pass(draftId);
}

async function nothingConsumed({ draftId }: DispatchRequest, id: string): Promise<void> {
  expect(receiver.count(draftId)).toBe(0);
  expect(await desk.store.claims.get(draftId)).toBeUndefined();
  expect(await desk.store.standingApprovals.get(id)).toMatchObject({ uses: 0 });
}

describe('an action that a standing approval covers', () => {
  it('runs without a request, and the use is recorded', async () => {
    const { agent, id } = await anAgentWith();
    const request = to('/ok', { agent });

    const outcome = await desk.follow(request);

    expect(outcome).toMatchObject({ status: 'completed', mandate: id });
    expect(outcome.requestId).toBeUndefined();
    expect(receiver.count(request.draftId)).toBe(1);
    const entries = await desk.store.ledger.listEntries({ run: request.run });
    expect(entries.map(({ type }) => type)).toEqual([
      'draft.created',
      'effect.claimed',
      'mandate.used',
      'effect.settled',
    ]);
    expect(entries[1]?.body).toMatchObject({ approvedBy: `mandate ${id}` });
    const { draftId } = request;
    expect(entries[2]?.body).toMatchObject({ mandate: id, draftId, digest: outcome.digest, uses: 1, of: 10 });
    expect(buildReport(entries).effects).toMatchObject([{ status: 'completed', mandate: id }]);
  });

  it("needs approval if any program could have used the agent's name", async () => {
    const { agent, id } = await anAgentWith();
    const request = to('/ok', { agent });
    await tokenFor(desk.store, 'ana');

    const workflowId = `action/${request.draftId}`;
    await desk.store.requesters.saveRequester({ workflowId, request, person: request.requester });
    const { next } = await desk.propose(request, { trustNamespace: false });

    expect(next.do).toBe('wait');
    expect(await desk.outcome(request.draftId)).toMatchObject({ status: 'pending', requestId: request.draftId });
    await nothingConsumed(request, id);
  });

  it("doesn't use the standing approval if it needs no approval", async () => {
    const { agent, id } = await anAgentWith();

    const outcome = await desk.follow(to('/ok', { agent, approval: 'none' }));

    expect(outcome).toMatchObject({ status: 'completed' });
    expect(outcome.mandate).toBeUndefined();
    expect(await desk.store.standingApprovals.get(id)).toMatchObject({ uses: 0 });
  });

  it('counts as one use if its outcome is unknown', async () => {
    const { agent, id } = await anAgentWith();

    expect(await desk.follow(to('/answer/500', { agent }))).toMatchObject({ status: 'needs_reconciliation' });

    expect(await desk.store.standingApprovals.get(id)).toMatchObject({ uses: 1 });
  });

  it('uses another standing approval if the first is withdrawn while it waits', async () => {
    const { agent, id } = await anAgentWith({ expiresAt: new Date(Date.now() + 1_800_000).toISOString() });
    const scope = { agents: [agent], targets: [{ url: `${receiver.url}/**` }] };
    const renewed = await grantIn(desk.store, aMandate({}, scope));
    const request = to('/ok', { agent });
    await desk.store.pauses.pause({ scope: 'executors' }, { ...now(), reason: 'looking' });
    expect(await desk.follow(request)).toMatchObject({ status: 'approved', mandate: id });

    await withdraw(desk.store, id);
    await goOnLater(request);

    expect(await desk.goOn(request.draftId)).toMatchObject({ status: 'completed', mandate: renewed.id });
    expect(await desk.store.standingApprovals.get(id)).toMatchObject({ uses: 0 });
  });

  it('keeps its outcome if the standing approval is withdrawn during the effect', async () => {
    const { agent, id } = await anAgentWith();
    const request = to('/slow/300', { agent });
    const following = desk.follow(request);
    await until('the start of the effect', () => receiver.count(request.draftId) === 1);

    await withdraw(desk.store, id);

    expect(await following).toMatchObject({ status: 'completed', mandate: id });
  });
});

describe('an action needs approval despite a standing approval', () => {
  it.each<[string, Partial<StandingApproval>, Partial<StandingApprovalScope>, Partial<DispatchRequest>]>([
    ['if the standing approval has expired', { expiresAt: new Date(Date.now() - 1).toISOString() }, {}, {}],
    ['if its kind is irreversible and only matches a wildcard', {}, { kinds: ['*'] }, {}],
    ['if it has another target', {}, { targets: [{ url: 'https://example.com/**' }] }, {}],
    ['if its proposer declares a restricted effect', {}, {}, { declared: ['venture_kill'] }],
    ['if its amount is above the maximum', {}, { maxAmounts: { '/body/amount': '10.00' } }, amountOf(10.01)],
  ])('%s', async (_what, overrides, scope, asked) => {
    const { agent, id } = await anAgentWith(overrides, scope);
    const target = { url: `${receiver.url}/ok` };
    const action = asked.action === undefined ? {} : { action: { ...asked.action, target } };
    const request = to('/ok', { agent, ...asked, ...action });

    expect(await desk.follow(request)).toMatchObject({ status: 'pending', requestId: request.draftId });
    await nothingConsumed(request, id);
  });

  it("if it's restricted, and it's still refused after the approval", async () => {
    const { agent, id } = await anAgentWith();
    const request = to('/ok', { agent, declared: ['venture_kill'] });
    await desk.propose(request);
    await desk.tell(request.draftId, 'approve', 'ana');

    expect(await desk.goOn(request.draftId)).toMatchObject({ status: 'terminal_unrecoverable' });
    await nothingConsumed(request, id);
  });

  it('once the standing approval is used up', async () => {
    const { agent, id } = await anAgentWith({ maxUses: 1 });
    await desk.follow(to('/ok', { agent }));

    expect(await desk.follow(to('/ok', { agent }))).toMatchObject({ status: 'pending' });
    expect(await desk.store.standingApprovals.get(id)).toMatchObject({ uses: 1 });
  });

  it.each(['withdrawn', 'expired'] as const)(
    "if that was %s while the action waited, and then runs on the approver's decision",
    async (how) => {
      const expiresAt = new Date(Date.now() + (how === 'expired' ? 30_000 : 3_600_000)).toISOString();
      const { agent, id } = await anAgentWith({ maxUses: 1, expiresAt });
      const request = to('/ok', { agent });
      await desk.store.pauses.pause({ scope: 'executors' }, { ...now(), reason: 'looking' });
      expect(await desk.follow(request)).toMatchObject({ status: 'approved', mandate: id, deferred: {} });

      if (how === 'withdrawn') await withdraw(desk.store, id);
      await goOnLater(request);
      await nothingConsumed(request, id);
      await desk.tell(request.draftId, 'approve', 'ana');

      const outcome = await desk.goOn(request.draftId);
      expect(outcome).toMatchObject({ status: 'completed', requestId: request.draftId });
      expect(outcome.mandate).toBeUndefined();
      expect(receiver.count(request.draftId)).toBe(1);
      const entries = await desk.store.ledger.listEntries({ run: request.run });
      const claimed = entries.filter(({ type }) => type === 'effect.claimed').map(({ body }) => body['approvedBy']);
      expect(claimed).toEqual(['ana']);
      expect(entries.filter(({ type }) => type === 'draft.created')).toHaveLength(1);
      expect(entries.find(({ body }) => body['result'] === 'not_covered')?.body['reason']).toContain(id);
      expect(entries.map(({ type }) => type)).not.toContain('mandate.used');
    },
  );

  it('if that is withdrawn during a pause, without waiting for the resume', async () => {
    const { agent, id } = await anAgentWith();
    const request = to('/ok', { agent });
    await desk.store.pauses.pause({ scope: 'agent', agent }, { ...now(), reason: 'looking' });
    await desk.follow(request);
    await withdraw(desk.store, id);

    await desk.carryOut(request.draftId);

    expect(await desk.outcome(request.draftId)).toMatchObject({ status: 'pending' });
  });

  it('if that no longer covers it, and ends if an approver rejects it', async () => {
    const { agent, id } = await anAgentWith();
    const request = to('/ok', { agent });
    await desk.store.pauses.pause({ scope: 'executors' }, { ...now(), reason: 'looking' });
    await desk.follow(request);
    await withdraw(desk.store, id);
    await goOnLater(request);

    await desk.tell(request.draftId, 'reject', { by: 'ana', reason: 'not now' });

    const rejected = { status: 'rejected', error: 'Rejected by ana: not now' };
    expect(await desk.outcome(request.draftId)).toMatchObject(rejected);
    await nothingConsumed(request, id);
  });
});

function amountOf(amount: number): Partial<DispatchRequest> {
  return { action: { kind: 'webhook', target: {}, payload: { body: { amount } } } };
}
