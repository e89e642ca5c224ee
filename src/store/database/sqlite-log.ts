import { statSync } from 'node:fs';
import Sqlite from 'libsql';
import { getErrorCode } from './unavailable.ts';

// About the 1,000 pages at which SQLite would start a checkpoint itself. The file keeps this size afterwards, because
// overwriting a file syncs faster than extending it.
const MAX_LOG_BYTES = 4 * 1024 * 1024;
// No checkpoint can finish during a long read, such as a backup, so trying after every commit would only cost time.
const RETRY_AFTER_BYTES = 256 * 1024;
// The log's header, and one page with its own header.
const EMPTY_LOG_BYTES = 32 + 24 + 4096;

/**
 * Runs the checkpoints of a connection's write-ahead log while holding the write lock. Before SQLite 3.51.3, commits
 * are lost if another process restarts the log just as a checkpoint begins (the "WAL-reset bug"). SQLite's automatic
 * checkpoints don't take the lock, and its blocking modes continue without it if it's busy.
 *
 * The checkpoint at closing is safe, because only the last connection runs it, with an exclusive lock on the file.
 */
export class WriteAheadLog {
  readonly #database: Sqlite.Database;
  readonly #path: string;
  #checkpointAtBytes = MAX_LOG_BYTES;

  constructor(database: Sqlite.Database, path: string) {
    this.#database = database;
    this.#path = path;
    database.exec(`pragma wal_autocheckpoint = 0; pragma journal_size_limit = ${MAX_LOG_BYTES}`);
  }

  /** Runs a checkpoint if the log has outgrown its limit. The next write then starts at its beginning. */
  limitSize(): void {
    try {
      const bytes = this.#readSize();
      if (bytes <= MAX_LOG_BYTES) this.#checkpointAtBytes = MAX_LOG_BYTES;
      if (bytes <= this.#checkpointAtBytes) return;
      this.#checkpoint();
      this.#checkpointAtBytes = bytes + RETRY_AFTER_BYTES;
    } catch {
      // Another process is writing, or the disk is full. The caller's work is committed, so it must not be retried.
    }
  }

  /** Removes all rows from the log. Returns false if another process is using it. */
  tryToEmpty(): boolean {
    try {
      this.#checkpoint();
      // Setting the unused version is a write without rows, which restarts the log and cuts it to the limit.
      this.#database.exec('pragma journal_size_limit = 0; pragma user_version = 0');
      return this.#readSize() <= EMPTY_LOG_BYTES;
    } catch (error) {
      if (getErrorCode(error).startsWith('SQLITE_BUSY')) return false;
      throw error;
    } finally {
      this.#database.exec(`pragma journal_size_limit = ${MAX_LOG_BYTES}`);
    }
  }

  #readSize(): number {
    return statSync(`${this.#path}-wal`, { throwIfNoEntry: false })?.size ?? 0;
  }

  #checkpoint(): void {
    // Throws if the file was deleted, because opening it would create an empty one.
    statSync(this.#path);
    // A connection can't run a checkpoint within its own transaction, so a second one holds the lock.
    const guard = new Sqlite(this.#path, { timeout: 0 });
    try {
      guard.exec('begin immediate');
      this.#database.exec('pragma wal_checkpoint(passive)');
    } finally {
      guard.close();
    }
  }
}
