import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import type { DispatchRequest } from '../../../src/contract/dispatch/dispatch.ts';
import { AgentLifecycle } from '../../../src/policy/agent/agent-lifecycle.ts';
import type { CallAttempt } from '../../../src/store/dispatch/calls.ts';
import { anAgentInput, closesItem, openedAgent } from '../../support/agent-record.ts';
import { backUp } from '../../support/backup.ts';
import { openDesk, type Desk, type How } from '../../support/desk.ts';
import { aMandate, grantIn, withdraw } from '../../support/mandates.ts';
import { aPayment, BUSY, configurePayKind, PAID } from '../../support/scripted-kind.ts';

let desk: Desk;
let request: DispatchRequest;
let starts: readonly number[];
let afterFirstAttempt: () => unknown;
beforeEach(async () => {
  desk = await openDesk();
  request = aPayment();
  afterFirstAttempt = () => undefined;
  starts = configurePayKind(async (number) => {
    if (number > 1) return PAID;
    await afterFirstAttempt();
    return BUSY;
  });
});
afterEach(async () => {
  vi.useRealTimers();
  await desk.close();
});

const byOlga = () => ({ by: 'olga', reason: 'looking', time: new Date().toISOString() });
const stopEverything = (): Promise<unknown> => desk.store.globalStops.stopEverything({ orderId: 'stop', ...byOlga() });
const skipSeconds = (seconds: number): void =>
  void vi.useFakeTimers({ toFake: ['Date'], now: Date.now() + seconds * 1_000 });

/** Executes the action, checks that it fails without a second attempt, and returns its error. */
async function failWithoutRetry(how?: How): Promise<string | undefined> {
  await desk.propose(request);
  await desk.carryOut(request.draftId, how);

  const { status, error } = await desk.outcome(request.draftId);
  expect(status).toBe('completed_with_error');
  expect(error).toContain(BUSY.failed);
  expect(starts).toHaveLength(1);
  return error;
}

/** Runs `step` just before the start of the second attempt is logged. */
function whenLoggingRetry(step: () => unknown): How {
  const { store } = desk;
  const saveAttempt = async (attempt: CallAttempt): Promise<void> => {
    if (attempt.outcome === 'begun') await step();
    await store.calls.saveAttempt(attempt);
  };
  return { deps: { store: { ...store, calls: { ...store.calls, saveAttempt } } } };
}

