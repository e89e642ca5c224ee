import { statfsSync } from 'node:fs';

// A database fails before the last byte is used, and some file systems keep a few blocks.
const MIN_FREE_BYTES = 1_000_000;

/** Returns whether the disk of a folder is full. Returns false for a missing folder and a disk of unknown size. */
export function isDiskFull(folder: string): boolean {
  try {
    const { blocks, bavail, bfree, bsize } = statfsSync(folder);
    // Root may use the reserved blocks.
    return blocks > 0 && (process.getuid?.() === 0 ? bfree : bavail) * bsize < MIN_FREE_BYTES;
  } catch {
    return false;
  }
}
