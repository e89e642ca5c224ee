import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { describeOnPostgresql } from '../support/databases.ts';
import { openCli, type Cli } from './support/mandate-cli.ts';

const REFUSAL = "has another application's tables";

describeOnPostgresql("an application's DATABASE_URL", (fresh) => {
  let cli: Cli;
  beforeEach(async () => {
    cli = await openCli({ MANDATE_DRAFT_KEYS: `first:${'ab'.repeat(32)}` });
  });
  afterEach(() => cli.remove());

  async function prepare(statements = 'create table orders (id int)') {
    const database = await fresh({ isEmpty: true });
    await database.execute(statements);
    const listTables = () => database.query(`select tablename from pg_tables where schemaname = 'public'`);
    return { database, listTables, env: { DATABASE_URL: (database.location as { url: string }).url } };
  }

  it.each([
    ['run', fileURLToPath(new URL('fixtures/failing.yaml', import.meta.url))],
    ['start', '--url', 'https://mandate.example.org', '--operator', 'ada', '--listen', '127.0.0.1:0'],
    ['people', 'list'],
  ])('is refused by mandate %s', async (...args) => {
    const { listTables, env } = await prepare();

    const { stderr } = await cli.run(args, { env });

    expect(await listTables()).toEqual([{ tablename: 'orders' }]);
    expect(stderr).toContain(REFUSAL);
  });

  it('is refused by mandate restore', async () => {
    const { listTables, env } = await prepare();

    const { stderr } = await cli.run(['restore', join(cli.folder, 'backup')], { env });

    expect(stderr).toContain(REFUSAL);
    expect(await listTables()).toEqual([{ tablename: 'orders' }]);
  });

  it('is accepted after mandate migrate', async () => {
    const { database, env } = await prepare();

    expect(await cli.run(['migrate'], { env })).toMatchObject({ exitCode: 0 });

    await expect((await database.open()).requireOwnSchema()).resolves.toBeUndefined();
  });

  it.each([
    ['another schema', 'create schema shop; create table shop.orders (id int)'],
    ['an extension', 'create table spatial_ref_sys (id int); alter extension plpgsql add table spatial_ref_sys'],
    ['a first migration that was killed', 'create table mandate_migrations (name text)'],
  ])('is not suspected because of a table of %s', async (_owner, statements) => {
    const { database } = await prepare(statements);

    await expect((await database.open()).requireOwnSchema()).resolves.toBeUndefined();
  });
});
