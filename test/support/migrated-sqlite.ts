import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import Sqlite from 'libsql';
import { openStore, type Store } from '../../src/store/open.ts';

let template: Promise<Buffer> | undefined;

/** Writes an empty SQLite database with the schema, unless the file exists. A process runs the migrations only once. */
export async function writeMigratedSqlite(file: string): Promise<void> {
  template ??= createTemplate();
  await writeFile(file, await template, { mode: 0o600, flag: 'wx' }).catch((error: NodeJS.ErrnoException) => {
    if (error.code !== 'EEXIST') throw error;
  });
}

/** Opens a store on a new SQLite database with the schema. */
export async function openMigratedStore(file: string): Promise<Store> {
  await writeMigratedSqlite(file);
  return openStore({ file });
}

async function createTemplate(): Promise<Buffer> {
  const folder = await mkdtemp(join(tmpdir(), 'mandate-template-'));
  const file = join(folder, 'template.db');
  const store = await openStore({ file });
  await store.migrate();
  await store.close();
  const database = new Sqlite(file);
  database.exec('pragma wal_checkpoint(truncate)');
  database.close();
  const bytes = await readFile(file);
  await rm(folder, { recursive: true });
  return bytes;
}
