import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, statSync } from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { sql, type Kysely } from 'kysely';
import Sqlite from 'libsql';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { createDatabase, type Database } from '../../../src/store/database/database.ts';
import { openSqlite } from '../../../src/store/database/sqlite.ts';
import type { Tables } from '../../../src/store/database/tables.ts';
import { createPruning } from '../../../src/store/operations/retention.ts';

const SQLITE = createRequire(import.meta.url).resolve('libsql');
const MIB = 1024 * 1024;

let file: string;
let database: Database;
// SQLite's locks treat a second connection like another process.
let other: InstanceType<typeof Sqlite>;
beforeEach(async () => {
  file = path.join(mkdtempSync(path.join(tmpdir(), 'mandate-sqlite-')), 'mandate.db');
  database = createDatabase(await openSqlite(file));
  await database.write((tx) => sql`create table notes (value)`.execute(tx));
  other = new Sqlite(file);
});
afterEach(async () => {
  other.close();
  await database.close();
  rmSync(path.dirname(file), { recursive: true });
});

const insertBytes = (db: Kysely<Tables>, bytes: number) =>
  sql`insert into notes values (zeroblob(${bytes}))`.execute(db);
const logBytes = (): number => statSync(`${file}-wal`).size;
// Only a checkpoint writes to the file itself.
const fileBytes = (): number => statSync(file).size;

it('postpones the checkpoint if another writer starts right after a commit', async () => {
  await database.read((db) =>
    db.connection().execute(async (connection) => {
      await connection.transaction().execute((tx) => insertBytes(tx, 5 * MIB));
      other.exec('begin immediate');
    }),
  );
  expect(fileBytes()).toBeLessThan(MIB);

  other.exec('commit');
  await database.write((tx) => insertBytes(tx, 1));
  expect(fileBytes()).toBeGreaterThan(5 * MIB);
});

it('starts no checkpoint for an erasure while another writer is active', async () => {
  await database.write((tx) => insertBytes(tx, MIB));
  other.exec('begin immediate');

  await createPruning(database).emptyLog();

  expect(fileBytes()).toBeLessThan(MIB);
});

it('starts no checkpoint when a process closes the file while another one writes', async () => {
  await database.write((tx) => insertBytes(tx, MIB));
  other.exec('begin immediate');

  const script = `const database = new (require(process.argv[1]))(process.argv[2]);
    database.exec('select count(*) from notes');
    database.close();`;
  execFileSync(process.execPath, ['-e', script, SQLITE, file]);

  expect(fileBytes()).toBeLessThan(MIB);
});

it.each([
  ['transactions', 'write'],
  ['writes outside transactions', 'read'],
  ['schema changes', 'runSlowSchemaChange'],
] as const)('limits the log during %s, and reuses its space', async (_, method) => {
  const sizes: number[] = [];
  for (let count = 0; count < 30; count++) {
    await database[method]((db) => insertBytes(db, MIB / 2));
    sizes.push(logBytes());
  }

  expect(Math.max(...sizes)).toBeLessThan(5 * MIB);
  expect(Math.min(...sizes.slice(10))).toBeGreaterThan(3 * MIB);
});

it('shrinks the log after a long read, such as a backup', async () => {
  other.exec('begin; select count(*) from notes');
  for (let count = 0; count < 8; count++) await database.write((tx) => insertBytes(tx, MIB));
  expect(logBytes()).toBeGreaterThan(8 * MIB);

  other.exec('commit');
  for (let count = 0; count < 2; count++) await database.write((tx) => insertBytes(tx, MIB));
  expect(logBytes()).toBeLessThan(5 * MIB);
});

it('erases deleted rows from the log and the file', async () => {
  await database.write((tx) => sql`insert into notes values ('Ada Lovelace')`.execute(tx));
  await database.write((tx) => sql`delete from notes`.execute(tx));
  expect(readFileSync(`${file}-wal`).includes('Lovelace')).toBe(true);

  await createPruning(database).emptyLog();

  expect([file, `${file}-wal`].filter((each) => readFileSync(each).includes('Lovelace'))).toEqual([]);
});
