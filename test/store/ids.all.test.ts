import { expect, it } from 'vitest';
import type { Store } from '../../src/store/open.ts';
import { describeOnEachDatabase, openFresh } from '../support/databases.ts';
import { executeAction } from '../support/executed-action.ts';

const TIME = '2020-01-31T12:00:00.000Z';

async function addSessions({ agentSessions }: Store, ...ids: readonly string[]): Promise<void> {
  const call = { folder: '/shop', time: TIME, id: 'one', call: 'ls', rule: 'r', because: 'b' };
  for (const sessionId of ids) await agentSessions.recordCall({ ...call, sessionId, result: 'denied' });
}

const find = async (store: Store, prefix: string): Promise<string[]> =>
  (await store.findIds({ prefix })).map(({ id }) => id).sort();

describeOnEachDatabase('a search for ids', (fresh) => {
  it('reads a prefix as text, in its case', async () => {
    const store = await openFresh(fresh);
    const [plain = '', underscore = '', upper = ''] = ['abc', 'a_c', 'Abc'].map((start) => start.padEnd(22, '0'));
    for (const draftId of [plain, underscore, upper]) await executeAction(store, { draftId }, { proposed: TIME });

    expect(await store.findIds({ prefix: 'ab' })).toEqual([
      { kind: 'request', id: plain, about: 'packer', time: TIME },
    ]);
    expect(await find(store, 'a')).toEqual([underscore, plain]);
    expect(await find(store, 'a_')).toEqual([underscore]);
    for (const prefix of ['', '%', 'a%', '_', 'a\\', 'a*', "' or ''='", 'bc'])
      expect(await find(store, prefix)).toEqual([]);
    expect(await store.findIds({ prefix: 'ab', kind: 'run' })).toEqual([]);
  });

  it('finds a session as the page prints it, and prefers a whole id', async () => {
    const store = await openFresh(fresh);
    await addSessions(store, 'claude/c2830296-7d4e', 'codex/c283ffff', 'shop/job 1', 'shop/job 12', 'shop/日本😀x');

    for (const prefix of ['claude c2830296', 'claude/c2830296', 'c2830296', 'claude c'])
      expect(await find(store, prefix)).toEqual(['claude/c2830296-7d4e']);
    expect(await find(store, 'c283')).toEqual(['claude/c2830296-7d4e', 'codex/c283ffff']);
    for (const prefix of ['shop/job 1', 'shop job 1', 'job 1'])
      expect(await find(store, prefix)).toEqual(['shop/job 1']);
    expect(await find(store, '日本')).toEqual(['shop/日本😀x']);
    for (const prefix of ['claude', 'claude/', 'codex c2830296']) expect(await find(store, prefix)).toEqual([]);
  });

  it('returns ten of many, and a whole id among them', async () => {
    const store = await openFresh(fresh);
    await addSessions(store, ...Array.from({ length: 12 }, (_, index) => `shop/job${index}`), 'shop/job');

    expect(await find(store, 'shop/jo')).toHaveLength(10);
    expect(await find(store, 'job')).toEqual(['shop/job']);
  });
});
