import { afterAll, afterEach, beforeAll, describe, expect, it, vi } from 'vitest';
import type { DispatchOutcome, DispatchRequest } from '../../../src/contract/dispatch/dispatch.ts';
import { openDesk, type Desk } from '../../support/desk.ts';
import { aDispatch } from '../../support/dispatches.ts';
import { hardening } from '../../support/hardening.ts';
import { aMandate, grantIn, withdraw } from '../../support/mandates.ts';
import { startReceiver, type Receiver } from '../../support/receiver.ts';

let receiver: Receiver;
beforeAll(async () => {
  receiver = await startReceiver();
});
afterAll(async () => receiver.close());

const cleanups: (() => Promise<void>)[] = [];
afterEach(async () => {
  vi.useRealTimers();
  for (const cleanup of cleanups.splice(0).reverse()) await cleanup();
});

async function deskWith(layers: object): Promise<Desk> {
  const configured = await hardening(layers);
  cleanups.push(() => configured.remove());
  const desk = await openDesk({ ...receiver.env, ...configured.env });
  cleanups.push(() => desk.close());
  return desk;
}

const to = (path: string, overrides: Partial<DispatchRequest> = {}): DispatchRequest =>
  aDispatch(`${receiver.url}${path}`, { approval: 'none', ...overrides });

function wait(seconds: number): void {
  vi.useFakeTimers({ toFake: ['Date'], now: Date.now() + seconds * 1_000 });
}

const waitsFor = ({ status, deferred }: DispatchOutcome): unknown => [status, deferred?.result];

