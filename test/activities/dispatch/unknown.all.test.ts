import Sqlite from 'libsql';
import { afterAll, afterEach, beforeAll, describe, expect, it, vi } from 'vitest';
import { proveSettlement } from '../../../src/client.ts';
import type { DispatchRequest } from '../../../src/contract/dispatch/dispatch.ts';
import { openDesk, type Desk } from '../../support/desk.ts';
import { aDispatch } from '../../support/dispatches.ts';
import { startReceiver, type Receiver } from '../../support/receiver.ts';
import { tokenFor } from '../../support/tokens.ts';
import { until } from '../../support/until.ts';

let desk: Desk;
let receiver: Receiver;
beforeAll(async () => {
  receiver = await startReceiver();
  desk = await openDesk(receiver.env);
});
afterEach(() => vi.useRealTimers());
afterAll(async () => {
  await desk.close();
  await receiver.close();
});

const HAPPENED = { by: 'olga', outcome: 'happened', url: 'https://example.com/17' };
const DID_NOT = { by: 'omar', outcome: 'did_not_happen', reason: 'not in their log' };

async function anUnknown(): Promise<DispatchRequest> {
  const request = aDispatch(`${receiver.url}/answer/500`, { approval: 'none' });
  expect(await desk.follow(request)).toMatchObject({ status: 'needs_reconciliation', result: 'unknown' });
  return request;
}

const effectsOf = async ({ run }: DispatchRequest): Promise<string[]> =>
  (await desk.recorded(run)).filter((type) => type.startsWith('effect.'));

