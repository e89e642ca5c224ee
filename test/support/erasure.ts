import { spawnSync } from 'node:child_process';
import { sql } from 'kysely';
import { getStoreLocation } from '../../src/config/config.ts';
import type { Retention } from '../../src/policy/retention.ts';
import { openDatabase, type StoreLocation } from '../../src/store/open.ts';
import { prune, type Pruned } from '../../src/worker/retention/prune.ts';
import type { Mandate } from './open-mandate.ts';

export const IBAN = 'DE02120300000000202051';

/** Prunes as if the default retention had passed. Only `content` applies, so that no other part hides a leftover. */
export function pruneContent(
  { store, folder }: Pick<Mandate, 'store' | 'folder'>,
  { days = 401, isDryRun = false } = {},
): Promise<Pruned> {
  const retention: Retention = { sessions: 'never' };
  const nowMs = Date.now() + days * 86_400_000;
  return prune(store, { dataFolder: folder, retention }, { parts: ['rows', 'files'], by: 'olga', isDryRun, nowMs });
}

/** Returns each file below a folder that contains a text. Another process reads them, because closing SQLite's files here would release their locks. */
export function findFiles(folder: string, text: string): string[] {
  const search = ['.', '-type', 'f', '-exec', 'grep', '-laF', '-e', text, '-e', text.toLowerCase(), '{}', '+'];
  const { stdout, error } = spawnSync('find', search, { cwd: folder, encoding: 'utf8' });
  if (error !== undefined) throw error;
  return (stdout.match(/(?<=^\.\/).+/gm) ?? []).sort();
}

/** Returns each column that contains a text, as `table.column`. The database itself lists the tables. */
export function findColumns({ config }: Mandate, text: string): Promise<string[]> {
  return findColumnsAt(getStoreLocation(config), text);
}

export async function findColumnsAt(location: StoreLocation, text: string): Promise<string[]> {
  // The texts for searches are in lower case.
  const spellings = [text, text.toLowerCase()];
  const database = await openDatabase(location);
  try {
    return await database.read(async (db) => {
      const found = new Set<string>();
      for (const { name } of await db.withoutPlugins().introspection.getTables()) {
        const { rows } = await sql<object>`select * from ${sql.id(name)}`.execute(db.withoutPlugins());
        for (const [column, value] of rows.flatMap((row) => Object.entries(row)))
          if (spellings.some((each) => String(value).includes(each))) found.add(`${name}.${column}`);
      }
      return [...found].sort();
    });
  } finally {
    await database.close();
  }
}