describe('an action under a rate limit', () => {
  it('waits for the given time and is then executed', async () => {
    const desk = await deskWith({ cooldown: { seconds: 30 } });
    const second = to('/ok');
    await desk.follow(to('/ok'));

    const held = await desk.follow(second);
    wait(30);

    expect(waitsFor(held)).toEqual(['approved', 'debounced']);
    expect(await desk.goOn(second.draftId)).toMatchObject({ status: 'completed' });
    expect(await desk.recorded(second.run)).toEqual([
      'draft.created',
      'draft.deferred',
      'effect.claimed',
      'effect.settled',
    ]);
  });

  it('is checked again after the wait, and needs approval if its standing approval was withdrawn', async () => {
    const desk = await deskWith({ cooldown: { seconds: 30 } });
    const { id } = await grantIn(desk.store, aMandate({ maxUses: 5 }, { targets: [{ url: `${receiver.url}/**` }] }));
    const asked = { approval: { approvers: [{ id: 'ana' }] } };
    const [first, second] = [to('/ok', asked), to('/ok', asked)];
    expect(await desk.follow(first)).toMatchObject({ status: 'completed', mandate: id });

    expect(waitsFor(await desk.follow(second))).toEqual(['approved', 'debounced']);
    await withdraw(desk.store, id);
    wait(30);
    expect(await desk.goOn(second.draftId)).toMatchObject({ status: 'pending' });
    await desk.pass(second.draftId);
    await desk.tell(second.draftId, 'approve', 'ana');

    const outcome = await desk.goOn(second.draftId);
    expect(outcome).toMatchObject({ status: 'completed', requestId: second.draftId });
    expect(outcome.mandate).toBeUndefined();
    expect(await desk.store.standingApprovals.get(id)).toMatchObject({ uses: 1 });
  });

  it('expires if the wait is too long, and uses nothing up', async () => {
    const desk = await deskWith({ hourlyCap: 1 });
    await desk.follow(to('/ok'));
    const request = to('/ok', { ttlSeconds: 30 });

    await desk.follow(request);
    wait(30);

    expect(await desk.goOn(request.draftId)).toMatchObject({ status: 'expired', result: 'debounced' });
    expect(receiver.count(request.draftId)).toBe(0);
    expect(await desk.store.claims.get(request.draftId)).toBeUndefined();
  });

  it('waits while the circuit breaker is open, and operators get one alert when it opens and one when it closes', async () => {
    const desk = await deskWith({ breaker: { threshold: 2, recoverySeconds: 30 } });
    const [opening, probe] = [to('/answer/400'), to('/ok')];
    await desk.follow(to('/answer/400'));
    await desk.follow(opening);

    expect(waitsFor(await desk.follow(probe))).toEqual(['approved', 'circuit_open']);
    wait(30);
    expect(await desk.goOn(probe.draftId)).toMatchObject({ status: 'completed' });

    expect(desk.notices(opening.run).map((each) => each.class)).toEqual(['breaker_opened']);
    expect(desk.notices(probe.run).map((each) => each.class)).toEqual(['breaker_closed']);
  });

  it("counts as one failure if its outcome is unknown, however often it's looked up", async () => {
    const desk = await deskWith({ breaker: { threshold: 2, recoverySeconds: 30 } });
    const unknown = to('/answer/500');
    await desk.follow(unknown);

    for (const _look of [1, 2, 3]) await desk.lookUp(unknown.draftId);

    expect(await desk.follow(to('/ok'))).toMatchObject({ status: 'completed' });
    expect(desk.notices(unknown.run).map((each) => each.class)).toEqual(['effect_unknown']);
  });

  it('waits with all other actions after too many have run, and operators get one alert', async () => {
    const desk = await deskWith({ thermal: { max: 2, windowSeconds: 900, pauseSeconds: 30 } });
    for (const request of [to('/ok'), to('/ok')]) await desk.follow(request);
    const hot = [to('/ok'), to('/ok')];

    for (const request of hot) expect(waitsFor(await desk.follow(request))).toEqual(['approved', 'deferred_thermal']);
    wait(30);
    for (const request of hot) expect(await desk.goOn(request.draftId)).toMatchObject({ status: 'completed' });

    expect(hot.flatMap(({ run }) => desk.notices(run)).map((each) => each.class)).toEqual(['thermal_tripped']);
  });

  it.each([
    ['that is refused', { declared: ['venture_kill'] }, 'terminal_unrecoverable'],
    [
      'outside the allow-list',
      { action: { kind: 'webhook', target: { url: 'http://192.0.2.1/elsewhere' }, payload: { body: 'hello' } } },
      'verify_failed',
    ],
  ] as const)('is not held up by one %s, which has used up nothing', async (_what, overrides, status) => {
    const desk = await deskWith({ hourlyCap: 1 });

    expect(await desk.follow(to('/ok', overrides as Partial<DispatchRequest>))).toMatchObject({ status });
    expect(await desk.follow(to('/ok'))).toMatchObject({ status: 'completed' });
  });

  it("isn't delayed by attempts that lost the race for a claim, because they use nothing up", async () => {
    const desk = await deskWith({ hourlyCap: 2 });
    const request = to('/ok');
    await desk.propose(request);
    await Promise.all([1, 2, 3, 4].map(() => desk.carryOut(request.draftId)));

    expect(await desk.follow(to('/ok'))).toMatchObject({ status: 'completed' });
    expect(receiver.count(request.draftId)).toBe(1);
  });

  it("isn't delayed by another agent's limits", async () => {
    const desk = await deskWith({ perAgent: { cooldown: null, hourlyCap: 1, breaker: null, thermal: null } });
    await desk.follow(to('/ok', { agent: 'busy' }));

    expect(waitsFor(await desk.follow(to('/ok', { agent: 'busy' })))).toEqual(['approved', 'debounced']);
    expect(await desk.follow(to('/ok', { agent: 'calm' }))).toMatchObject({ status: 'completed' });
  });

  it('waits if its provider asks for a delay, while actions for other providers continue', async () => {
    const other = await startReceiver();
    cleanups.push(() => other.close());
    const desk = await openDesk({ ...receiver.env, MANDATE_WEBHOOK_URLS: `${receiver.url},${other.url}` });
    cleanups.push(() => desk.close());

    const [busy, same, another] = [
      await desk.follow(to('/answer/429')),
      await desk.follow(to('/ok')),
      await desk.follow(aDispatch(`${other.url}/answer/401`, { approval: 'none' })),
    ];

    expect(busy).toMatchObject({ status: 'completed_with_error', error: expect.stringContaining('429') });
    expect(waitsFor(same)).toEqual(['approved', 'debounced']);
    // It has another key, and so it has been asked.
    expect(another).toMatchObject({ status: 'completed_with_error', error: expect.stringContaining('401') });
  });
});