describe('a retry is prevented by', () => {
  it('a global stop', async () => {
    afterFirstAttempt = stopEverything;
    expect(await failWithoutRetry()).toContain('olga stopped everything');
  });

  it('a stop that commits after the other checks', async () => {
    expect(await failWithoutRetry(whenLoggingRetry(stopEverything))).toContain('olga stopped everything');
  });

  it.each([
    ['the executors', () => ({ scope: 'executors' }) as const, 'olga stopped the executors'],
    ['the kind', () => ({ scope: 'tool', tool: 'pay' }) as const, 'olga paused pay'],
  ])('a pause of %s', async (_name, getTarget, reason) => {
    afterFirstAttempt = () => desk.store.pauses.pause(getTarget(), byOlga());
    expect(await failWithoutRetry()).toContain(reason);
  });

  it('a revocation', async () => {
    const { run, agent } = request;
    const { time, ...body } = byOlga();
    afterFirstAttempt = () =>
      desk.store.ledger.append([{ entryId: 'revoked', run, agent, type: 'agent.revoked', time, body }]);
    expect(await failWithoutRetry()).toContain(`agent ${agent} was revoked`);
  });

  it('the withdrawal of its standing approval', async () => {
    const { id } = await grantIn(desk.store, aMandate({}, { kinds: ['pay'], targets: [{ bank: 'north' }] }));
    request = aPayment({ approval: { approvers: [{ id: 'ana' }] } });
    afterFirstAttempt = () => withdraw(desk.store, id);
    expect(await failWithoutRetry()).toContain(`the action is no longer permitted (standing approval ${id}`);
  });

  it('an expiry during the checks', async () => {
    request = aPayment({ ttlSeconds: 8 });
    expect(await failWithoutRetry(whenLoggingRetry(() => skipSeconds(8)))).toContain('the action would expire');
  });

  it('the end of its run', async () => {
    const id = `agent/${request.run}/work`;
    await desk.store.agents.getOrCreate(id, request, () => openedAgent(anAgentInput()));
    await desk.store.agents.judgeProposalOnce(id, closesItem(), (agent) => ({
      answer: { outcome: 'accepted', draftId: request.draftId },
      request,
      changed: new AgentLifecycle(agent),
    }));
    expect(await failWithoutRetry({ deps: { hasRunEnded: async () => starts.length > 0 } })).toContain(
      `run ${request.run} has ended`,
    );
  });

  it('a shutdown', async () => {
    const shutdown = new AbortController();
    afterFirstAttempt = () => shutdown.abort();
    expect(await failWithoutRetry({ shuttingDown: shutdown.signal })).toContain('the executor was shutting down');
  });

  it('a suspension of the executor just before the retry', async () => {
    expect(await failWithoutRetry(whenLoggingRetry(() => skipSeconds(11)))).toContain('the executor was suspended');
  });

  it('a Temporal server that refuses the claim', async () => {
    const report = async (): Promise<void> => {
      if (starts.length === 0) return;
      skipSeconds(10);
      throw new Error('5 NOT_FOUND');
    };
    expect(await failWithoutRetry({ report })).toContain('the executor could not confirm its claim');
  });

  it('a Temporal server that never answers', async () => {
    request = aPayment({ timeoutSeconds: 8 });
    const { store } = desk;
    const findProviderPauseEndMs = async (): Promise<undefined> => {
      const dueAt = (await store.claims.get(request.draftId))?.dueAt ?? '';
      vi.useFakeTimers({ toFake: ['Date'], now: Date.parse(dueAt) - 1_500 });
    };
    expect(
      await failWithoutRetry({
        report: () => (starts.length === 0 ? Promise.resolve() : new Promise(() => undefined)),
        deps: { store: { ...store, limits: { ...store.limits, findProviderPauseEndMs } } },
      }),
    ).toContain('the executor could not confirm its claim');
  });

  it('a database that cannot log its start', async () => {
    expect(await failWithoutRetry(whenLoggingRetry(() => Promise.reject(new Error('The disk is full'))))).toContain(
      'the executor could not check',
    );
  });

  it('a restored backup', async () => {
    await desk.propose(request);
    const backup = backUp(desk.file);
    afterFirstAttempt = () => backup.restore();
    expect(await failWithoutRetry()).toContain('the database was restored');
  });

  it("an outcome that was marked as unknown, which the attempt's failure then resolves", async () => {
    afterFirstAttempt = () => desk.lookUp(request.draftId);
    expect(await failWithoutRetry()).toContain('the action was no longer recorded as running');
  });

  it("an operator's reconciliation, which isn't overwritten", async () => {
    afterFirstAttempt = async () => {
      await desk.lookUp(request.draftId);
      await desk.reconcile(request.draftId, { by: 'olga', outcome: 'did_not_happen' });
    };

    expect(await desk.follow(request)).toMatchObject({
      error: expect.stringMatching(/olga found that the action did not happen/),
    });
    expect(starts).toHaveLength(1);
  });
});

describe('a retry is not prevented by', () => {
  it('a standing approval whose last use was this action', async () => {
    const { id } = await grantIn(
      desk.store,
      aMandate({ maxUses: 1 }, { kinds: ['pay'], targets: [{ bank: 'north' }] }),
    );

    const outcome = await desk.follow(aPayment({ approval: { approvers: [{ id: 'ana' }] } }));

    expect(outcome).toMatchObject({ status: 'completed', mandate: id });
  });

  it('a reconciliation that is refused because the action is still running', async () => {
    let answer: unknown;
    afterFirstAttempt = async () => {
      answer = await desk.reconcile(request.draftId, { by: 'olga', outcome: 'did_not_happen' });
    };

    expect(await desk.follow(request)).toMatchObject({ status: 'completed' });
    expect(answer).toMatchObject({ outcome: 'NotUnknown' });
  });

  it('a second execution of the activity, which starts no attempt itself', async () => {
    afterFirstAttempt = () => desk.carryOut(request.draftId);

    expect(await desk.follow(request)).toMatchObject({ status: 'completed' });
    expect(starts).toHaveLength(2);
  });
});
