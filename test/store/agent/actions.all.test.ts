import { expect, it } from 'vitest';
import { toActionError } from '../../../src/policy/dispatch/action-error.ts';
import { describeOnEachDatabase, openFresh } from '../../support/databases.ts';
import { executeAction } from '../../support/executed-action.ts';

const day = (date: number, hour = 12): string => `2026-12-${String(date).padStart(2, '0')}T${hour}:00:00.000Z`;
const period = { from: day(14, 10), to: day(21, 10) };
const DONE = { receipt: { url: 'https://example.org/1' } };

describeOnEachDatabase('the actions of an agent', (fresh) => {
  it('are dated by execution, or by proposal if not executed', async () => {
    const store = await openFresh(fresh);
    const late = await executeAction(store, {}, { proposed: day(1), executed: day(15), outcome: DONE });
    const waiting = await executeAction(store, {}, { proposed: day(16) });
    const failed = await executeAction(
      store,
      {},
      { proposed: day(17), executed: day(18), outcome: toActionError('other', 'no') },
    );
    await executeAction(store, {}, { proposed: day(15), executed: day(22), outcome: DONE });
    await executeAction(store, { agent: 'other' }, { proposed: day(16), executed: day(16), outcome: DONE });

    const actions = await store.agents.listActions({ agent: 'packer', period, limit: 10 });

    expect(actions.map(({ at, state }) => [at, state.requestId])).toEqual([
      [day(18), failed],
      [day(16), waiting],
      [day(15), late],
    ]);
    expect(await store.agents.countActivity({ agent: 'packer', period })).toEqual({
      runs: 0,
      actions: { completed: 1, approved: 1, completed_with_error: 1 },
    });
  });

  it('are paged without gaps or repeats, also with equal times', async () => {
    const store = await openFresh(fresh);
    for (let count = 0; count < 5; count += 1) {
      await executeAction(store, {}, { proposed: day(15), executed: day(16), outcome: DONE });
    }

    const ids: string[] = [];
    for (let after: { at: string; requestId: string } | undefined; ;) {
      const page = await store.agents.listActions({ agent: 'packer', period, limit: 2, after });
      ids.push(...page.map(({ state }) => state.requestId));
      const last = page.at(-1);
      if (last === undefined) break;
      after = { at: last.at, requestId: last.state.requestId };
    }

    expect(new Set(ids).size).toBe(5);
    expect(ids).toHaveLength(5);
  });
});
