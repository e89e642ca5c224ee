import type { Kysely, Transaction } from 'kysely';
import type { LedgerEntry } from '../../contract/ledger.ts';
import type { RecordedRestriction } from '../../policy/restriction.ts';
import type { Visibility } from '../../policy/visibility.ts';
import type { Tables } from './tables.ts';
import { isDiskFullError, retryDatabaseWork } from './unavailable.ts';

export type DatabaseKind = 'sqlite' | 'postgresql';

/** The parts that differ between SQLite and PostgreSQL. All other code of the store works with both. */
export interface Connection {
  readonly kind: DatabaseKind;
  /** The database's name in messages, without secrets. */
  readonly where: string;
  readonly kysely: Kysely<Tables>;
  /** Missing if this process cannot see the database's disk. */
  isDiskFull?(): boolean;
  emptyLog?(): Promise<void>;
  /** Runs a transaction. Default: one of `kysely`. */
  transact?<T>(work: (tx: Transaction<Tables>) => Promise<T>): Promise<T>;
  /**
   * Prevents other transactions from appending to the ledger until this transaction ends. In `write`, statements that
   * start after this call run under the lock, so the caller can wait for all of them together.
   */
  lockLedger(tx: Transaction<Tables>): Promise<void>;
  /** Runs a schema change, which may take longer than other work. */
  runSlowSchemaChange<T>(work: (db: Kysely<Tables>) => Promise<T>): Promise<T>;
}

/** A database that retries work after temporary errors. All work may therefore run more than once. */
export interface Database {
  readonly kind: DatabaseKind;
  /** Set if `read` only finds the rows that one person may see. */
  readonly filter?: { readonly visibility: Visibility; readonly unfiltered: Database };
  /** Set if all writes are going to be rolled back. */
  readonly isRehearsal?: true;
  read<T>(work: (db: Kysely<Tables>) => Promise<T>): Promise<T>;
  /** Runs a transaction, which sees all earlier commits. On SQLite it is the only writer from its first statement. */
  write<T>(work: (tx: Transaction<Tables>) => Promise<T>): Promise<T>;
  /** The write returns when the callback has ended, which must not fail. */
  runAfterCommit(tx: Transaction<Tables>, callback: AfterCommit): void;
  setRestrictionHook(record: RestrictionHook): void;
  /** Each change that takes a permission away or lifts such a change calls this, so that it survives a restore. */
  readonly recordRestriction: RestrictionHook;
  /** Sets a function that writes in each transaction that adds ledger entries. */
  setAppendHook(write: AppendHook): void;
  readonly runAppendHook: AppendHook;
  /**
   * Calls `listener` with the ledger entries of this process after their commit, and before their write returns.
   * Replaces one of the same name.
   */
  setLocalEntryListener(listener: EntryListener, name: string): void;
  readonly notifyEntryListener: (entries: readonly LedgerEntry[]) => Promise<void>;
  /** Returns the last ledger entry that this process has seen. A restored database may lack it. */
  readonly getLastSeenEntry: () => LedgerPlace | undefined;
  readonly rememberEntry: (last: LedgerPlace) => void;
  /** Sets the function that runs before the first write to a restored database. */
  setRestoreHandler(handler: (database: Database) => Promise<void>): void;
  runSlowSchemaChange<T>(work: (db: Kysely<Tables>) => Promise<T>): Promise<T>;
  lockLedger(tx: Transaction<Tables>): Promise<void>;
  /** Returns whether the disk is full, or a write of this process has lately failed for that reason. */
  isDiskFull(): boolean;
  /** Empties SQLite's write-ahead log, which has earlier versions of rows, unless another process is using it. */
  emptyLog(): Promise<void>;
  close(): Promise<void>;
}

/** Returns a database whose reads and writes all happen in a running transaction. */
export function withinTransaction(database: Database, tx: Transaction<Tables>): Database {
  return { ...database, read: (work) => work(tx), write: (work) => work(tx) };
}

export type LedgerPlace = Pick<LedgerEntry, 'position' | 'hash'>;

/** Thrown in a transaction if the ledger lacks an entry that this process has seen. */
export class DatabaseSetBack extends Error {
  override readonly name = 'DatabaseSetBack';

