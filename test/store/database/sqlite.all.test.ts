import { execFileSync } from 'node:child_process';
import { mkdtemp, rm, stat } from 'node:fs/promises';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { setImmediate } from 'node:timers/promises';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { sql } from 'kysely';
import Sqlite from 'libsql';
import { expect, it } from 'vitest';
import { createDatabase } from '../../../src/store/database/database.ts';
import { openSqlite } from '../../../src/store/database/sqlite.ts';

const SQLITE = createRequire(import.meta.url).resolve('libsql');

setFlagsFromString('--expose-gc');
const collectGarbage = runInNewContext('gc') as () => void;

/** Opens and closes the file in another process, as commands do. */
function valuesSeenElsewhere(file: string): unknown {
  const script = `const d = new (require(${JSON.stringify(SQLITE)}))(${JSON.stringify(file)});
    console.log(JSON.stringify(d.prepare('select value from told').all())); d.close();`;
  return JSON.parse(execFileSync(process.execPath, ['-e', script], { encoding: 'utf8' }));
}

it('waits for the disk at each commit, on macOS too', async () => {
  const folder = await mkdtemp(path.join(tmpdir(), 'mandate-sqlite-'));
  const { kysely } = await openSqlite(path.join(folder, 'mandate.db'));

  const { rows } = await sql`select * from pragma_synchronous, pragma_fullfsync`.execute(kysely);
  await kysely.destroy();
  await rm(folder, { recursive: true });

  expect(rows).toEqual([{ synchronous: 2, fullfsync: 1 }]);
});

it('other processes see commits, also after opening the file twice', async () => {
  const folder = await mkdtemp(path.join(tmpdir(), 'mandate-sqlite-'));
  const file = path.join(folder, 'mandate.db');
  const first = await openSqlite(file);
  await sql`create table told (value integer)`.execute(first.kysely);
  const second = await openSqlite(file);

  const before = valuesSeenElsewhere(file);
  await sql`insert into told values (1)`.execute(first.kysely);
  const after = valuesSeenElsewhere(file);

  expect(before).toEqual([]);
  expect(after).toEqual([{ value: 1 }]);
  expect((await stat(file)).mode & 0o777).toBe(0o600);
  await Promise.all([first.kysely.destroy(), second.kysely.destroy()]);
  await rm(folder, { recursive: true });
});

it('a statement that met a lock is given up: it would keep all others from committing', async () => {
  const folder = await mkdtemp(path.join(tmpdir(), 'mandate-sqlite-'));
  const file = path.join(folder, 'mandate.db');
  const connection = await openSqlite(file);
  const tell = (): Promise<unknown> => sql`insert into told values (1)`.execute(connection.kysely);
  await sql`create table told (value integer)`.execute(connection.kysely);
  await tell();
  const other = new Sqlite(file);

  other.exec('begin immediate');
  const refused = await tell().then(String, String);
  other.exec('commit');
  // This comes before the write, because a collection on a busy machine can outlast its retries.
  await setImmediate();
  collectGarbage();
  await createDatabase(connection).write((tx) => sql`update told set value = 2`.execute(tx));

  expect(refused).toContain('database is locked');
  expect(other.prepare('select value from told').all()).toEqual([{ value: 2 }]);
  other.close();
  await connection.kysely.destroy();
  await rm(folder, { recursive: true });
});

it('a question asked again while its rows are still read one by one has all of them, and so has the first', async () => {
  const folder = await mkdtemp(path.join(tmpdir(), 'mandate-sqlite-'));
  const { kysely } = await openSqlite(path.join(folder, 'mandate.db'));
  const versions = kysely.selectFrom('runs').select('version').orderBy('version');
  await sql`create table runs (version integer)`.execute(kysely);
  await sql`insert into runs values (1), (2), (3)`.execute(kysely);
  await versions.execute();

  const read: unknown[] = [];
  let again: Promise<unknown> | undefined;
  for await (const row of versions.stream()) {
    again ??= versions.execute();
    read.push(row);
  }

  expect(read).toEqual([{ version: 1 }, { version: 2 }, { version: 3 }]);
  expect(await again).toEqual(read);
  await kysely.destroy();
  await rm(folder, { recursive: true });
});
