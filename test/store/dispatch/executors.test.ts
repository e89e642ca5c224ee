import { expect, it } from 'vitest';
import { openRequest } from '../../support/claims.ts';
import { describeOnEachDatabase, openFresh } from '../../support/databases.ts';
import { aClaim } from '../facts.ts';

/** Returns a time of one day from `hh:mm:ss`. */
const at = (time: string): string => `2026-01-31T${time}.000Z`;

describeOnEachDatabase('executors', (fresh) => {
  it('are alive as long as they say so', async () => {
    const { executors } = await openFresh(fresh);
    const anExecutor = (id: string, seenAt = at('12:00:00')) => {
      return { id, host: 'alpha', pid: 17, startedAt: at('12:00:00'), seenAt };
    };
    for (const id of ['a', 'b', 'c']) await executors.recordHeartbeat(anExecutor(id));

    await executors.recordHeartbeat(anExecutor('b', at('12:01:00')));
    await executors.recordHeartbeat(anExecutor('c', at('12:01:00')));
    await executors.unregister('c');

    expect((await executors.readStatus(at('12:01:10'))).alive).toEqual([anExecutor('b', at('12:01:00'))]);
  });

  it('are listed with the numbers of drafts by status', async () => {
    const store = await openFresh(fresh);
    const drafts = ['completed', 'completed', 'completed_with_error', 'verify_failed', 'approved', 'pending'] as const;
    for (const [index, status] of drafts.entries()) {
      const id = `draft-${index}`;
      await openRequest(store, aClaim({ draftId: id }));
      await store.requests.updateRequest({ id, call: id, nowMs: 0 }, (held) => {
        if (held?.state.draft === undefined) throw new Error('Draft not found.');
        return { state: { ...held.state, draft: { ...held.state.draft, status } }, createCallerAnswer: () => null };
      });
    }

    const { counters } = await store.executors.readStatus(at('12:00:00'));

    expect(counters).toEqual({ processed: 5, executed: 2, failed: 1, refused: 1, deferred: 1, unknown: 0 });
  });
});

describeOnEachDatabase('the pause of all executors', (fresh) => {
  const PAUSE = { by: 'ada', reason: 'the receiver is on fire', time: at('12:00:00') };
  const RESUME = { by: 'ben', time: at('12:30:00') };
  const IN_FORCE = { by: 'ada', reason: 'the receiver is on fire', since: at('12:00:00') };

  it('lasts until an operator resumes them', async () => {
    const { executors, pauses } = await openFresh(fresh);

    const paused = await pauses.pause({ scope: 'executors' }, PAUSE);
    const status = await executors.readStatus(at('12:00:20'));
    const resumed = await pauses.resume({ scope: 'executors' }, RESUME);

    expect(paused).toEqual({ first: true, pause: IN_FORCE });
    expect(status.pause).toEqual({
      kind: 'paused',
      what: 'executor',
      ...IN_FORCE,
      resume: 'mandate resume --executors',
    });
    expect(resumed).toEqual(IN_FORCE);
    expect((await executors.readStatus(at('12:30:00'))).pause).toBeNull();
  });

  it('stays the pause of who made it, and is recorded once', async () => {
    const { pauses, ledger } = await openFresh(fresh);

    await pauses.pause({ scope: 'executors' }, PAUSE);
    const again = await pauses.pause({ scope: 'executors' }, { ...PAUSE, by: 'ben', time: at('12:00:01') });
    await pauses.resume({ scope: 'executors' }, RESUME);
    const twice = await pauses.resume({ scope: 'executors' }, RESUME);

    expect(again).toEqual({ first: false, pause: IN_FORCE });
    expect(twice).toBeUndefined();
    expect((await ledger.listEntries()).map(({ type, body }) => [type, body])).toEqual([
      ['executor.stopped', { by: 'ada', reason: 'the receiver is on fire' }],
      ['executor.started', { by: 'ben' }],
    ]);
  });

  it('does not hold when it cannot be recorded', async () => {
    const { executors, pauses } = await openFresh(fresh);

    const paused = pauses.pause({ scope: 'executors' }, { ...PAUSE, time: 'now' });

    await expect(paused).rejects.toThrow('time');
    expect((await executors.readStatus(at('12:30:00'))).pause).toBeNull();
  });

  it('is made by one of those who try at the same moment, and seen by all', async () => {
    const { pauses } = await openFresh(fresh);

    const tries = await Promise.all(
      ['ada', 'ben', 'eva'].map((by) => pauses.pause({ scope: 'executors' }, { ...PAUSE, by })),
    );

    expect(tries.filter(({ first }) => first)).toHaveLength(1);
    expect(new Set(tries.map(({ pause }) => pause.by)).size).toBe(1);
  });
});
