import { renameSync, rmSync } from 'node:fs';
import Sqlite from 'libsql';
import { Client, escapeLiteral } from 'pg';
import type { StoreLocation } from '../../src/store/open.ts';
import { onPostgresql } from './reused-databases.ts';

export interface Backup {
  /** Restores the database in one transaction while it is in use. */
  restore(): void;
}

/** Copies a SQLite database. */
export function backUp(file: string): Backup {
  const copy = `${file}.${process.hrtime.bigint()}.backup`;
  withDatabase(file, (database) => database.prepare('vacuum into ?').run(copy));
  return {
    restore: () =>
      withDatabase(file, (database) => {
        database.prepare('attach ? as backup').run(copy);
        const tables = database
          .prepare(`select name from backup.sqlite_master where type = 'table' and name not like 'sqlite_%'`)
          .all() as { name: string }[];
        const statements = tables.map(({ name }) => {
          // Generated columns cannot be inserted, and this list leaves them out.
          const columns = database.prepare(`select group_concat(name) as list from pragma_table_info('${name}')`).get();
          const { list } = columns as { list: string };
          return `delete from ${name}; insert into ${name} (${list}) select ${list} from backup.${name};`;
        });
        const triggers = database.prepare(`select name, sql from main.sqlite_master where type = 'trigger'`).all() as {
          name: string;
          sql: string;
        }[];
        const dropped = triggers.map(({ name }) => `drop trigger main.${name};`);
        const made = triggers.map((each) => `${each.sql};`);
        database.exec(`begin immediate; ${[...dropped, ...statements, ...made].join(' ')} commit;`);
      }),
  };
}

/** Copies a SQLite database. Restoring replaces its file while it is in use. */
export function copyFile(file: string): Backup {
  const copy = `${file}.copy`;
  withDatabase(file, (database) => database.prepare('vacuum into ?').run(copy));
  return {
    restore() {
      for (const log of ['-wal', '-shm']) rmSync(`${file}${log}`, { force: true });
      renameSync(copy, file);
    },
  };
}

/** Copies a PostgreSQL database. Restoring breaks all connections. */
export async function copyPostgresql(url: string): Promise<{ restore(): Promise<void> }> {
  const name = new URL(url).pathname.slice(1);
  const administer = async (...statements: string[]): Promise<void> => {
    const server = new URL(url);
    server.pathname = '/postgres';
    const client = new Client({ connectionString: server.href });
    await client.connect();
    try {
      for (const statement of statements) await client.query(statement);
    } finally {
      await client.end();
    }
  };
  const disconnect = [
    `alter database ${name} allow_connections false`,
    `select pg_terminate_backend(pid) from pg_stat_activity where datname = '${name}'`,
  ];
  await administer(
    ...disconnect,
    `create database ${name}_copy template ${name}`,
    `alter database ${name} allow_connections true`,
  );
  return {
    restore: () =>
      administer(...disconnect, `drop database ${name} with (force)`, `alter database ${name}_copy rename to ${name}`),
  };
}

function withDatabase(file: string, work: (database: InstanceType<typeof Sqlite>) => unknown): void {
  const database = new Sqlite(file, { timeout: 30_000 });
  try {
    work(database);
  } finally {
    database.close();
  }
}

/** Copies either kind of database. Restoring it keeps its connections open. */
export async function backUpInPlace(location: StoreLocation): Promise<{ restore(): Promise<void> }> {
  if ('file' in location) {
    const backup = backUp(location.file);
    return { restore: async () => backup.restore() };
  }
  const { url } = location;
  const tables = (await onPostgresql(
    url,
    `select table_name as name, string_agg(quote_ident(column_name), ',') as list from information_schema.columns
     where table_schema = 'public' and is_generated = 'NEVER'
       and table_name in (select tablename from pg_tables where schemaname = 'public') group by table_name`,
  )) as { name: string; list: string }[];
  const rows = tables.map(({ name }) => `(select coalesce(json_agg(t), '[]')::text from ${name} t) as ${name}`);
  const [copy] = (await onPostgresql(url, `select ${rows.join()}`)) as Record<string, string>[];
  const statements = tables.map(
    ({ name, list }) => `delete from ${name}; insert into ${name} (${list}) overriding system value
      select ${list} from json_populate_recordset(null::${name}, ${escapeLiteral(copy![name]!)});`,
  );
  // A replica runs no triggers, such as those that protect the ledger.
  const script = `begin; set local session_replication_role = replica; ${statements.join(' ')} commit;`;
  return { restore: async () => void (await onPostgresql(url, script)) };
}
