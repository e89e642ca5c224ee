import { sql } from 'kysely';
import { expect, it, onTestFinished } from 'vitest';
import { getStoreLocation, readConfig } from '../../../src/config/config.ts';
import type { Database } from '../../../src/store/database/database.ts';
import { openDatabase } from '../../../src/store/open.ts';
import { describeOnPostgresql, type Fresh } from '../../support/databases.ts';

async function open(fresh: Fresh, env: Record<string, string> = {}): Promise<Database> {
  const { location } = await fresh({ isEmpty: true });
  const config = readConfig({ DATABASE_URL: 'url' in location ? location.url : '', ...env });
  const database = await openDatabase(getStoreLocation(config));
  onTestFinished(() => database.close());
  return database;
}

/** Work that runs in turn uses one connection of the pool. */
async function run(database: Database, query: ReturnType<typeof sql>): Promise<unknown[]> {
  return (await database.write((tx) => query.execute(tx))).rows;
}

const echo = (text: string): ReturnType<typeof sql> => sql`select ${text}::text as text`;
const PREPARED = sql`select statement from pg_prepared_statements`;

describeOnPostgresql('prepared statements', (fresh) => {
  it.each([
    [{}, [{ statement: 'select $1::text as text' }]],
    [{ MANDATE_PREPARED_STATEMENTS: 'no' }, []],
  ])('are kept once for a connection, with the settings %j', async (env, kept) => {
    const database = await open(fresh, env);

    expect(await run(database, echo('a'))).toEqual([{ text: 'a' }]);
    expect(await run(database, echo('b'))).toEqual([{ text: 'b' }]);
    expect(await run(database, PREPARED)).toEqual(kept);
  });

  it('are given up if the connection has lost them, as behind a pooler', async () => {
    const database = await open(fresh);
    await run(database, echo('a'));
    await run(database, sql`deallocate all`);

    expect(await run(database, echo('b'))).toEqual([{ text: 'b' }]);
    expect(await run(database, PREPARED)).toEqual([]);
  });

  it('follow a migration that adds a column', async () => {
    const database = await open(fresh);
    const all = sql`select * from notes where id = ${1}`;
    await run(database, sql`create table notes as select 1 as id`);
    await run(database, all);
    await run(database, sql`alter table notes add column text text`);

    expect(await run(database, all)).toEqual([{ id: 1, text: null }]);
  });

  it('do not grow without limit', async () => {
    const database = await open(fresh);

    await database.write(async (tx) => {
      for (let index = 0; index < 600; index++) await sql`select ${1}::integer + ${sql.lit(index)}`.execute(tx);
    });

    expect(await run(database, PREPARED)).toEqual([]);
  });
});
