import { expect, it } from 'vitest';
import { prune } from '../../src/worker/retention/prune.ts';
import { readPastCalls, readSeenNames } from '../../src/rules/view.ts';
import type { Store } from '../../src/store/open.ts';
import { createFolder } from '../integrations/coding-judge/project.ts';
import { describeOnEachDatabase, openFresh } from '../support/databases.ts';

const DAY_MS = 86_400_000;
const since = new Date(0).toISOString();

function record({ callLog }: Store, id: string, timeMs: number, agent = 'support'): Promise<void> {
  const judged = { verdict: 'deny', rule: 'refund', rulesVersion: 'unknown', isWatched: false } as const;
  const context = { user: { id: 7, cards: { card_4711: {}, 'ana@example.org': {} } } };
  const call = { session: 's1', folder: '', tool: 'refund', input: { amount: 5 }, context };
  return callLog.add({ call: { id, time: new Date(timeMs).toISOString(), agent, ...call, ...judged } });
}

describeOnEachDatabase('recorded calls', (fresh) => {
  it('are listed in pages, and counted once they are pruned', async () => {
    const store = await openFresh(fresh);
    const [oldMs, nowMs] = [Date.now() + DAY_MS, Date.now() + 500 * DAY_MS];
    await record(store, 'old', oldMs);
    await record(store, 'of another', oldMs, 'billing');
    for (const id of ['a 1', 'a 2', 'a 3']) await record(store, id, nowMs);
    await prune(
      store,
      { dataFolder: createFolder(), retention: {} },
      { parts: ['rows'], by: 'olga', isDryRun: false, nowMs },
    );

    const first = await readPastCalls(store, { since, agent: 'support', limit: 2 });
    const second = await readPastCalls(store, { since, agent: 'support', limit: 2, after: first.next });

    expect(first).toMatchObject({ rows: [{ id: 'a 1' }, { id: 'a 2' }], pruned: 1, texts: {} });
    expect(second).toEqual({ rows: [expect.objectContaining({ id: 'a 3' })], pruned: 0, texts: {} });
  });

  it('give the names of arguments and facts, without keys that are facts themselves', async () => {
    const store = await openFresh(fresh);
    await record(store, 'a', Date.now());

    expect(await readSeenNames(store)).toMatchObject({
      tools: [{ tool: 'refund', arguments: ['amount'] }],
      facts: { refund: ['user', 'user.id', 'user.cards'] },
    });
  });
});
