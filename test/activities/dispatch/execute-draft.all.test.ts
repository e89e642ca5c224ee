import { afterAll, afterEach, beforeAll, describe, expect, it, vi } from 'vitest';
import type { ExecutorDeps } from '../../../src/activities/dispatch/executor-deps.ts';
import { digestOf } from '../../../src/contract/canonical.ts';
import type { DispatchRequest } from '../../../src/contract/dispatch/dispatch.ts';
import { StoreUnavailable } from '../../../src/store/database/unavailable.ts';
import type { Requests } from '../../../src/store/approval/requests.ts';
import { DESK_KEYS, openDesk, type Desk } from '../../support/desk.ts';
import { aDispatch } from '../../support/dispatches.ts';
import { startReceiver, type Receiver } from '../../support/receiver.ts';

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

/** An action that people have approved. */
async function approved(path = '/ok', overrides: Partial<DispatchRequest> = {}): Promise<DispatchRequest> {
  const request = aDispatch(`${receiver.url}${path}`, overrides);
  await desk.propose(request);
  await desk.tell(request.draftId, 'approve', 'ana');
  return request;
}

/** An executor whose store has this replacement for one of its methods, which it receives. */
function whose<Name extends 'claimRequestEffect' | 'settleRequestEffect'>(
  name: Name,
  replace: (method: Requests[Name]) => Requests[Name],
): { deps: Partial<ExecutorDeps> } {
  const { store } = desk;
  const method = replace(store.requests[name].bind(store.requests) as Requests[Name]);
  return { deps: { store: { ...store, requests: { ...store.requests, [name]: method } } } };
}

describe('the executor', () => {
  it('executes exactly the approved action, and only after the approval', async () => {
    const request = aDispatch(`${receiver.url}/ok`);
    await desk.propose(request);

    const early = await desk.carryOut(request.draftId);
    await desk.tell(request.draftId, 'approve', 'ana');
    const elsewhere = await desk.carryOut(request.draftId, { workflowId: `approval/${request.draftId}` });
    const nothing = receiver.count(request.draftId);
    const done = await desk.carryOut(request.draftId);

    expect(early.next.do).toBe('wait');
    expect(elsewhere.next.do).toBe('carry out');
    expect(nothing).toBe(0);
    expect(done.next).toMatchObject({ do: 'end', result: { status: 'completed', digest: digestOf(request.action) } });
    expect(receiver.bodies(request.draftId)).toEqual(['{"text":"Ship it on Monday."}']);
    expect(await desk.recorded(request.run)).toEqual([
      'draft.created',
      'approval.requested',
      'approval.decision',
      'approval.ended',
      'effect.claimed',
      'effect.settled',
    ]);
  });

  it('stops waiting for an action after its timeoutSeconds', async () => {
    const request = await approved('/hang', { timeoutSeconds: 1 });

    const { status } = await desk.goOn(request.draftId);

    // On a busy machine, the time can be over before anything is sent.
    expect(['needs_reconciliation', 'completed_with_error']).toContain(status);
  });

  it('signs the approved form of an action with the current key', async () => {
    const request = await approved();

    await desk.carryOut(request.draftId);

    const signed = (await desk.store.claims.get(request.draftId))?.signed;
    expect(signed?.draft).toMatchObject({ ...request.action, id: request.draftId, keyId: DESK_KEYS.current });
  });

  it("doesn't run an action that was rejected or cancelled, or is undecided", async () => {
    for (const end of ['reject', 'cancel'] as const) {
      const request = aDispatch(`${receiver.url}/ok`);
      await desk.propose(request);
      await desk.tell(request.draftId, end, { by: 'ana', reason: 'not now' });

      const held = await desk.carryOut(request.draftId);

      expect(held.next).toMatchObject({ do: 'end' });
      expect(receiver.count(request.draftId)).toBe(0);
    }
  });

  it("doesn't start an action that expired while it was being claimed", async () => {
    vi.useFakeTimers({ toFake: ['Date'] });
    const late = await approved('/ok', { ttlSeconds: 60 });
    const slow = await approved('/ok', { ttlSeconds: 60 });
    const claimLate = whose('claimRequestEffect', (claim) => async (...given) => {
      const claimed = await claim(...given);
      vi.setSystemTime(Date.now() + 1_000);
      return claimed;
    });

    vi.setSystemTime(Date.now() + 59_000);
    const begun = await desk.carryOut(slow.draftId, claimLate);
    const expired = await desk.carryOut(late.draftId);

    expect(begun.next).toMatchObject({ result: { status: 'completed_with_error' } });
    expect(expired.next).toMatchObject({ result: { status: 'expired' } });
    expect([late, slow].map(({ draftId }) => receiver.count(draftId))).toEqual([0, 0]);
  });
});

