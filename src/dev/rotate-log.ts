import { copyFile, stat, truncate } from 'node:fs/promises';

const MAX_BYTES = 5_000_000;
const CHECK_EVERY_MS = 1_000;

/** Moves a log's contents to `FILE.1` whenever it gets too large. Returns a function that stops doing so. */
export function keepLogBounded(file: string): () => void {
  let checking: Promise<unknown> | undefined;
  const timer = setInterval(() => {
    checking ??= rotateIfFull(file).finally(() => (checking = undefined));
  }, CHECK_EVERY_MS).unref();
  return () => clearInterval(timer);
}

/** Renaming wouldn't work, because the writer keeps the file open. */
export async function rotateIfFull(file: string): Promise<void> {
  try {
    const { size } = await stat(file);
    if (size <= MAX_BYTES) return;
    // The copy fails on a full disk, which is when the space is needed most.
    await copyFile(file, `${file}.1`).catch(() => undefined);
    await truncate(file);
  } catch {
    // A missing or unwritable log is no reason to stop a server.
  }
}
