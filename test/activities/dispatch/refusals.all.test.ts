import { afterAll, afterEach, beforeAll, describe, expect, it, vi } from 'vitest';
import type { DispatchOutcome, DispatchRequest } from '../../../src/contract/dispatch/dispatch.ts';
import { AgentLifecycle } from '../../../src/policy/agent/agent-lifecycle.ts';
import { TierRules } from '../../../src/policy/agent/tier.ts';
import { MinimumApprovalRules } from '../../../src/policy/approval/approval-rules.ts';
import { anAgentInput, closesItem, openedAgent } from '../../support/agent-record.ts';
import { openDesk, type Desk } from '../../support/desk.ts';
import { aDispatch } from '../../support/dispatches.ts';
import { executeAction } from '../../support/executed-action.ts';
import { aMandate, grantIn, withdraw } from '../../support/mandates.ts';
import { anAgentStage } from '../../support/pipelines.ts';
import { startReceiver, type Receiver } from '../../support/receiver.ts';

let desk: Desk;
let receiver: Receiver;
beforeAll(async () => {
  receiver = await startReceiver();
  desk = await openDesk(receiver.env);
});
afterEach(async () => {
  vi.useRealTimers();
  await resume();
});
afterAll(async () => {
  await desk.close();
  await receiver.close();
});

const toReceiver = (overrides: Partial<DispatchRequest> = {}): DispatchRequest =>
  aDispatch(`${receiver.url}/ok`, { approval: 'none', ...overrides });

const pause = (): Promise<unknown> =>
  desk.store.pauses.pause({ scope: 'executors' }, { by: 'olga', reason: 'looking', time: new Date().toISOString() });
const resume = (): Promise<unknown> =>
  desk.store.pauses.resume({ scope: 'executors' }, { by: 'olga', time: new Date().toISOString() });

async function revoke({ run, agent }: DispatchRequest): Promise<void> {
  const time = new Date().toISOString();
  const body = { by: 'olga', reason: 'enough' };
  await desk.store.ledger.append([{ entryId: `${run}/revoked`, run, agent, type: 'agent.revoked', time, body }]);
}

/** Records that the agent of a stage has proposed an action. */
async function recordAsProposal(request: DispatchRequest, spec = anAgentInput()): Promise<void> {
  const [id, { agents }] = [`agent/${request.run}/work`, desk.store];
  await agents.getOrCreate(id, request, () => openedAgent(spec));
  await agents.judgeProposalOnce(id, closesItem(), (agent) => ({
    answer: { outcome: 'accepted', draftId: request.draftId },
    request,
    changed: new AgentLifecycle(agent),
  }));
}

async function expectNothingConsumed(request: DispatchRequest): Promise<void> {
  expect(receiver.count(request.draftId)).toBe(0);
  expect(await desk.store.claims.get(request.draftId)).toBeUndefined();
  expect(await desk.recorded(request.run)).not.toContain('effect.claimed');
}

/** Expects that a refusal of an approved action is recorded and notified once. */
async function expectRecorded(request: DispatchRequest, { status, error: reason }: DispatchOutcome): Promise<void> {
  const ended = await desk.store.ledger.listEntries({ run: request.run, type: 'draft.ended' });
  expect(ended.map(({ body }) => body)).toMatchObject([{ status, reason }]);
  expect(desk.notices(request.run).map((each) => each.class)).toEqual(['effect_refused']);
}

async function expectCode({ draftId, run }: DispatchRequest, code: string): Promise<void> {
  const stored = await desk.store.requests.get(draftId);
  const [ended] = await desk.store.ledger.listEntries({ run, type: 'draft.ended' });
  expect(stored?.state.draft?.errorCause).toEqual({ code });
  expect(ended?.body['errorCause']).toEqual({ code });
}

