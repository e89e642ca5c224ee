// To create and drop a PostgreSQL database takes longer than most tests, because each drop forces a checkpoint. So a
// process empties the database of a test and gives it to the next one.
import { randomBytes } from 'node:crypto';
import { Client } from 'pg';

export const TEST_DATABASE_URL = process.env['TEST_DATABASE_URL'] ?? 'postgres://postgres@127.0.0.1:5432/postgres';

interface Copy {
  readonly name: string;
  /** The tables that are empty in the template. */
  readonly emptyTables: readonly string[];
  /** The others, such as the list of migrations. */
  readonly filledTables: readonly string[];
  readonly version: string;
}

const idle: Copy[] = [];

/** Returns a database that equals the template. It has a new name, so nothing of an earlier test can reach it. */
export async function borrowDatabase(
  template: string,
): Promise<{ readonly url: string; readonly drop: () => Promise<void> }> {
  const name = `${template}_${randomBytes(6).toString('hex')}`;
  const used = idle.pop();
  const copy = (used && (await recycle(used, name))) ?? (await copyTemplate(template, name));
  return {
    url: databaseUrl(name),
    async drop() {
      await onPostgresql(TEST_DATABASE_URL, disconnect(name));
      idle.push(copy);
    },
  };
}

/** Drops a template and its copies. */
export async function dropTemplate(template: string): Promise<void> {
  const query = `select datname from pg_database where starts_with(datname, '${template}')`;
  const rows = (await onPostgresql(TEST_DATABASE_URL, query)) as { datname: string }[];
  await Promise.all(rows.map(({ datname }) => dropDatabase(datname)));
}

export async function dropDatabase(name: string): Promise<void> {
  await onPostgresql(TEST_DATABASE_URL, `drop database if exists ${name} with (force)`);
}

export function databaseUrl(name: string): string {
  const url = new URL(TEST_DATABASE_URL);
  url.pathname = `/${name}`;
  return url.href;
}

export function onPostgresql(url: string, statement: string): Promise<unknown[]> {
  return withClient(url, async (client) => (await client.query<object>(statement)).rows);
}

async function copyTemplate(template: string, name: string): Promise<Copy> {
  await onPostgresql(TEST_DATABASE_URL, `create database ${name} template ${template}`);
  return withClient(databaseUrl(name), async (client) => {
    const listed = await client.query<{ table: string }>(
      `select quote_ident(tablename) as table from pg_tables where schemaname = 'public'`,
    );
    const tables = listed.rows.map(({ table }) => table);
    const filled = await client.query<{ table: string }>(
      tables.map((table) => `select '${table}' as table where exists (select from ${table})`).join(' union all '),
    );
    const filledTables = filled.rows.map(({ table }) => table);
    const emptyTables = tables.filter((table) => !filledTables.includes(table));
    return { name, emptyTables, filledTables, version: await readVersion(client, filledTables) };
  });
}

/** Renames and empties a database. Drops it and returns undefined if a test has changed more than its rows. */
async function recycle(copy: Copy, name: string): Promise<Copy | undefined> {
  try {
    await withClient(TEST_DATABASE_URL, async (client) => {
      await client.query(disconnect(copy.name));
      await client.query(`alter database ${copy.name} rename to ${name}`);
    });
    await withClient(databaseUrl(name), async (client) => {
      if ((await readVersion(client, copy.filledTables)) !== copy.version) throw new Error('The schema has changed.');
      // As a replica, the session ignores foreign keys and the triggers that protect the ledger.
      const deletions = copy.emptyTables.map((table) => `delete from ${table}`);
      await client.query(['set session_replication_role = replica', ...deletions].join(';'));
    });
    return { ...copy, name };
  } catch {
    await Promise.all([dropDatabase(copy.name), dropDatabase(name)]);
    return undefined;
  }
}

/** Returns a text that changes with the schema, the settings of the database, and the rows of the given tables. */
async function readVersion(client: Client, tables: readonly string[]): Promise<string> {
  const sources = [
    `pg_class where relnamespace = 'public'::regnamespace`,
    `pg_attribute where attrelid in (select oid from pg_class where relnamespace = 'public'::regnamespace)`,
    `pg_constraint where connamespace = 'public'::regnamespace`,
    'pg_trigger',
    'pg_db_role_setting where setdatabase = (select oid from pg_database where datname = current_database())',
  ];
  const versions = sources.map((source) => `(select string_agg(xmin::text, ',' order by xmin::text) from ${source})`);
  const contents = tables.map(
    (table) => `(select string_agg(each::text, ',' order by each::text) from ${table} as each)`,
  );
  const { rows } = await client.query<{ version: string }>(
    `select concat_ws(';', ${[...versions, ...contents].join(', ')}) as version`,
  );
  return rows[0]?.version ?? '';
}

function disconnect(name: string): string {
  return `select pg_terminate_backend(pid) from pg_stat_activity where datname = '${name}'`;
}

async function withClient<T>(url: string, work: (client: Client) => Promise<T>): Promise<T> {
  const client = new Client({ connectionString: url, connectionTimeoutMillis: 60_000 });
  await client.connect();
  try {
    return await work(client);
  } finally {
    await client.end();
  }
}
