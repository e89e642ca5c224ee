import { expect, it } from 'vitest';
import type { CallAttempt } from '../../../src/store/dispatch/calls.ts';
import { describeOnEachDatabase, openFresh } from '../../support/databases.ts';

function aCall(id: string, overrides: Partial<CallAttempt> = {}): CallAttempt {
  return {
    id,
    subject: 'draft-1',
    name: 'witness webhook',
    number: 1,
    outcome: 'ok',
    error: null,
    elapsedMs: 12,
    time: '2026-03-01T09:00:00.000Z',
    ...overrides,
  };
}

describeOnEachDatabase('the log of calls', (fresh) => {
  it('keeps the latest state of each attempt, oldest first', async () => {
    const { calls } = await openFresh(fresh);
    const later = aCall('b', { number: 2, time: '2026-03-01T09:00:02.000Z' });
    await calls.saveAttempt(later);
    await calls.saveAttempt(aCall('a', { outcome: 'begun', elapsedMs: 0 }));
    const ended = aCall('a', { outcome: 'failed', error: 'no answer' });
    await calls.saveAttempt(ended);

    expect(await calls.listLatestChronologically({ limit: 10 })).toEqual([ended, later]);
  });

  it('lists the latest of one subject', async () => {
    const { calls } = await openFresh(fresh);
    const third = aCall('c', { number: 3, time: '2026-03-01T09:00:03.000Z' });
    for (const call of [third, aCall('a'), aCall('b', { number: 2 }), aCall('d', { subject: 'draft-2' })]) {
      await calls.saveAttempt(call);
    }

    expect(await calls.listLatestChronologically({ subject: 'draft-1', limit: 2 })).toEqual([
      aCall('b', { number: 2 }),
      third,
    ]);
  });

  it('accepts any text from a provider', async () => {
    const { calls } = await openFresh(fresh);
    await calls.saveAttempt(aCall('a', { outcome: 'failed', error: 'a NUL: \0' }));

    expect(await calls.listLatestChronologically({ limit: 1 })).toMatchObject([{ error: 'a NUL: \ufffd' }]);
  });

  it('deletes attempts after thirty days', async () => {
    const { calls } = await openFresh(fresh);
    await calls.saveAttempt(aCall('old'));
    await calls.saveAttempt(aCall('kept', { time: '2026-03-02T09:00:00.000Z' }));
    await calls.saveAttempt(aCall('new', { time: '2026-04-01T08:00:00.000Z' }));

    expect((await calls.listLatestChronologically({ limit: 10 })).map(({ id }) => id)).toEqual(['kept', 'new']);
  });
});
