import { Client } from 'pg';
import { expect, it } from 'vitest';
import type { Store } from '../../src/store/open.ts';
import { claimDraft } from '../support/claims.ts';
import { describeOnPostgresql } from '../support/databases.ts';
import { until } from '../support/until.ts';
import { aClaim, aFact, NO_TERMS } from './facts.ts';

const WHY = { by: 'ada', reason: 'wrong campaign', time: '2026-01-31T12:00:00.000Z' };

// SQLite has one writer: there a stop comes before a claim or after it.
describeOnPostgresql('a stop that is acknowledged while a claim is made', (fresh) => {
  it.each<[string, (store: Store) => Promise<unknown>]>([
    ['of the executors', ({ pauses }) => pauses.pause({ scope: 'executors' }, WHY)],
    ['of the agent', ({ ledger }) => ledger.append([aFact({ type: 'agent.revoked' })])],
    ['of a tool that is not limited', ({ pauses }) => pauses.pause({ scope: 'tool', tool: 'webhook' }, WHY)],
  ])('%s, keeps its effect from beginning', async (_what, stop) => {
    const database = await fresh();
    const [store, operator] = [await database.open(), await database.open()];
    await store.migrate();
    const waiting = (count: number): Promise<boolean> =>
      until(`${count} to wait for a lock`, async () => {
        const found = await database.query(
          "select 1 from pg_stat_activity where datname = current_database() and wait_event_type = 'Lock'",
        );
        return found.length === count;
      });
    const other = new Client({ connectionString: 'url' in database.location ? database.location.url : '' });
    await other.connect();
    await other.query('begin; lock table ledger in exclusive mode');

    const stopped = stop(operator);
    await waiting(1);
    const claim = claimDraft(store, aClaim(), NO_TERMS);
    await waiting(2);
    await other.end();
    await stopped;

    expect(await claim).toMatchObject({ claimed: false });
    expect(await store.claims.get('draft-1')).toBeUndefined();
  });
});
