import { randomBytes } from 'node:crypto';
import { existsSync, statSync } from 'node:fs';
import { link, mkdir, rm } from 'node:fs/promises';
import path from 'node:path';
import { readRegularFile } from '../../files/read-file.ts';
import { parseJsonWithUniqueNames } from '../../contract/strict-json.ts';
import { writeDurably } from '../../lib/durable-file.ts';
import { DraftKeySet, type DraftKeys } from './draft-keys.ts';

/** Thrown for a key file that is unsafe or unreadable. The message says what to do and contains no key. */
export class BadKeyFile extends Error {
  override readonly name = 'BadKeyFile';
}

/** Returns the path of a development machine's key file. */
export function getDraftKeyPath(dataFolder: string): string {
  return path.join(dataFolder, 'draft-key.json');
}

/**
 * Reads the keys from a file that only its owner can read, and creates it on first use.
 *
 * @throws BadKeyFile if others can read it, or if it is invalid.
 */
export function createKeyFileReader(file: string): () => Promise<DraftKeys> {
  return async () => {
    if (!existsSync(file)) await ensureKeyFile(file);
    return readKeyFile(file);
  };
}

/**
 * Reads a key file synchronously, because each effect needs it twice. Throws {@link BadKeyFile}, also if the file is
 * missing.
 */
export async function readKeyFile(file: string): Promise<DraftKeys> {
  requirePrivateFile(file);
  let content: unknown;
  try {
    content = parseJsonWithUniqueNames(readRegularFile(file).toString());
  } catch {
    // The cause is left out because it quotes the file.
    throw createKeyFileError(file, 'is not JSON');
  }
  const read = DraftKeySet.safeParse(content);
  if (!read.success) {
    const [field] = read.error.issues[0]?.path ?? [];
    throw createKeyFileError(file, `has an invalid ${field === undefined ? 'structure' : `field "${String(field)}"`}`);
  }
  return { current: read.data.current, byId: read.data.keys };
}

function requirePrivateFile(file: string): void {
  const mode = readFileMode(file);
  // Windows has no such permission bits.
  if (process.platform === 'win32' || (mode & 0o077) === 0) return;
  const found = (mode & 0o777).toString(8);
  throw new BadKeyFile(
    `Other users can read or change the key file ${file} (mode ${found}). If you do not trust all these users, move the file away to create a new key. Otherwise run: chmod 600 ${file}`,
  );
}

function readFileMode(file: string): number {
  try {
    return statSync(file).mode;
  } catch (cause) {
    throw createKeyFileError(file, 'cannot be read', cause);
  }
}

function createKeyFileError(file: string, fault: string, cause?: unknown): BadKeyFile {
  return new BadKeyFile(
    `The key file ${file} ${fault}. Restore it from a backup, or move it away to create a new key (actions signed with the old key are then refused).`,
    cause === undefined ? {} : { cause },
  );
}

async function ensureKeyFile(file: string): Promise<void> {
  await mkdir(path.dirname(file), { recursive: true, mode: 0o700 });
  const id = `dev-${randomBytes(4).toString('hex')}`;
  const staging = `${file}.${process.pid}.${randomBytes(4).toString('hex')}`;
  await writeDurably(staging, JSON.stringify({ current: id, keys: { [id]: randomBytes(32).toString('hex') } }), 0o600);
  try {
    // Unlike a rename, a link does not replace a key that another process has just created.
    await link(staging, file);
  } catch (error) {
    if (!(error instanceof Error && 'code' in error && error.code === 'EEXIST')) throw error;
  } finally {
    await rm(staging, { force: true });
  }
}