describe('an unknown outcome', () => {
  it("can't be reconciled once the outcome is known, or by an invalid message", async () => {
    const waiting = aDispatch(`${receiver.url}/answer/500`);
    await desk.propose(waiting);
    const unknown = await anUnknown();

    const early = await desk.reconcile(waiting.draftId, HAPPENED);
    const maybe = await desk.reconcile(unknown.draftId, { by: 'olga', outcome: 'perhaps' });

    expect(early).toMatchObject({ outcome: 'NotUnknown', status: 'pending' });
    expect(maybe).toMatchObject({ outcome: 'Invalid', message: expect.stringMatching(/^outcome: /) });
  });

  it("causes one alert however often it's looked up, and stays open", async () => {
    const request = await anUnknown();

    const waits: (number | undefined)[] = [];
    vi.useFakeTimers({ toFake: ['Date'] });
    for (const _look of [1, 2, 3, 4]) {
      const { next } = await desk.lookUp(request.draftId);
      waits.push(next.do === 'look up' ? (next.atMs - Date.now()) / 1_000 : undefined);
    }

    expect(waits).toEqual([60, 600, 3_600, undefined]);
    expect(desk.notices(request.run).map((each) => each.class)).toEqual(['effect_unknown']);
    expect(await effectsOf(request)).toEqual(['effect.claimed', 'effect.unknown']);
    expect(receiver.count(request.draftId)).toBe(1);
  });

  it("keeps the attempt's error through later lookups, and if no executor answers one", async () => {
    const { draftId } = await anUnknown();
    const { error } = await desk.outcome(draftId);

    await desk.tell(draftId, 'lost', 'No executor answered.');
    await desk.lookUp(draftId);
    await desk.lookUp(draftId);

    expect(error).toContain('500');
    expect(await desk.outcome(draftId)).toMatchObject({ error });
  });

  it('records its cause even if no executor is left to look it up', async () => {
    const request = aDispatch(`${receiver.url}/answer/500`, { approval: 'none' });
    await desk.propose(request);
    await expect(desk.carryOut(request.draftId)).rejects.toMatchObject({ type: 'OutcomeUnknown' });

    await desk.tell(request.draftId, 'lost', { error: 'Silence.', errorCause: { code: 'worker_lost' } });

    expect(await desk.outcome(request.draftId)).toMatchObject({
      error: 'Silence.',
      errorCause: { code: 'worker_lost' },
    });
  });

  it('is looked up on time while messages arrive', async () => {
    const request = await anUnknown();
    const first = await desk.pass(request.draftId);

    vi.useFakeTimers({ toFake: ['Date'], now: Date.now() + 9_000 });
    const { next } = await desk.tell(request.draftId, 'approve', 'ana');

    expect(next).toMatchObject({ do: 'look up' });
    expect(next).toEqual(first.next);
  });

  it("can only be reconciled with a proof if the namespace isn't trusted", async () => {
    const request = await anUnknown();
    const { draftId } = request;
    const token = await tokenFor(desk.store, 'ada');
    const proven = proveSettlement(token, draftId, { outcome: 'did_not_happen' });
    const say = async (payload: object): Promise<string> =>
      (await desk.reconcile(draftId, payload, { trustNamespace: false })).outcome;

    expect(await say(DID_NOT)).toBe('NotAnOperator');
    expect(await say({ ...proven, reason: 'another one' })).toBe('Invalid');
    expect(await say({ ...proven, workerDied: true })).toBe('Invalid');
    expect(await say(proveSettlement(token, 'another', { outcome: 'did_not_happen' }))).toBe('Invalid');
    expect(await desk.outcome(draftId)).toMatchObject({ status: 'needs_reconciliation' });
    expect(await say(proven)).toBe('accepted');
    expect(await desk.outcome(draftId)).toMatchObject({
      error: expect.stringMatching(/\. ada found that the action did not happen\.$/),
    });
  });

  it("isn't reconciled by a proven message that was sent before it became unknown", async () => {
    const request = aDispatch(`${receiver.url}/answer/500`, { approval: 'none' });
    const { draftId } = request;
    await desk.propose(request);
    const early = proveSettlement(await tokenFor(desk.store, 'eva'), draftId, { outcome: 'did_not_happen' });
    const first = await desk.reconcile(draftId, early, { trustNamespace: false });
    await desk.goOn(draftId);

    expect(first).toMatchObject({ outcome: 'NotUnknown' });
    expect(await desk.reconcile(draftId, early, { trustNamespace: false })).toEqual(first);
    expect(await desk.outcome(draftId)).toMatchObject({ status: 'needs_reconciliation' });
  });

  it('gives the same answer when a reconciliation is repeated', async () => {
    const request = await anUnknown();

    const answers = [
      await desk.reconcile(request.draftId, DID_NOT, { call: 'one' }),
      await desk.reconcile(request.draftId, DID_NOT, { call: 'one' }),
      await desk.reconcile(request.draftId, DID_NOT, { call: 'another' }),
    ];

    expect(answers.map(({ outcome }) => outcome)).toEqual(['accepted', 'accepted', 'AlreadySettled']);
  });

  it.each([
    [HAPPENED, 'completed', { receipt: { settledBy: 'olga', url: HAPPENED.url } }],
    [
      DID_NOT,
      'completed_with_error',
      {
        error: expect.stringMatching(/500.*\. omar found that the action did not happen: not in their log\.$/),
      },
    ],
  ])('can be reconciled by a person: $outcome', async (word, status, more) => {
    const request = await anUnknown();
    // A cancellation changes nothing, since the effect has started.
    await desk.tell(request.draftId, 'cancel');

    expect(await desk.reconcile(request.draftId, word)).toEqual({ outcome: 'accepted', status });
    expect(await desk.outcome(request.draftId)).toMatchObject({ status, ...more });
    expect(await effectsOf(request)).toEqual(['effect.claimed', 'effect.unknown', 'effect.reconciled']);
    expect(receiver.count(request.draftId)).toBe(1);
  });

  it('is reconciled only once if two people try at the same time', async () => {
    const request = await anUnknown();

    const answers = await Promise.all([HAPPENED, DID_NOT].map((word) => desk.reconcile(request.draftId, word)));

    expect(answers.map(({ outcome }) => outcome).sort()).toEqual(['AlreadySettled', 'accepted']);
    const { status } = await desk.outcome(request.draftId);
    expect(new Set(answers.map((answer) => answer.status))).toEqual(new Set([status]));
    expect((await effectsOf(request)).filter((type) => type === 'effect.reconciled')).toHaveLength(1);
  });

  it('can be reconciled during a lookup, whose result then changes nothing', async () => {
    const request = await anUnknown();
    const { claims } = desk.store;
    const get: typeof claims.get = async (id) => {
      const claim = await claims.get(id);
      await desk.reconcile(id, HAPPENED);
      return claim;
    };

    const held = await desk.lookUp(request.draftId, {
      deps: { store: { ...desk.store, claims: { ...claims, get } } },
    });

    expect(held.next).toMatchObject({ do: 'end', result: { status: 'completed' } });
    expect((await desk.outcome(request.draftId)).error).toBeUndefined();
  });

  it('is resolved when the attempt reports its outcome late', async () => {
    const request = aDispatch(`${receiver.url}/slow/600`, { approval: 'none' });
    await desk.propose(request);
    const attempt = desk.carryOut(request.draftId);
    await until('the delivery', () => receiver.count(request.draftId) === 1);

    const { next } = await desk.lookUp(request.draftId);
    await attempt;

    expect(next).toMatchObject({ do: 'look up' });
    expect(await desk.outcome(request.draftId)).toMatchObject({ status: 'completed', result: 'executed' });
    expect(await effectsOf(request)).toEqual(['effect.claimed', 'effect.unknown', 'effect.settled']);
  });

  it("keeps a person's reconciliation, and records the attempt's late outcome beside it", async () => {
    const request = aDispatch(`${receiver.url}/slow/600`, { approval: 'none' });
    await desk.propose(request);
    const attempt = desk.carryOut(request.draftId);
    await until('the delivery', () => receiver.count(request.draftId) === 1);

    await desk.lookUp(request.draftId);
    await desk.reconcile(request.draftId, DID_NOT);
    const held = await attempt;

    expect(held.next).toMatchObject({ do: 'end', result: { status: 'completed_with_error' } });
    expect(await effectsOf(request)).toEqual([
      'effect.claimed',
      'effect.unknown',
      'effect.reconciled',
      'effect.late_truth',
    ]);
  });

  it.each([
    ['draft', '{"id": 1}'],
    ['draft', ''],
    ['signature', 'tampered'],
    ['digest', 'tampered'],
    ['kind', ''],
  ])(
    "can be reconciled by a person if the %s of its claim was changed to %j, which doesn't mislead the lookup",
    async (column, value) => {
      const request = await anUnknown();
      const database = new Sqlite(desk.file, { timeout: 5_000 });
      database.prepare(`update effect_claims set ${column} = ? where draft_id = ?`).run(value, request.draftId);
      database.close();

      await desk.lookUp(request.draftId);

      expect(await desk.outcome(request.draftId)).toMatchObject({ status: 'needs_reconciliation' });
      expect(await desk.reconcile(request.draftId, DID_NOT)).toMatchObject({ outcome: 'accepted' });
    },
  );
});
