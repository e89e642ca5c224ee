// Editors and deployments write a file in several steps, and the first half of a pipeline can be valid.
import { statSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';

const QUIET_MS = 1_000;

/** Returns a text that changes whenever the file is written, replaced or deleted. */
export function readFileStamp(file: string): string {
  try {
    const { ino, size, ctimeMs } = statSync(file);
    return JSON.stringify([ino, size, ctimeMs]);
  } catch {
    return 'missing';
  }
}

/** Calls `read` once the file has stayed the same for a second. Returns undefined if it's still being written. */
export async function readSettled<T>(file: string, read: () => Promise<T>): Promise<T | undefined> {
  const stamp = readFileStamp(file);
  await sleep(getRemainingQuietMs(file));
  if (readFileStamp(file) !== stamp) return undefined;
  const result = await read();
  return readFileStamp(file) === stamp ? result : undefined;
}

function getRemainingQuietMs(file: string): number {
  try {
    // A network drive's clock may be ahead.
    return Math.min(QUIET_MS, Math.max(0, statSync(file).ctimeMs + QUIET_MS - Date.now()));
  } catch {
    // Git deletes a file before it writes the new version.
    return QUIET_MS;
  }
}
