import { sql, type Kysely } from 'kysely';
import { createDatabase, type Database } from '../database/database.ts';
import { listMigrations, migrate, SchemaMismatch } from '../database/migrate.ts';
import { MIGRATION_TABLE } from '../database/migration-table.ts';
import { MIGRATIONS } from '../database/migrations.ts';
import { openSqlite } from '../database/sqlite.ts';
import type { Tables } from '../database/tables.ts';
import { readPages } from './pages.ts';

type Row = Readonly<Record<string, unknown>>;

interface Table {
  readonly name: string;
  readonly columns: readonly string[];
  readonly key: readonly string[];
}

// A result of a tool call can have 16 MiB.
const ROWS_AT_ONCE: Readonly<Record<string, number>> = { call_results: 2 };
const DEFAULT_ROWS = 200;

/** Runs work on a SQLite file, and leaves the file complete without its write-ahead log. */
export async function withSnapshot<T>(file: string, work: (snapshot: Database) => Promise<T>): Promise<T> {
  const snapshot = createDatabase(await openSqlite(file));
  try {
    const result = await work(snapshot);
    await snapshot.read((db) => sql`pragma journal_mode = delete`.execute(db));
    return result;
  } finally {
    await snapshot.close();
  }
}

/**
 * Writes the state of one moment to a new SQLite file, while other processes go on writing. Works with the schemas of
 * earlier releases, so that a backup can precede a migration. Returns the names of the applied migrations.
 */
export async function saveSnapshot(source: Database, file: string): Promise<string[]> {
  const applied = await source.read(listMigrations);
  const unknown = applied.filter((name) => !Object.hasOwn(MIGRATIONS, name));
  if (unknown.length > 0)
    throw new SchemaMismatch(
      `A newer version of Mandate has migrated the database (${unknown.join(', ')}). Make the backup with that version.`,
    );
  if (source.kind === 'sqlite') {
    await source.read((db) => sql`vacuum into ${file}`.execute(db));
    return applied;
  }
  await withSnapshot(file, async (snapshot) => {
    await migrate(snapshot, Object.fromEntries(Object.entries(MIGRATIONS).filter(([name]) => applied.includes(name))));
    const tables = await snapshot.read(listTables);
    await source.runSlowSchemaChange((db) =>
      db.transaction().execute(async (from) => {
        await sql`set transaction isolation level repeatable read, read only`.execute(from);
        await snapshot.write((to) => copyTables(tables, from, to));
      }),
    );
  });
  return applied;
}

/** Fills an empty PostgreSQL database from a snapshot with today's schema, in one transaction. */
export async function loadSnapshot(snapshot: Database, target: Database): Promise<void> {
  await migrate(target);
  const tables = await snapshot.read(listTables);
  await target.runSlowSchemaChange((db) =>
    db.transaction().execute((to) => snapshot.read((from) => copyTables(tables, from, to))),
  );
}

/** Returns why a backup cannot be loaded into a PostgreSQL database, or undefined if it is empty and unused. */
export function findLoadObstacle(target: Database): Promise<'used' | 'filled' | undefined> {
  return target.read(async (db) => {
    const others = await sql`select 1 from pg_stat_activity
      where datname = current_database() and pid <> pg_backend_pid() and application_name = 'mandate'`.execute(db);
    if (others.rows.length > 0) return 'used';
    return (await readLedgerId(db)) === undefined ? undefined : 'filled';
  });
}

/** Returns the hash of the ledger's first entry, with the schema of any release. Undefined for an empty database. */
export async function readLedgerId(db: Kysely<Tables>): Promise<string | undefined> {
  if ((await listMigrations(db)).length === 0) return undefined;
  return (await db.selectFrom('ledger').select('hash').orderBy('position').limit(1).executeTakeFirst())?.hash;
}

/** Lists the tables of a snapshot, without generated columns. */
async function listTables(db: Kysely<Tables>): Promise<Table[]> {
  const { rows } = await sql<{ owner: string; name: string; pk: number }>`
    select tables.name as owner, columns.name, columns.pk
    from sqlite_master as tables, pragma_table_info(tables.name) as columns
    where tables.type = 'table' and tables.name not like 'sqlite%' order by columns.pk`.execute(db);
  const names = new Set(rows.map(({ owner }) => owner).filter((name) => !name.startsWith(MIGRATION_TABLE)));
  return [...names].map((table) => {
    const own = rows.filter(({ owner }) => owner === table);
    return {
      name: table,
      columns: own.map(({ name }) => name),
      key: own.flatMap(({ name, pk }) => (pk > 0 ? name : [])),
    };
  });
}

async function copyTables(tables: readonly Table[], from: Kysely<Tables>, to: Kysely<Tables>): Promise<void> {
  const [source, target] = [from.withoutPlugins(), to.withoutPlugins()];
  const list = (names: readonly string[]) => sql.join(names.map((name) => sql.id(name)));
  const valuesOf = (row: Row, names: readonly string[]) => sql`(${sql.join(names.map((name) => row[name]))})`;
  for (const { name, columns, key } of tables) {
    // Migrations add rows, but not to the ledger, which refuses deletions.
    if (name !== 'ledger') await sql`delete from ${sql.id(name)}`.execute(target);
    const pages = readPages<Row>(async (last) => {
      const rest = last === undefined ? sql`` : sql`where (${list(key)}) > ${valuesOf(last, key)}`;
      const query = sql<Row>`select ${list(columns)} from ${sql.id(name)} ${rest}
        order by ${list(key)} limit ${ROWS_AT_ONCE[name] ?? DEFAULT_ROWS}`;
      return (await query.execute(source)).rows;
    });
    for await (const page of pages) {
      const values = sql.join(page.map((row) => valuesOf(row, columns)));
      await sql`insert into ${sql.id(name)} (${list(columns)}) values ${values}`.execute(target);
    }
  }
}
