import { expect, it } from 'vitest';
import { MIGRATION_TABLE } from '../../../src/store/database/migration-table.ts';
import { MIGRATIONS } from '../../../src/store/database/migrations.ts';
import { createDatabase } from '../../../src/store/database/database.ts';
import { migrate, SchemaMismatch } from '../../../src/store/database/migrate.ts';
import { openPostgresql } from '../../../src/store/database/postgresql.ts';
import { openSqlite } from '../../../src/store/database/sqlite.ts';
import { TABLES } from '../../../src/store/database/tables.ts';
import { describeOnEachDatabase } from '../../support/databases.ts';
import { dumpSchema } from '../../support/schema.ts';
import { aFact } from '../facts.ts';
import format1 from './format-1-schema.json' with { type: 'json' };

describeOnEachDatabase('schema', (fresh) => {
  it('names the command to run while migrations are missing', async () => {
    const store = await (await fresh({ isEmpty: true })).open();

    await expect(store.requireCompatibleSchema()).rejects.toThrow(SchemaMismatch);
    await expect(store.requireCompatibleSchema()).rejects.toThrow('mandate migrate');
  });

  it('is brought up to date once, and keeps its data', async () => {
    const store = await (await fresh({ isEmpty: true })).open();

    const first = await store.migrate();
    const [entry] = await store.ledger.append([aFact()]);
    const second = await store.migrate();

    await store.requireCompatibleSchema();
    expect(first.applied).toEqual(Object.keys(MIGRATIONS));
    expect(second.applied).toEqual([]);
    expect(await store.ledger.getLastEntry()).toEqual(entry);
  });

  it('is left alone when it is newer than this program', async () => {
    const database = await fresh();
    const store = await database.open();
    await store.migrate();

    await database.execute(`insert into mandate_migrations (name, timestamp) values ('9999_later', '2099-01-01')`);

    await expect(store.requireCompatibleSchema()).rejects.toThrow(/changed by another version of Mandate.*9999_later/);
    await expect(store.migrate()).rejects.toThrow(SchemaMismatch);
  });

  it('applies a migration that comes before one that is there already', async () => {
    const database = await fresh({ isEmpty: true });
    const { location } = database;
    const opened = createDatabase(
      'url' in location ? await openPostgresql(location.url) : await openSqlite(location.file),
    );
    const change = { up: () => Promise.resolve() };
    await migrate(opened, { ...MIGRATIONS, '9002_second': change });

    const then = await migrate(opened, { ...MIGRATIONS, '9001_first': change, '9002_second': change });
    await opened.close();

    expect(then.applied).toEqual(['9001_first']);
  });

  it.each([
    ['an approval that came later', { status: 'approved', endedAtMs: 2_000 }, []],
    ['a question that is still open', { status: 'pending' }, []],
    ['an approval that came earlier', { status: 'approved', endedAtMs: 500 }, ['first']],
    ['a request that was cancelled', { status: 'cancelled', endedAtMs: 2_000 }, ['first']],
  ])('keeps the rejections of earlier releases unless %s exists', async (_what, approval, kept) => {
    const database = await fresh({ isEmpty: true });
    const { location } = database;
    const older = createDatabase(
      'url' in location ? await openPostgresql(location.url) : await openSqlite(location.file),
    );
    const before = Object.entries(MIGRATIONS).filter(([name]) => name < '0009');
    await migrate(older, Object.fromEntries(before));
    const request = (id: string, its: { readonly status: string; readonly endedAtMs?: number }): string => {
      const state = JSON.stringify({ question: { approval: { digest: 'd1', digests: ['d1'], ...its } } });
      const ended = its.endedAtMs === undefined ? 0 : 1;
      return `insert into requests (id, workflow_id, execution, version, given, last_call, last_answer, state, created_at, run, status, ended)
        values ('${id}', 'action/${id}', 'e', 1, 'g', 'c', 'null', '${state}', '2026-01-01', 'run-1', '${its.status}', ${ended})`;
    };
    await database.execute(request('first', { status: 'rejected', endedAtMs: 1_000 }));
    await database.execute(request('second', approval));

    await migrate(older, Object.fromEntries(Object.entries(MIGRATIONS).filter(([name]) => name < '0010')));
    await older.close();

    const rows = (await database.query('select request_id from rejections')) as { request_id: string }[];
    expect(rows.map((row) => row.request_id)).toEqual(kept);
  });

  it('empties the answers to the proposals of runs that an earlier release has pruned', async () => {
    const database = await fresh();
    const store = await database.open();
    await store.migrate();
    for (const [run, prunedAt] of Object.entries({ kept: 'null', pruned: "'2020'" })) {
      await database.execute(`
        insert into runs (id, workflow_id, execution, version, call_id, last_answer, request, pipeline, status,
          started_at, state, pruned_at) values ('${run}', '${run}', '', 1, '', '', '', '', '', '', '{}', ${prunedAt});
        insert into agents (id, run, agent, stage, phase, status, version, change_id, state, started_at, is_halted)
          values ('${run}', '${run}', '', '', '', '', 1, '', '{}', '', 0);
        insert into proposals (agent_id, name, digest, answer, draft_id) values
          ('${run}', 'a', '', '{"outcome":"accepted","draftId":"${run}","note":"text"}', '${run}'),
          ('${run}', 'b', '', '{"outcome":"refused","reason":"text"}', null)`);
    }
    await database.execute(`delete from ${MIGRATION_TABLE} where name = '0049_pruned_proposals'`);

    await store.migrate();

    expect(await database.query('select answer from proposals order by agent_id, name')).toEqual([
      { answer: '{"outcome":"accepted","draftId":"kept","note":"text"}' },
      { answer: '{"outcome":"refused","reason":"text"}' },
      { answer: '{"outcome":"accepted","draftId":"pruned"}' },
      { answer: '{"outcome":"refused","reason":"Removed by retention"}' },
    ]);
  });

  it('starts with the schema of the first released format', async () => {
    const database = await fresh({ isEmpty: true });
    const { location } = database;
    const { kysely } = 'url' in location ? await openPostgresql(location.url) : await openSqlite(location.file);

    await MIGRATIONS['0001_schema']?.up(kysely);
    await kysely.destroy();

    expect(await dumpSchema(database.kind, (statement) => database.query(statement))).toEqual(format1[database.kind]);
  });

  it('ends with the tables that the program works with', async () => {
    const database = await fresh({ isEmpty: true });
    const store = await database.open();

    await store.migrate();

    const { tables } = await dumpSchema(database.kind, (statement) => database.query(statement));
    expect(tables).toEqual(definedTables());
  });
});

/** The table definitions, written as `dumpSchema` writes a database's own. */
function definedTables(): Record<string, string[]> {
  const describe = (columns: (typeof TABLES)[keyof typeof TABLES]): string[] => {
    let keys = 0;
    return Object.entries(columns).map(([name, { type, isKey, isNullable }]) =>
      [
        name.replaceAll(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`),
        type,
        ...(isNullable ? [] : ['not null']),
        ...(isKey ? [`key ${(keys += 1)}`] : []),
      ].join(' '),
    );
  };
  return Object.fromEntries(Object.entries(TABLES).map(([name, columns]) => [name, describe(columns)]));
}