  constructor({ position }: LedgerPlace) {
    super(
      `The database lost ledger entry ${position}, probably because a backup was restored. List the missing results of runs and requests with: mandate restored`,
    );
  }
}

type AppendHook = (tx: Transaction<Tables>, added: readonly LedgerEntry[]) => Promise<void>;
type RestrictionHook = (tx: Transaction<Tables>, restriction: RecordedRestriction) => Promise<void>;
type EntryListener = (entries: readonly LedgerEntry[]) => void | Promise<void>;
type AfterCommit = () => unknown;

// Small writes still succeed on a full disk, so a success does not end this time.
const DISK_FULL_MS = 30_000;

export function createDatabase(connection: Connection): Database {
  const { kind, where, kysely } = connection;
  let appendHook: AppendHook = () => Promise.resolve();
  let restrictionHook: RestrictionHook = () => Promise.resolve();
  const entryListeners = new Map<string, EntryListener>();
  const following = new WeakMap<Transaction<Tables>, AfterCommit[]>();
  const runTransactionThenCallbacks = async <T>(work: (tx: Transaction<Tables>) => Promise<T>): Promise<T> => {
    const follows: AfterCommit[] = [];
    const run = (tx: Transaction<Tables>): Promise<T> => {
      following.set(tx, follows);
      return work(tx);
    };
    const result = await (connection.transact?.(run) ?? kysely.transaction().execute(run));
    await Promise.all(follows.map(async (follow) => follow()));
    return result;
  };
  let seen: LedgerPlace | undefined;
  let restoreHandler: (database: Database) => Promise<void> = () => Promise.resolve();
  let restoring: Promise<void> | undefined;
  let diskFullMs = -Infinity;
  const noteFailure = (error: unknown): never => {
    if (isDiskFullError(error)) diskFullMs = Date.now();
    throw error;
  };
  const runTransactionWithRetries = <T>(work: (tx: Transaction<Tables>) => Promise<T>): Promise<T> =>
    retryDatabaseWork(where, () => runTransactionThenCallbacks(work).catch(noteFailure));
  const handleRestore = async (): Promise<void> => {
    try {
      await restoreHandler({
        ...database,
        write: runTransactionWithRetries,
        getLastSeenEntry: () => undefined,
        rememberEntry: () => undefined,
      });
      seen = undefined;
    } finally {
      restoring = undefined;
    }
  };
  const write = async <T>(work: (tx: Transaction<Tables>) => Promise<T>): Promise<T> => {
    await restoring;
    try {
      return await runTransactionWithRetries(work);
    } catch (error) {
      if (!(error instanceof DatabaseSetBack)) throw error;
      await (restoring ??= handleRestore());
      return write(work);
    }
  };
  const database: Database = {
    kind,
    read: (work) => retryDatabaseWork(where, () => work(kysely)),
    write,
    getLastSeenEntry: () => seen,
    rememberEntry(last) {
      if (seen === undefined || last.position > seen.position) seen = { position: last.position, hash: last.hash };
    },
    setRestoreHandler(next) {
      restoreHandler = next;
    },
    runAfterCommit: (tx, follow) => void following.get(tx)?.push(follow),
    setAppendHook(write) {
      appendHook = write;
    },
    setRestrictionHook(record) {
      restrictionHook = record;
    },
    recordRestriction: (tx, restriction) => restrictionHook(tx, restriction),
    runAppendHook: (tx, added) => appendHook(tx, added),
    setLocalEntryListener: (listener, name) => void entryListeners.set(name, listener),
    async notifyEntryListener(entries) {
      await Promise.all([...entryListeners.values()].map(async (listener) => listener(entries)));
    },
    runSlowSchemaChange: (work) => retryDatabaseWork(where, () => connection.runSlowSchemaChange(work)),
    lockLedger: (tx) => connection.lockLedger(tx),
    isDiskFull: () => Date.now() - diskFullMs < DISK_FULL_MS || connection.isDiskFull?.() === true,
    emptyLog: () => retryDatabaseWork(where, async () => connection.emptyLog?.()),
    close: () => kysely.destroy(),
  };
  return database;
}