describe('an action is refused before approvers are asked', () => {
  it.each<[string, object, RegExp]>([
    ['when its kind is unknown', { action: { kind: 'rm', target: {}, payload: {} } }, /Unknown kind "rm"/],
    [
      "when its target doesn't match its kind",
      { action: { kind: 'webhook', target: { url: 'ftp://x' }, payload: { body: 1 } } },
      /target of webhook/,
    ],
    [
      'when onTimeout would approve an irreversible action',
      { approval: { approvers: [{ id: 'ana' }], onTimeout: 'approve' } },
      /irreversible/,
    ],
    ['when only its requester could approve it', { approval: { approvers: [{ id: 'gus' }] } }, /quorum/],
  ])('%s', async (_when, overrides, error) => {
    const request = toReceiver(overrides);

    expect(await desk.follow(request)).toMatchObject({ status: 'rejected', error: expect.stringMatching(error) });

    await expectNothingConsumed(request);
    const [ended] = await desk.store.ledger.listEntries({ run: request.run, type: 'draft.ended' });
    expect(ended?.body).toMatchObject({ status: 'rejected', outcome: 'InvalidRequest' });
    expect(desk.notices(request.run).map((each) => each.class)).toEqual(['proposal_refused']);
    expect((await desk.recorded(request.run)).at(-1)).toBe('draft.ended');
  });
});

describe('an action without a decision', () => {
  const asked = (settings: object, overrides: Partial<DispatchRequest> = {}): DispatchRequest =>
    toReceiver({ approval: { approvers: [{ id: 'ana' }], ...settings }, ...overrides });

  it.each(['reject', 'cancelRun'] as const)(
    'expires at its deadline without running if onTimeout is %s',
    async (onTimeout) => {
      const request = asked({ timeoutSeconds: 60, onTimeout });
      await desk.propose(request);
      vi.useFakeTimers({ toFake: ['Date'], now: Date.now() + 60_000 });

      expect(await desk.goOn(request.draftId)).toMatchObject({ status: 'expired', default: onTimeout });
      await expectNothingConsumed(request);
    },
  );

  it.each([
    ['suspended', { timeoutSeconds: 30, onTimeout: 'suspend' }],
    ['open for a day', {}],
  ])('expires after its ttlSeconds, which cancels a request that is %s', async (_how, settings) => {
    const request = asked(settings, { ttlSeconds: 60 });
    await desk.propose(request);
    for (const seconds of [31, 30]) {
      vi.useFakeTimers({ toFake: ['Date'], now: Date.now() + seconds * 1_000 });
      await desk.pass(request.draftId);
    }

    expect(await desk.goOn(request.draftId)).toMatchObject({ status: 'expired' });
    const ended = await desk.store.ledger.listEntries({ run: request.run, type: 'approval.ended' });
    expect(ended.map(({ body }) => body)).toMatchObject([{ status: 'cancelled' }]);
  });
});

it('an executor without credentials refuses an action before anything is used up', async () => {
  const request = toReceiver();
  await desk.propose(request);

  await desk.carryOut(request.draftId, { deps: { settings: { ...desk.deps.settings, webhookUrls: [] } } });

  const error = expect.stringMatching(/MANDATE_WEBHOOK_URLS/);
  expect(await desk.outcome(request.draftId)).toMatchObject({ status: 'verify_failed', error });
  await expectNothingConsumed(request);
});