describe("an executor that can't reach Temporal", () => {
  const unreachable = (): Promise<void> => Promise.reject(new Error('14 UNAVAILABLE'));

  it('claims nothing, so that the action is executed later', async () => {
    const request = await approved();

    await expect(desk.carryOut(request.draftId, { report: unreachable })).rejects.toMatchObject({
      type: 'NothingStarted',
    });
    expect(await desk.store.claims.get(request.draftId)).toBeUndefined();
    expect(await desk.goOn(request.draftId)).toMatchObject({ status: 'completed' });
    expect(receiver.count(request.draftId)).toBe(1);
  });

  it('keeps trying to report its claim before it starts the effect', async () => {
    const request = await approved();
    const reported: number[] = [];
    const report = async (version: number): Promise<void> => {
      reported.push(version);
      // The first report precedes the claim.
      if (reported.length === 2 || reported.length === 3) await unreachable();
    };

    const { version: seen } = await desk.pass(request.draftId);
    const { version: latest } = await desk.tell(request.draftId, 'changed');

    const done = await desk.carryOut(request.draftId, { report, seen });

    expect(done.next).toMatchObject({ result: { status: 'completed' } });
    // Only the claim raises the reported version, although a message has changed the row.
    expect(latest).toBeGreaterThan(seen);
    expect(reported).toEqual([seen, latest + 1, latest + 1, latest + 1]);
  });

  it('starts nothing if the claim cannot be reported in time', async () => {
    const request = await approved();
    vi.useFakeTimers({ toFake: ['Date'] });
    let calls = 0;
    const report = async (): Promise<void> => {
      calls += 1;
      if (calls === 1) return;
      vi.setSystemTime(Date.now() + 10_000);
      await unreachable();
    };

    const done = await desk.carryOut(request.draftId, { report });

    expect(done.next).toMatchObject({
      result: {
        status: 'completed_with_error',
        error: expect.stringMatching(/^Action .* was not started: the executor could not reach the Temporal server/),
      },
    });
    expect(receiver.count(request.draftId)).toBe(0);
  });
});

describe('an action runs at most once', () => {
  it('when attempts race, whether they belong to one activity call or several', async () => {
    const request = await approved('/slow/300');
    const calls = ['same', 'same', 'same', 'other', 'third', 'fourth'];

    const held = await Promise.all(calls.map((call) => desk.carryOut(request.draftId, { call })));

    expect(receiver.count(request.draftId)).toBe(1);
    expect(held.filter(({ next }) => next.do === 'end')).toHaveLength(1);
    // The other attempts leave the effect to the first, which may still be running.
    const looks = held.flatMap(({ next }) => (next.do === 'look up' ? [next.atMs - Date.now()] : []));
    expect(looks).toHaveLength(5);
    for (const inMs of looks) expect(inMs).toBeGreaterThan(20_000);
    expect(await desk.outcome(request.draftId)).toMatchObject({ status: 'completed' });
  });

  it('when a finished activity is called again, which returns the recorded outcome', async () => {
    const request = await approved();
    const first = await desk.carryOut(request.draftId, { call: 'one' });

    const again = [
      await desk.carryOut(request.draftId, { call: 'one' }),
      await desk.carryOut(request.draftId, { call: 'two' }),
      await desk.lookUp(request.draftId),
    ];

    for (const held of again) expect(held.next).toEqual(first.next);
    expect(receiver.count(request.draftId)).toBe(1);
  });

  it("and still completes when the database's answer to the claim is lost", async () => {
    const request = await approved();
    const unheard = whose('claimRequestEffect', (claim) => async (...given) => {
      await claim(...given);
      return claim(...given);
    });

    const held = await desk.carryOut(request.draftId, unheard);

    expect(held.next).toMatchObject({ result: { status: 'completed' } });
    expect(receiver.count(request.draftId)).toBe(1);
  });

  it('when its request changes during the checks, which are then repeated', async () => {
    const request = await approved();
    let cancelled = false;
    const slow = whose('claimRequestEffect', (claim) => async (...given) => {
      if (!cancelled) await desk.tell(request.draftId, 'cancel');
      cancelled = true;
      return claim(...given);
    });

    const held = await desk.carryOut(request.draftId, slow);

    expect(held.next).toMatchObject({ result: { status: 'cancelled' } });
    expect(receiver.count(request.draftId)).toBe(0);
  });

  it('when its executor is suspended after the claim, and then starts nothing', async () => {
    const request = await approved('/ok', { ttlSeconds: 3_600, timeoutSeconds: 600 });
    const stood = whose('claimRequestEffect', (claim) => async (...given) => {
      const claimed = await claim(...given);
      vi.useFakeTimers({ toFake: ['Date'], now: Date.now() + 30_000 });
      return claimed;
    });

    const held = await desk.carryOut(request.draftId, stood);

    expect(held.next).toMatchObject({
      result: {
        status: 'completed_with_error',
        error: expect.stringMatching(/^Action .* was not started in time, because its executor was delayed/),
      },
    });
    expect(receiver.count(request.draftId)).toBe(0);
  });

  it('when one executor is suspended before the claim and another one runs it', async () => {
    const request = await approved();
    const stood = whose('claimRequestEffect', (claim) => async (...given) => {
      await desk.lookUp(request.draftId);
      vi.useFakeTimers({ toFake: ['Date'], now: Date.now() + 30_000 });
      await desk.carryOut(request.draftId);
      return claim(...given);
    });

    const held = await desk.carryOut(request.draftId, stood);

    expect(held.next).toMatchObject({ result: { status: 'completed' } });
    expect(receiver.count(request.draftId)).toBe(1);
  });

  it("when its request's row is restored, because it can't get a second claim", async () => {
    const request = await approved();
    const { requests } = desk.store;
    const before = await requests.get(request.draftId);
    await desk.carryOut(request.draftId);
    await requests.updateRequest({ id: request.draftId, call: 'by hand', nowMs: Date.now() }, () => ({
      ...(before === undefined ? {} : { state: before.state }),
      createCallerAnswer: () => null,
    }));

    const again = desk.carryOut(request.draftId);

    await expect(again).rejects.toMatchObject({ type: 'NothingStarted' });
    expect(receiver.count(request.draftId)).toBe(1);
  });

  it("when the database is restored, because an outdated request isn't executed", async () => {
    const request = await approved();
    const { version = 0 } = (await desk.store.requests.get(request.draftId)) ?? {};

    const lost = [
      desk.carryOut(request.draftId, { seen: version + 1 }),
      desk.lookUp(request.draftId, { seen: version + 1 }),
      desk.carryOut('a-draft-that-is-not-in-the-store'),
    ];

    for (const call of lost) await expect(call).rejects.toMatchObject({ type: 'RequestLost' });
    expect(receiver.count(request.draftId)).toBe(0);
  });
});

