import { existsSync } from 'node:fs';
import { mkdir, writeFile } from 'node:fs/promises';
import { dirname } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import Database from 'libsql';

const POLL_MS = 200;
const NOTICE_EVERY_SECONDS = 10;

/**
 * A transaction on an empty SQLite database. The operating system releases it even if this process is killed, and
 * unlike a process ID, it means the same in every container.
 */
export interface FileLock {
  release(): void;
}

interface WaitOptions {
  /** Receives the seconds waited so far, at once and then every ten seconds. */
  readonly onWait?: (seconds: number) => void;
}

/** Runs `work` while no other process on this machine runs anything under the same lock file. */
export async function withFileLock<T>(path: string, options: WaitOptions, work: () => Promise<T>): Promise<T> {
  const lock = await pollForLock(() => tryFileLock(path), options);
  try {
    return await work();
  } finally {
    lock.release();
  }
}

/** Repeats `attempt` until it returns something. */
export async function pollForLock<T>(attempt: () => Promise<T | undefined>, { onWait }: WaitOptions = {}): Promise<T> {
  const startedAtMs = performance.now();
  for (let noticeAt = 0; ; await sleep(POLL_MS)) {
    const result = await attempt();
    if (result !== undefined) return result;
    if (performance.now() - startedAtMs < noticeAt * 1_000) continue;
    onWait?.(noticeAt);
    noticeAt += NOTICE_EVERY_SECONDS;
  }
}

/** Returns undefined if someone else holds the lock. */
export async function tryFileLock(path: string): Promise<FileLock | undefined> {
  await mkdir(dirname(path), { recursive: true });
  // SQLite would create the file readable for all users. Opening an existing one would release this process's lock.
  if (!existsSync(path)) await writeFile(path, '', { flag: 'a', mode: 0o600 });
  const database = openUnlessBusy(path, 'BEGIN EXCLUSIVE');
  return database && { release: () => void database.close() };
}

export function isFileLocked(path: string): boolean {
  if (!existsSync(path)) return false;
  // Only reads, so that two processes that ask don't take each other for the holder.
  const database = openUnlessBusy(path, 'SELECT count(*) FROM sqlite_master');
  database?.close();
  return database === undefined;
}

function openUnlessBusy(path: string, statement: string): Database.Database | undefined {
  const database = new Database(path, { timeout: 0 });
  try {
    database.exec(statement);
    return database;
  } catch (error) {
    database.close();
    if ((error as { code?: unknown }).code === 'SQLITE_BUSY') return undefined;
    throw error;
  }
}
