import { statSync } from 'node:fs';
import { mkdir, open } from 'node:fs/promises';
import { dirname, resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import {
  Kysely,
  SqliteAdapter,
  SqliteDriver,
  SqliteIntrospector,
  SqliteQueryCompiler,
  type DatabaseConnection,
  type SqliteStatement,
} from 'kysely';
import Sqlite from 'libsql';
import { isDiskFull } from '../../files/disk-space.ts';
import { COLUMN_NAMES } from './column-names.ts';
import type { Connection } from './database.ts';
import { WriteAheadLog } from './sqlite-log.ts';
import type { Tables } from './tables.ts';
import { isTransientDatabaseError, retryDatabaseWork, StoreUnavailable } from './unavailable.ts';

type SqliteDatabase = InstanceType<typeof Sqlite>;

// Waiting for a lock blocks the whole process, so this timeout is short. `retryDatabaseWork` waits longer without
// blocking.
const BUSY_TIMEOUT_MS = 20;
// Queries with lists have a statement for each length.
const MAX_STATEMENTS = 200;
const EMPTY_LOG_ATTEMPTS = 5;

/** Opens a SQLite file. Creates a missing file and its folder, which only this user can access. */
export async function openSqlite(file: string): Promise<Connection> {
  const path = resolve(file);
  const where = `SQLite file ${path}`;
  const database = await retryDatabaseWork(where, () => openFile(path, where));
  const kysely = new Kysely<Tables>({
    dialect: {
      createAdapter: () => new SqliteAdapter(),
      createDriver: () => new FileDriver(database),
      createIntrospector: (db) => new SqliteIntrospector(db),
      createQueryCompiler: () => new Compiler(),
    },
    plugins: [COLUMN_NAMES],
  });
  return {
    kind: 'sqlite',
    where,
    kysely,
    isDiskFull: () => isDiskFull(dirname(path)),
    async emptyLog() {
      for (let attempt = 0; attempt < EMPTY_LOG_ATTEMPTS; attempt++) {
        if (await kysely.connection().execute(async () => database.tryToEmptyLog())) return;
        await sleep(BUSY_TIMEOUT_MS);
      }
    },
    // Each transaction already locks the whole database.
    lockLedger: () => Promise.resolve(),
    runSlowSchemaChange: (work) =>
      kysely.connection().execute(async (db) => {
        beginWriteTransaction(database);
        try {
          const result = await work(db);
          database.exec('commit');
          return result;
        } finally {
          rollBack(database);
        }
      }),
  };
}

async function openFile(path: string, where: string): Promise<SqliteFile> {
  try {
    await mkdir(dirname(path), { recursive: true, mode: 0o700 });
    await ensureFile(path);
    return new SqliteFile(path);
  } catch (error) {
    if (isTransientDatabaseError(error)) throw error;
    throw new StoreUnavailable(
      `${where} cannot be opened. Check that it is an SQLite database and that this user can write the file and its folder.`,
      { cause: error },
    );
  }
}

/**
 * Creates the file readable only for this user. SQLite copies this mode to its log files. Never opens an existing file,
 * because closing it would release the locks that SQLite holds in this process, and other processes could then delete
 * the log.
 */
async function ensureFile(path: string): Promise<void> {
  try {
    await (await open(path, 'wx', 0o600)).close();
  } catch (error) {
    if (!(error instanceof Error && 'code' in error && error.code === 'EEXIST')) throw error;
  }
}

/** Opens the database again if its file was replaced. Otherwise writes would go to the deleted file. */
class SqliteFile {
  readonly #path: string;
  #database: SqliteDatabase;
  #log: WriteAheadLog;
  #mayHaveWritten = false;
  #inode: number;
  /** Idle statements, the least recently used first. */
  readonly #statements = new Map<string, SqliteStatement>();

  constructor(path: string) {
    this.#path = path;
    this.#inode = statSync(path).ino;
    this.#database = openDatabase(path);
    this.#log = new WriteAheadLog(this.#database, path);
  }

  get inTransaction(): boolean {
    return this.#database.inTransaction;
  }

  /** Reuses statements that have completed. One that failed or was read in part may hold a lock, so it is dropped. */
  prepare(sql: string): SqliteStatement {
    this.#mayHaveWritten ||= !sql.startsWith('select');
    const idle = this.#statements.get(sql);
    if (idle !== undefined) {
      this.#statements.delete(sql);
      return idle;
    }
    const prepared = this.#database.prepare(sql);
    const keep = <Result>(result: Result): Result => {
      this.#statements.set(sql, statement);
      const [oldest] = this.#statements.size > MAX_STATEMENTS ? this.#statements.keys() : [];
      if (oldest !== undefined) this.#statements.delete(oldest);
      return result;
    };
    const statement: SqliteStatement = {
      reader: prepared.reader,
      all: (parameters) => keep(prepared.all(parameters)),
      run: (parameters) => keep(prepared.run(parameters)),
      iterate: (parameters) => prepared.iterate(parameters),
    };
    return statement;
  }

  exec(sql: string): void {
    this.#database.exec(sql);
  }

  limitLog(): void {
    if (this.#mayHaveWritten) this.#log.limitSize();
    this.#mayHaveWritten = false;
  }

  tryToEmptyLog(): boolean {
    return this.#log.tryToEmpty();
  }

  close(): void {
    this.#statements.clear();
    this.#database.close();
  }

  followReplacedFile(): void {
    const inode = statSync(this.#path, { throwIfNoEntry: false })?.ino;
    if (inode === undefined || inode === this.#inode) return;
    const replacement = openDatabase(this.#path);
    this.close();
    this.#database = replacement;
    this.#log = new WriteAheadLog(replacement, this.#path);
    this.#inode = inode;
  }
}

function openDatabase(path: string): SqliteDatabase {
  const database = new Sqlite(path, { timeout: BUSY_TIMEOUT_MS });
  try {
    // Readers do not wait for the writer, and the writer does not wait for readers.
    database.exec('pragma journal_mode = wal');
    // FULL writes each commit to the disk. NORMAL would save a fraction of a millisecond, but could lose a claim in a
    // power failure, and an effect could run twice.
    database.exec('pragma synchronous = full');
    // On macOS, an ordinary sync only reaches the drive's cache.
    database.exec('pragma fullfsync = on');
    // Free pages would keep what retention has erased.
    database.exec('pragma secure_delete = on');
    return database;
  } catch (error) {
    database.close();
    throw error;
  }
}

class Compiler extends SqliteQueryCompiler {
  protected override sanitizeIdentifier(name: string): string {
    return super.sanitizeIdentifier(COLUMN_NAMES.toColumn(name));
  }
}

class FileDriver extends SqliteDriver {
  readonly #database: SqliteFile;

  constructor(database: SqliteFile) {
    super({ database });
    this.#database = database;
  }

  override async acquireConnection(): Promise<DatabaseConnection> {
    const connection = await super.acquireConnection();
    try {
      this.#database.followReplacedFile();
      return connection;
    } catch (error) {
      await this.releaseConnection();
      throw error;
    }
  }

  // Unlike a commit, this also follows writes outside a transaction.
  override async releaseConnection(): Promise<void> {
    this.#database.limitLog();
    await super.releaseConnection();
  }

  override async beginTransaction(): Promise<void> {
    beginWriteTransaction(this.#database);
  }

  override async commitTransaction(): Promise<void> {
    this.#database.exec('commit');
  }

  override async rollbackTransaction(): Promise<void> {
    rollBack(this.#database);
  }
}

/**
 * Takes the write lock immediately, because a transaction that requests it later may fail. Uses `exec`, because libsql
 * keeps a prepared statement open after a lock error, which blocks all commits until garbage collection.
 */
function beginWriteTransaction(database: SqliteFile): void {
  database.exec('begin immediate');
}

/** After some errors, such as a full disk, SQLite has already rolled back. */
function rollBack(database: SqliteFile): void {
  if (database.inTransaction) database.exec('rollback');
}
