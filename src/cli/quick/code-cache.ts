import {
  closeSync,
  existsSync,
  fstatSync,
  mkdirSync,
  openSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
} from 'node:fs';
import { dirname, join } from 'node:path';
import { crc32 } from 'node:zlib';
import { replaceFile } from '../../files/replace-file.ts';

const SUM_BYTES = 4;
// Other installations and versions of Node may still use their files.
const KEEP_MS = 30 * 86_400_000;
const WRITABLE_BY_OTHERS = 0o022;

/** Returns the compiled code in a file, unless the file is missing or damaged, or another user could have written it. */
export function readCodeCache(file: string): Buffer | undefined {
  try {
    const descriptor = openSync(file, 'r');
    try {
      const { uid, mode } = fstatSync(descriptor);
      // Windows has neither owners nor modes of this kind.
      if (process.getuid && (uid !== process.getuid() || (mode & WRITABLE_BY_OTHERS) !== 0)) return undefined;
      const content = readFileSync(descriptor);
      const code = content.subarray(SUM_BYTES);
      // V8 would crash on damaged code.
      return content.readUInt32LE() === crc32(code) ? code : undefined;
    } finally {
      closeSync(descriptor);
    }
  } catch {
    return undefined;
  }
}

/** Stores compiled code for this user, and removes old files. Does nothing if the folder cannot be written. */
export function writeCodeCache(file: string, createCode: () => Buffer): void {
  const folder = dirname(file);
  try {
    // Under sudo, the home folder may be that of a user who could not use new folders in it.
    if (process.getuid && statSync(findExistingFolder(folder)).uid !== process.getuid()) return;
    mkdirSync(folder, { recursive: true, mode: 0o700 });
    for (const old of readdirSync(folder).map((name) => join(folder, name)))
      if (old.endsWith('.tmp') || Date.now() - statSync(old).mtimeMs > KEEP_MS) rmSync(old);
    const [sum, code] = [Buffer.alloc(SUM_BYTES), createCode()];
    sum.writeUInt32LE(crc32(code));
    replaceFile(file, Buffer.concat([sum, code]));
  } catch {
    // The next command tries again.
  }
}

function findExistingFolder(folder: string): string {
  return existsSync(folder) || dirname(folder) === folder ? folder : findExistingFolder(dirname(folder));
}
