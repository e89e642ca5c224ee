import { open, readFile } from 'node:fs/promises';

/**
 * Writes a file and waits until it is on disk, so that a digest never refers to content that a power failure could
 * erase.
 */
export async function writeDurably(file: string, content: Uint8Array | string, mode: number): Promise<void> {
  const handle = await open(file, 'w', mode);
  try {
    await handle.writeFile(content);
    await handle.sync();
  } finally {
    await handle.close();
  }
}

/** Reads a file, or returns undefined if it does not exist. */
export async function readOptionalFile(file: string): Promise<Buffer | undefined> {
  try {
    return await readFile(file);
  } catch (error) {
    if (error instanceof Error && 'code' in error && error.code === 'ENOENT') return undefined;
    throw error;
  }
}
