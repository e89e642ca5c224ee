import { rm, stat } from 'node:fs/promises';
import path from 'node:path';
import { sql } from 'kysely';
import Sqlite from 'libsql';
import { getStoreLocation, readConfig } from '../src/config/config.ts';
import type { Database } from '../src/store/database/database.ts';
import { openDatabase, openStore } from '../src/store/open.ts';
import { saveSnapshot } from '../src/store/operations/snapshot.ts';
import { prune } from '../src/worker/retention/prune.ts';
import { openBenchEnvironment, type BenchEnvironment } from './bench-environment.ts';
import { issueKeys, startCallServer } from './call-server.ts';
import type { Measured } from './part-result.ts';
import { createDatabase, explainMissingServer } from './postgresql.ts';
import type { Scaled } from './scale.ts';

export interface StorageSize {
  readonly few: number;
  readonly many: number;
}

/** Bytes by the name of their figure. */
type Sizes = Map<string, number>;

const CALLERS = 8;
const CALLS_IN_SESSION = 10;
// Later than each default of retention.
const PRUNED_AFTER_MS = 401 * 86_400_000;
// Smaller tables and indexes count only in the totals.
const LISTED_FROM_BYTES = 10;

/** Measures what an allowed call adds to each table and index of PostgreSQL and to Temporal, and what pruning leaves. */
export async function measureStorage(
  postgresql: string,
  { few, many }: StorageSize,
  progress: (line: string) => void,
): Promise<Measured> {
  const note = await explainMissingServer(postgresql, 'storage');
  if (note !== undefined) return [{ name: 'size of a call', unit: 'bytes', bare: undefined, mandate: undefined, note }];
  const environment = await openBenchEnvironment(progress, postgresql);
  try {
    const [key = ''] = await issueKeys(environment, ['poster']);
    const empty = await measureCopy(environment, postgresql);
    progress(`Storage: making ${few} calls`);
    await makeCalls(environment, key, 0, few);
    const withFew = await measureCopy(environment, postgresql);
    progress(`Storage: making ${many - few} further calls`);
    await makeCalls(environment, key, few, many);
    const withMany = await measureCopy(environment, postgresql);

    const getAdded = (sizes: Sizes, name: string) => (sizes.get(name) ?? 0) - (empty.get(name) ?? 0);
    const figures = [...withMany.keys()].map((name): Scaled => {
      return { name, unit: 'bytes a call', few: getAdded(withFew, name) / few, many: getAdded(withMany, name) / many };
    });
    return {
      scaled: figures.filter((figure) => figure.many >= LISTED_FROM_BYTES),
      scale: { few, many, things: 'calls' },
    };
  } finally {
    await environment.close();
  }
}

/** Makes the calls with the numbers from `first` to before `end`, through `mandate serve`. */
async function makeCalls(environment: BenchEnvironment, key: string, first: number, end: number): Promise<void> {
  const server = await startCallServer(environment);
  let next = first;
  const callAll = async (): Promise<void> => {
    while (next < end) {
      const session = Math.floor(next / CALLS_IN_SESSION);
      next += 1;
      await server.call(key, `chat-${session}`);
    }
  };
  try {
    await Promise.all(Array.from({ length: CALLERS }, callAll));
  } finally {
    await server.stop();
  }
}

/** Measures a copy of the database, because the original must stay unpruned for further calls. */
async function measureCopy({ settings, folder }: BenchEnvironment, postgresql: string): Promise<Sizes> {
  const original = new URL(settings['DATABASE_URL'] ?? '').pathname.slice(1);
  const copy = await createDatabase(postgresql, original);
  const config = readConfig({ ...settings, DATABASE_URL: copy.url });
  const database = await openDatabase(getStoreLocation(config));
  const store = await openStore(getStoreLocation(config));
  try {
    const stored = await measureRelations(database, 'stored');
    stored.set("stored: Temporal's SQLite file", measureTemporal(folder));
    stored.set('stored: backup, a SQLite file', await measureBackup(database, folder));
    const packed = await measurePacked(database, 'packed');
    await prune(store, config, { parts: ['rows'], by: 'bench', isDryRun: false, nowMs: Date.now() + PRUNED_AFTER_MS });
    const pruned = await measurePacked(database, 'pruned');
    pruned.set('pruned: backup, a SQLite file', await measureBackup(database, folder));
    return new Map([...stored, ['packed: total', packed.get('packed: total') ?? 0], ...pruned]);
  } finally {
    await Promise.all([store.close(), database.close()]);
    await copy.drop();
  }
}

/** Removes the free space first, because PostgreSQL keeps that of deleted rows for later ones. */
async function measurePacked(database: Database, state: string): Promise<Sizes> {
  await database.runSlowSchemaChange((db) => sql`vacuum full`.execute(db));
  return measureRelations(database, state);
}

/** Returns the total, and then each table followed by its indexes, the largest first. */
async function measureRelations(database: Database, state: string): Promise<Sizes> {
  const { rows } = await database.read((db) =>
    sql<{ name: string; bytes: number }>`
      select case relkind when 'r' then 'table ' else 'index ' end || relname as name, pg_table_size(oid) as bytes
      from pg_class left join pg_index on indexrelid = oid
      where relnamespace = current_schema()::regnamespace and relkind in ('r', 'i')
      order by pg_total_relation_size(coalesce(indrelid, oid)) desc, coalesce(indrelid, oid), relkind desc, bytes desc`.execute(
      db,
    ),
  );
  const total = rows.reduce((sum, { bytes }) => sum + bytes, 0);
  return new Map([{ name: 'total', bytes: total }, ...rows].map(({ name, bytes }) => [`${state}: ${name}`, bytes]));
}

async function measureBackup(database: Database, folder: string): Promise<number> {
  const file = path.join(folder, 'backup.db');
  await saveSnapshot(database, file);
  const { size } = await stat(file);
  await rm(file);
  return size;
}

/** Counts the pages in use, because the file's size omits its write-ahead log and includes free pages. */
function measureTemporal(folder: string): number {
  const database = new Sqlite(path.join(folder, 'temporal.db'), { timeout: 5_000 });
  try {
    const query = `
      select (page_count - freelist_count) * page_size as bytes
      from pragma_page_count, pragma_freelist_count, pragma_page_size`;
    return (database.prepare(query).get() as { bytes: number }).bytes;
  } finally {
    database.close();
  }
}
