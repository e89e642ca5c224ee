import { mkdirSync, rmSync, statSync } from 'node:fs';
import { join } from 'node:path';

/**
 * The folder, within that of the hooks, with the copy of stops and the backlog for a team's server. A laptop may also
 * have a database of its own, which must neither replace these stops nor import these calls.
 */
export const TEAM_FOLDER = 'team';

/** Exists while nothing in the copy can hold a reading tool. The hook's script looks for it. */
export const QUIET_MARK = 'quiet';

/** Has the first and the last second of the time for which an update in the background is under way. */
export const UPDATE_MARK = 'updating';

/** The variable with which the hook's script says that the rules of the project would let a reading tool pass. */
export const QUIET_VARIABLE = 'MANDATE_QUIET_CALL';

const LOCK = 'lock';
// A hook holds the lock for milliseconds, so an older one belongs to a process that was killed.
const STALE_LOCK_MS = 2_000;
const RETRY_MS = 2;

/** Changes files of the folder while no parallel hook does. */
export function changeTeamFolder<Result>(hookFolder: string, change: (folder: string) => Result): Result {
  const folder = join(hookFolder, TEAM_FOLDER);
  const lock = join(folder, LOCK);
  takeLock(folder, lock);
  try {
    return change(folder);
  } finally {
    removeLock(lock);
  }
}

function takeLock(folder: string, lock: string): void {
  const giveUpAt = Date.now() + 2 * STALE_LOCK_MS;
  while (Date.now() < giveUpAt) {
    try {
      mkdirSync(folder, { recursive: true, mode: 0o700 });
      mkdirSync(lock);
      return;
    } catch (error) {
      // On a full disk, a change without the lock is better than none.
      if ((error as NodeJS.ErrnoException).code !== 'EEXIST') return;
    }
    const takenAt = statSync(lock, { throwIfNoEntry: false })?.mtimeMs ?? Date.now();
    if (Math.abs(Date.now() - takenAt) > STALE_LOCK_MS) removeLock(lock);
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, RETRY_MS);
  }
}

function removeLock(lock: string): void {
  try {
    rmSync(lock, { recursive: true, force: true });
  } catch {
    // It becomes stale.
  }
}
