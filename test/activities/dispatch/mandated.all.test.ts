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

describe('a draft that a mandate covers', () => {
  it('goes through without a request, and its use is recorded', async () => {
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

  it('is put before people where any program could have named the agent', async () => {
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

  it('does not need it if its policy requires no approval', async () => {
    const { agent, id } = await anAgentWith();

    const outcome = await desk.follow(to('/ok', { agent, approval: 'none' }));

    expect(outcome).toMatchObject({ status: 'completed' });
    expect(outcome.mandate).toBeUndefined();
    expect(await desk.store.standingApprovals.get(id)).toMatchObject({ uses: 0 });
  });

  it('has used it when its outcome is unknown, and once', async () => {
    const { agent, id } = await anAgentWith();

    expect(await desk.follow(to('/answer/500', { agent }))).toMatchObject({ status: 'needs_reconciliation' });

    expect(await desk.store.standingApprovals.get(id)).toMatchObject({ uses: 1 });
  });

  it('uses another one if the first was withdrawn while the draft had to wait', async () => {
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

  it('keeps its true outcome if the standing approval is withdrawn during the effect', async () => {
    const { agent, id } = await anAgentWith();
    const request = to('/slow/300', { agent });
    const following = desk.follow(request);
    await until('the start of the effect', () => receiver.count(request.draftId) === 1);

    await withdraw(desk.store, id);

    expect(await following).toMatchObject({ status: 'completed', mandate: id });
  });
});

describe('people are asked', () => {
  it.each<[string, Partial<StandingApproval>, Partial<StandingApprovalScope>, Partial<DispatchRequest>]>([
    ['when it is over', { expiresAt: new Date(Date.now() - 1).toISOString() }, {}, {}],
    ['where a kind that cannot be undone is not named', {}, { kinds: ['*'] }, {}],
    ['for another target', {}, { targets: [{ url: 'https://example.com/**' }] }, {}],
    ['if its proposer declares a restricted effect', {}, {}, { declared: ['venture_kill'] }],
    ['for an amount above the most', {}, { maxAmounts: { '/body/amount': '10.00' } }, amountOf(10.01)],
  ])('%s', async (_what, overrides, scope, asked) => {
    const { agent, id } = await anAgentWith(overrides, scope);
    const target = { url: `${receiver.url}/ok` };
    const action = asked.action === undefined ? {} : { action: { ...asked.action, target } };
    const request = to('/ok', { agent, ...asked, ...action });

    expect(await desk.follow(request)).toMatchObject({ status: 'pending', requestId: request.draftId });
    await nothingConsumed(request, id);
  });

  it('for a restricted effect, declared or not, which is refused even after an approval', async () => {
    const { agent, id } = await anAgentWith();
    const request = to('/ok', { agent, declared: ['venture_kill'] });
    await desk.propose(request);
    await desk.tell(request.draftId, 'approve', 'ana');

    expect(await desk.goOn(request.draftId)).toMatchObject({ status: 'terminal_unrecoverable' });
    await nothingConsumed(request, id);
  });

  it('once it is used up', async () => {
    const { agent, id } = await anAgentWith({ maxUses: 1 });
    await desk.follow(to('/ok', { agent }));

    expect(await desk.follow(to('/ok', { agent }))).toMatchObject({ status: 'pending' });
    expect(await desk.store.standingApprovals.get(id)).toMatchObject({ uses: 1 });
  });

  it.each(['withdrawn', 'expired'] as const)(
    'when it was %s while its draft had to wait, with nothing consumed, and the draft goes the way that they say',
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

  it('already during a pause, if it was withdrawn', async () => {
    const { agent, id } = await anAgentWith();
    const request = to('/ok', { agent });
    await desk.store.pauses.pause({ scope: 'agent', agent }, { ...now(), reason: 'looking' });
    await desk.follow(request);
    await withdraw(desk.store, id);

    await desk.carryOut(request.draftId);

    expect(await desk.outcome(request.draftId)).toMatchObject({ status: 'pending' });
  });

  it('and when they refuse it then, it is rejected', async () => {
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
