import { randomBytes } from 'node:crypto';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import Sqlite from 'libsql';
import { afterAll, afterEach, describe, expect, inject } from 'vitest';
import { openStore, type Store, type StoreLocation } from '../../src/store/open.ts';
import { openMigratedStore, writeMigratedSqlite } from './migrated-sqlite.ts';
import {
  borrowDatabase,
  databaseUrl,
  dropDatabase,
  dropTemplate,
  onPostgresql,
  TEST_DATABASE_URL,
} from './reused-databases.ts';

export { TEST_DATABASE_URL };

/** A separate, empty database for one test. */
interface FreshDatabase {
  readonly kind: Store['kind'];
  readonly location: StoreLocation;
  /** Opens a store without changing the schema. Closed after the test. */
  open(approvalsOver?: readonly string[]): Promise<Store>;
  /** Executes SQL directly. */
  execute(statement: string): Promise<void>;
  /** Returns the rows of a query. */
  query(statement: string): Promise<unknown[]>;
}

/** `isEmpty` requests a database without the schema. */
export type Fresh = (options?: { readonly isEmpty: boolean }) => Promise<FreshDatabase>;

const DATABASES = [
  { name: 'SQLite', make: freshFile },
  { name: 'PostgreSQL', make: freshPostgresql },
];

/** Removes the triggers that protect the ledger, to simulate tampering. */
export const ALLOW_TAMPERING = {
  sqlite: 'drop trigger ledger_no_update; drop trigger ledger_no_delete',
  postgresql: 'drop trigger ledger_no_change on ledger',
} as const satisfies Record<Store['kind'], string>;

/** Defines tests that run on both SQLite and PostgreSQL. */
export function describeOnEachDatabase(title: string, define: (fresh: Fresh) => void): void {
  describeOn(DATABASES, title, define);
}

export function describeOnSqlite(title: string, define: (fresh: Fresh) => void): void {
  describeOn(DATABASES.slice(0, 1), title, define);
}

export function describeOnPostgresql(title: string, define: (fresh: Fresh) => void): void {
  describeOn(DATABASES.slice(1), title, define);
}

function describeOn(databases: typeof DATABASES, title: string, define: (fresh: Fresh) => void): void {
  for (const { name, make } of databases) describeDatabase(name, title, () => define(dropped(make)));
}

function describeDatabase(name: string, title: string, define: () => void): void {
  const isPostgresql = name === 'PostgreSQL';
  if (isOmitted(name)) return;
  // postgres-notice.ts reports a missing server.
  const isMissing = isPostgresql && (inject('postgresqlTemplate') as string | undefined) === undefined;
  describe.skipIf(isMissing)(`${title} (${name})`, () => {
    define();
  });
}

function isOmitted(database: string): boolean {
  const omitted = inject('omittedCases');
  const { testPath = '' } = expect.getState();
  return omitted?.database === database && omitted.files.some((file) => testPath.endsWith(`/${file}`));
}

/** Opens a store with its schema in a new database. */
export async function openFresh(fresh: Fresh): Promise<Store> {
  const database = await fresh();
  const store = await database.open();
  await store.migrate();
  return store;
}

/** Opens one SQLite store for all tests of a file. */
export async function openSharedStore(): Promise<{ readonly store: Store; readonly close: () => Promise<void> }> {
  const folder = await mkdtemp(join(tmpdir(), 'mandate-store-'));
  const store = await openMigratedStore(join(folder, 'store.db'));
  return {
    store,
    async close() {
      await store.close();
      await rm(folder, { recursive: true });
    },
  };
}

/** Returns why PostgreSQL cannot be used, or undefined if it can. */
export async function postgresTrouble(): Promise<string | undefined> {
  try {
    await onPostgresql(TEST_DATABASE_URL, 'select 1');
    return undefined;
  } catch (error) {
    return error instanceof Error && 'code' in error ? String(error.code) : String(error);
  }
}

type Cleanup = (work: () => Promise<unknown>) => void;

function dropped(make: (cleanup: Cleanup, isEmpty: boolean) => Promise<FreshDatabase>): Fresh {
  const cleanups: (() => Promise<unknown>)[] = [];
  afterEach(async () => {
    // In reverse order, so that stores are closed before their database is dropped.
    for (const cleanup of cleanups.splice(0).reverse()) await cleanup();
  });
  return ({ isEmpty } = { isEmpty: false }) => make((work) => cleanups.push(work), isEmpty);
}

async function freshFile(cleanup: Cleanup, isEmpty: boolean): Promise<FreshDatabase> {
  const folder = await mkdtemp(join(tmpdir(), 'mandate-store-'));
  cleanup(() => rm(folder, { recursive: true }));
  const file = join(folder, 'store.db');
  if (!isEmpty) await writeMigratedSqlite(file);
  return {
    kind: 'sqlite',
    location: { file },
    open: (approvalsOver) => openClosed({ file }, cleanup, approvalsOver),
    async execute(statement) {
      const database = new Sqlite(file, { timeout: 5_000 });
      database.exec(statement);
      database.close();
    },
    async query(statement) {
      const database = new Sqlite(file, { timeout: 5_000 });
      const rows = database.prepare(statement).all();
      database.close();
      return rows;
    },
  };
}

/**
 * Creates a PostgreSQL database with the schema as a template. Copying it is ten times faster than creating the
 * schema.
 */
export async function makeTemplate(): Promise<{ readonly name: string; readonly drop: () => Promise<void> }> {
  const { name, url } = await createPostgresql('template0');
  const store = await openStore({ url });
  await store.migrate();
  await store.close();
  return { name, drop: () => dropTemplate(name) };
}

/** Defines tests that share one database of each kind. `use` returns the settings that select it. */
export function describeOnSharedDatabases(
  title: string,
  define: (use: () => Promise<Record<string, string>>) => void,
): void {
  for (const { name } of DATABASES) {
    describeDatabase(name, title, () => {
      let drop: (() => Promise<void>) | undefined;
      // Registered first, so that it runs after the hooks that close the stores.
      afterAll(() => drop?.());
      define(async () => {
        if (name === 'SQLite') return {};
        const created = await createPostgresql(inject('postgresqlTemplate'));
        ({ drop } = created);
        return { DATABASE_URL: created.url };
      });
    });
  }
}

async function createPostgresql(
  template: string,
): Promise<{ readonly name: string; readonly url: string; readonly drop: () => Promise<void> }> {
  const name = `mandate_test_${randomBytes(6).toString('hex')}`;
  await onPostgresql(TEST_DATABASE_URL, `create database ${name} template ${template}`);
  return { name, url: databaseUrl(name), drop: () => dropDatabase(name) };
}

async function freshPostgresql(cleanup: Cleanup, isEmpty: boolean): Promise<FreshDatabase> {
  const { url, drop } = await (isEmpty ? createPostgresql('template0') : borrowDatabase(inject('postgresqlTemplate')));
  cleanup(drop);
  const location = { url };
  return {
    kind: 'postgresql',
    location,
    open: (approvalsOver) => openClosed(location, cleanup, approvalsOver),
    async execute(statement) {
      await onPostgresql(url, statement);
    },
    query: (statement) => onPostgresql(url, statement),
  };
}

async function openClosed(
  location: StoreLocation,
  cleanup: Cleanup,
  approvalsOver?: readonly string[],
): Promise<Store> {
  const store = await openStore(location, approvalsOver);
  cleanup(() => store.close());
  return store;
}