describe('an approved action is refused, and uses nothing up,', () => {
  it("when its agent's tier no longer permits its target", async () => {
    const request = toReceiver();
    await desk.propose(request);
    const tierRules = TierRules.parse({ environments: { production: [{ url: `${receiver.url}/**` }] } });

    await desk.carryOut(request.draftId, { deps: { tierRules } });

    const outcome = await desk.outcome(request.draftId);
    expect(outcome).toMatchObject({ status: 'verify_failed', error: expect.stringContaining('"production"') });
    await expectCode(request, 'out_of_scope');
    await expectNothingConsumed(request);
    await expectRecorded(request, outcome);
  });

  it('when it has expired since the approval', async () => {
    const request = toReceiver({ ttlSeconds: 60 });
    await desk.propose(request);
    vi.useFakeTimers({ toFake: ['Date'], now: Date.now() + 60_000 });

    const { next } = await desk.carryOut(request.draftId);

    expect(next).toMatchObject({ result: { status: 'expired' } });
    await expectNothingConsumed(request);
    await expectRecorded(request, await desk.outcome(request.draftId));
  });

  it.each<[string, string, DispatchRequest['declared']]>([
    ['as its agent declares', '/ok', ['venture_kill']],
    ['by its target', '/v1/accounts/7/close', []],
  ])('if its effect is restricted %s', async (_how, path, declared = []) => {
    const request = aDispatch(`${receiver.url}${path}`, { approval: 'none', declared });

    const outcome = await desk.follow(request);

    const error = expect.stringMatching(/venture_kill.*mandate attest/);
    expect(outcome).toMatchObject({ status: 'terminal_unrecoverable', error });
    await expectNothingConsumed(request);
    await expectRecorded(request, outcome);
  });

  it.each<[string, Parameters<typeof anAgentInput>[0], RegExp]>([
    ['scope', { scope: [{ url: 'https://example.com/*' }] }, /outside the stage's scope/],
    ['tier', { agent: { ...anAgentStage().agent, tier: 'T0' } }, /T0/],
  ])('when it is outside the %s of the stage that has proposed it', async (_limit, stage, error) => {
    const request = toReceiver();
    await recordAsProposal(request, anAgentInput(stage));

    expect(await desk.follow(request)).toMatchObject({ status: 'verify_failed', error: expect.stringMatching(error) });
    await expectNothingConsumed(request);
  });

  it('when it no longer matches its kind', async () => {
    const request = toReceiver({
      action: { kind: 'webhook', target: { address: receiver.url }, payload: { body: 1 } },
    });
    await executeAction(desk.store, request, { proposed: new Date().toISOString() });

    const error = expect.stringMatching(/target of webhook/);
    expect(await desk.goOn(request.draftId)).toMatchObject({ status: 'verify_failed', error });
    await expectNothingConsumed(request);
  });

  it('when an approver has since rejected the same action in its run', async () => {
    const request = toReceiver();
    const twin = aDispatch('', { action: request.action, run: request.run });
    for (const each of [request, twin]) await desk.propose(each);
    await desk.tell(twin.draftId, 'reject', { by: 'ana', reason: 'not on a Friday' });

    await desk.carryOut(request.draftId);

    const error = expect.stringContaining('not on a Friday');
    expect(await desk.outcome(request.draftId)).toMatchObject({ status: 'rejected', error });
    await expectNothingConsumed(request);
  });

  it('when the approval rules have become stricter since', async () => {
    const request = toReceiver();
    await desk.propose(request);

    const approvalRules = MinimumApprovalRules.parse({});
    const { next } = await desk.carryOut(request.draftId, { deps: { approvalRules } });

    expect(next).toMatchObject({ result: { status: 'verify_failed' } });
    await expectCode(request, 'approval_rules_changed');
    await expectNothingConsumed(request);
  });

  it('when its agent was revoked, even if its standing approval no longer covers it either', async () => {
    const { id } = await grantIn(desk.store, aMandate({}, { targets: [{ url: `${receiver.url}/**` }] }));
    const covered = toReceiver({ approval: { approvers: [{ id: 'ana' }] } });
    const plain = toReceiver();
    for (const request of [covered, plain]) {
      await desk.propose(request);
      await revoke(request);
    }
    await withdraw(desk.store, id);

    for (const request of [covered, plain]) {
      const outcome = await desk.goOn(request.draftId);

      expect(outcome).toMatchObject({ status: 'cancelled', error: expect.stringMatching(/was revoked/) });
      await expectNothingConsumed(request);
    }
  });
});

describe('an approved action waits', () => {
  it('while the executors are paused, records that once, and continues after the resume', async () => {
    const request = toReceiver();
    await pause();
    const outcome = await desk.follow(request);
    for (const _again of [1, 2]) await desk.carryOut(request.draftId);

    expect(outcome).toMatchObject({
      status: 'approved',
      deferred: { result: 'frozen', reason: expect.stringMatching(/olga stopped the executors at .*: looking/) },
    });
    await expectNothingConsumed(request);
    await resume();
    await desk.carryOut(request.draftId);

    expect(await desk.outcome(request.draftId)).toMatchObject({ status: 'completed' });
    expect((await desk.recorded(request.run)).filter((type) => type === 'draft.deferred')).toHaveLength(1);
  });

  it('if a pause begins between its checks and its claim', async () => {
    const request = toReceiver();
    await desk.propose(request);
    const { store } = desk;
    const claim: typeof store.requests.claimRequestEffect = async (...given) => {
      await pause();
      return store.requests.claimRequestEffect(...given);
    };

    await desk.carryOut(request.draftId, {
      deps: { store: { ...store, requests: { ...store.requests, claimRequestEffect: claim } } },
    });

    expect(await desk.outcome(request.draftId)).toMatchObject({ deferred: { result: 'frozen' } });
    await expectNothingConsumed(request);
  });

  it('while a request that its run proposed is overdue, but not for other requests that name the run', async () => {
    const suspends: Partial<DispatchRequest> = {
      approval: { approvers: [{ id: 'ana' }], timeoutSeconds: 60, onTimeout: 'suspend' },
      ttlSeconds: 3_600,
    };
    const [overdue, free] = [toReceiver(suspends), toReceiver()];
    const [held, foreign] = [toReceiver({ run: overdue.run }), toReceiver({ ...suspends, run: free.run })];
    await recordAsProposal(overdue);
    for (const each of [overdue, foreign]) await desk.propose(each);
    vi.useFakeTimers({ toFake: ['Date'], now: Date.now() + 61_000 });
    for (const { draftId } of [overdue, foreign]) await desk.pass(draftId);

    const outcome = await desk.follow(held);

    expect(outcome).toMatchObject({
      status: 'approved',
      deferred: { result: 'frozen', reason: expect.stringContaining(overdue.draftId) },
    });
    expect(await desk.follow(free)).toMatchObject({ status: 'completed' });
    await desk.tell(overdue.draftId, 'decide', { by: 'ana', verdict: 'approve' });
    for (const { draftId } of [overdue, held]) await desk.carryOut(draftId);
    expect(await desk.outcome(held.draftId)).toMatchObject({ status: 'completed' });
  });

  it('until it expires, and its error says why it waited', async () => {
    const request = toReceiver({ ttlSeconds: 60 });
    await pause();
    await desk.follow(request);
    vi.useFakeTimers({ toFake: ['Date'], now: Date.now() + 60_000 });

    const outcome = await desk.goOn(request.draftId);

    const error = expect.stringMatching(/expired.*olga stopped/);
    expect(outcome).toMatchObject({ status: 'expired', result: 'frozen', error });
    await expectNothingConsumed(request);
    await expectRecorded(request, outcome);
  });

  it('and can be cancelled while it does', async () => {
    const request = toReceiver();
    await pause();
    await desk.follow(request);

    await desk.tell(request.draftId, 'cancel');

    expect(await desk.goOn(request.draftId)).toMatchObject({ status: 'cancelled' });
    await expectNothingConsumed(request);
  });
});

it('keeps a proposal waiting while Temporal cannot say whether its run has ended', async () => {
  const request = aDispatch(`${receiver.url}/ok?own`, { approval: 'none' });
  await recordAsProposal(request);
  await desk.propose(request);

  const attempt = desk.carryOut(request.draftId, { deps: { hasRunEnded: () => Promise.reject(new Error('down')) } });

  await expect(attempt).rejects.toMatchObject({ type: 'NothingStarted' });
  await expectNothingConsumed(request);
  expect(await desk.goOn(request.draftId)).toMatchObject({ status: 'completed' });
});
