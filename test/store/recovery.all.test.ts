import { expect, it } from 'vitest';
import { backUp, copyFile } from '../support/backup.ts';
import { describeOnEachDatabase, describeOnSqlite, openFresh } from '../support/databases.ts';
import { tokenFor } from '../support/tokens.ts';

describeOnEachDatabase('the missing results of a restored database', (fresh) => {
  it('is kept however much it is', async () => {
    const { recovery, globalStops } = await openFresh(fresh);
    const lost = Array.from({ length: 20_000 }, (_, index) => {
      return { id: `action/${index}`, runId: 'run', type: 'action', closedAt: '2026-01-01T00:00:00.000Z' } as const;
    });

    await recovery.saveComparison({ namespace: 'default', until: undefined, lost });

    expect(await recovery.listUnacceptedLostWorkflows()).toHaveLength(lost.length);
    expect(await globalStops.getGlobalStop()).toMatchObject({ by: 'mandate' });
  });
});

describeOnSqlite('a database that loses a ledger entry which this process has seen', (fresh) => {
  it('stops everything', async () => {
    const database = await fresh();
    const store = await database.open();
    await store.migrate();
    const backup = backUp('file' in database.location ? database.location.file : '');
    await tokenFor(store, 'ana');

    backup.restore();
    await store.recovery.guardLedger();

    expect(await store.globalStops.getGlobalStop()).toMatchObject({ by: 'mandate' });
  });
});

describeOnSqlite('a file that is replaced by an older copy under a running process', (fresh) => {
  it('stops everything and is written from then on', async () => {
    const database = await fresh();
    const store = await database.open();
    await store.migrate();
    await tokenFor(store, 'ana');
    const older = copyFile('file' in database.location ? database.location.file : '');
    await tokenFor(store, 'ben');

    older.restore();
    await store.recovery.guardLedger();
    await tokenFor(store, 'cleo');

    expect(await store.globalStops.getGlobalStop()).toMatchObject({
      by: 'mandate',
      reason: expect.stringMatching(/restored from an older state/),
    });
    // As another process reads it.
    expect(await database.query('select id from principals order by id')).toEqual([{ id: 'ana' }, { id: 'cleo' }]);
  });
});