describe('a database outage', () => {
  const away = (): Promise<never> => Promise.reject(new StoreUnavailable('away'));

  it("before the claim leaves the action approved, and it's tried again", async () => {
    const request = await approved();

    await expect(
      desk.carryOut(
        request.draftId,
        whose('claimRequestEffect', () => away),
      ),
    ).rejects.toMatchObject({
      type: 'NothingStarted',
    });
    const held = await desk.lookUp(request.draftId);

    expect(held.next).toMatchObject({ do: 'carry out' });
    expect(receiver.count(request.draftId)).toBe(0);
    vi.useFakeTimers({ toFake: ['Date'], now: Date.now() + 1_000 });
    expect(await desk.goOn(request.draftId)).toMatchObject({ status: 'completed' });
  });

  it("after the effect doesn't lose the outcome, because saving it is retried", async () => {
    const request = await approved();
    let tries = 0;
    const back = whose(
      'settleRequestEffect',
      (settle) =>
        (...given) =>
          (tries += 1) < 3 ? away() : settle(...given),
    );

    const held = await desk.carryOut(request.draftId, back);

    expect(held.next).toMatchObject({ result: { status: 'completed' } });
  });

  it('that outlasts the retries leaves an unknown outcome with what the executor knows', async () => {
    const request = await approved();
    const gone = whose('settleRequestEffect', () => () => {
      vi.setSystemTime(Date.now() + 60_000);
      return away();
    });

    vi.useFakeTimers({ toFake: ['Date'] });
    const given = desk.carryOut(request.draftId, gone);

    await expect(given).rejects.toMatchObject({
      type: 'OutcomeUnknown',
      message: expect.stringMatching(/^Action .* happened, but its outcome could not be recorded/),
    });
    expect((await desk.store.claims.get(request.draftId))?.settlement).toBeNull();
  });

  it("that loses the answer to a saved outcome doesn't make the retry record it as a late outcome", async () => {
    const request = await approved();
    const unheard = whose('settleRequestEffect', (settle) => async (caller, ...given) => {
      await settle(caller, ...given);
      await desk.pass(request.draftId);
      return settle({ ...caller, call: 'again' }, ...given);
    });

    const held = await desk.carryOut(request.draftId, unheard);

    expect(held.next).toMatchObject({ result: { status: 'completed' } });
    expect(await desk.recorded(request.run)).not.toContain('effect.late_truth');
  });
});
