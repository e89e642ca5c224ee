import { spawn } from 'node:child_process';
import { createHash, randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { createReadStream } from 'node:fs';
import { copyFile, lchown, mkdir, open, rename, rm, stat } from 'node:fs/promises';
import path from 'node:path';
import type { AgentUser } from '../contract/agent/user.ts';
import { createFailure } from '../failures.ts';
import { readOptionalFile } from '../lib/durable-file.ts';

/** Files by the digest of their content. Stored files never change, so a path always refers to the same content. */
export interface ArtifactStore {
  /** Stores a copy of a file. `readAsUser` is the user who wrote the file, if it is not the user of this process. */
  storeFile(file: string, readAsUser?: AgentUser): Promise<{ digest: string; size: number }>;
  /** Returns the path for a digest, whether or not the file exists. */
  getArtifactPath(digest: string): string;
  /** Returns whether the file exists and still matches its digest. */
  isIntact(digest: string): Promise<boolean>;
  /** Returns the content, or undefined if the file is missing. Throws `ChecksumMismatch` if it was changed. */
  read(digest: string): Promise<Uint8Array | undefined>;
}

export function createArtifactStore(folder: string): ArtifactStore {
  const getArtifactPath = (digest: string): string => path.join(folder, 'sha256', digest.slice('sha256:'.length));

  return {
    getArtifactPath,
    async storeFile(file, readAsUser) {
      const staging = path.join(folder, 'incoming', randomUUID());
      // Other users can read a file if they know its digest, but cannot list the folder.
      await mkdir(path.dirname(staging), { recursive: true, mode: 0o711 });
      await mkdir(path.join(folder, 'sha256'), { recursive: true, mode: 0o711 });
      if (process.getuid?.() === 0) {
        // Backups list the folder as the owner of its parent. Some file systems refuse a change of the owner.
        const { uid, gid } = await stat(folder);
        await lchown(path.join(folder, 'sha256'), uid, gid).catch(() => undefined);
      }
      try {
        // Copied before hashing, because the agent may still be writing to the file.
        await (readAsUser === undefined ? copyFile(file, staging) : copyFileReadingAsUser(readAsUser, file, staging));
        const digest = await digestFile(staging);
        const { size } = await stat(staging);
        await rename(staging, getArtifactPath(digest));
        return { digest, size };
      } finally {
        await rm(staging, { force: true });
      }
    },
    isIntact: async (digest) => (await digestFile(getArtifactPath(digest)).catch(() => undefined)) === digest,
    async read(digest) {
      const bytes = await readOptionalFile(getArtifactPath(digest));
      if (bytes === undefined) return undefined;
      const found = `sha256:${createHash('sha256').update(bytes).digest('hex')}`;
      if (found !== digest) {
        throw createFailure(
          'ChecksumMismatch',
          `The stored file ${digest} was changed: its digest is now ${found}. Run the stage that produced it again.`,
        );
      }
      return bytes;
    },
  };
}

/**
 * Copies a file with the permissions of its writer, who could otherwise replace it with a link to a secret file. The
 * environment is empty, because other programs of that user can read it.
 */
async function copyFileReadingAsUser(user: AgentUser, file: string, to: string): Promise<void> {
  // The file may be a program.
  const copy = await open(to, 'wx', 0o755);
  try {
    const reading = spawn('cat', [file], { ...user, env: {}, stdio: ['ignore', copy.fd, 'ignore'] });
    const [code] = await once(reading, 'exit');
    // If the disk is full, this fails with that reason.
    if (code !== 0) await copy.write('\n');
    if (code !== 0) throw new Error(`The agent's user cannot read ${file}. Change the permissions of the file.`);
  } finally {
    await copy.close();
  }
}

export async function digestFile(file: string): Promise<string> {
  const hash = createHash('sha256');
  for await (const chunk of createReadStream(file)) hash.update(chunk as Uint8Array);
  return `sha256:${hash.digest('hex')}`;
}
