import { createHash } from 'node:crypto';
import { lstat, readdir, readlink } from 'node:fs/promises';
import path from 'node:path';
import type { AgentRunInput } from '../contract/agent/agent.ts';
import { createCommandContext, renderCommand } from '../policy/run/template.ts';
import { digestFile } from '../store/artifact-store.ts';

// All files are read before and after each turn.
const MOST_FILES = 10_000;

/** Used in place of the digest of a folder that is too large. */
const TOO_LARGE = `more than ${MOST_FILES} files`;

/** Returns why the baseline cannot be monitored, or undefined if it can. */
export function validateBaselineFileCounts(baseline: Readonly<Record<string, string>>): string | undefined {
  const [path] = Object.entries(baseline).find(([, digest]) => digest === TOO_LARGE) ?? [];
  return path && `baseline: the folder ${path} has ${TOO_LARGE}, which is too many; name a smaller folder in baseline`;
}

/** Returns a digest per path that the stage's agents must not change, or `absent` for a missing one. */
export async function digestProtectedPaths(spec: AgentRunInput, folder: string): Promise<Record<string, string>> {
  const paths = renderCommand(spec.stage.baseline, createCommandContext(spec, spec.artifacts));
  const digests = await Promise.all(
    paths.map(async (each) => [each, await fingerprintPath(path.resolve(folder, each))]),
  );
  return Object.fromEntries(digests) as Record<string, string>;
}

async function fingerprintPath(root: string): Promise<string> {
  const kind = await lstat(root).catch(() => undefined);
  if (kind?.isDirectory() !== true) return fingerprintEntry(root);
  const names = (await readdir(root, { recursive: true })).toSorted();
  if (names.length > MOST_FILES) return TOO_LARGE;
  const hash = createHash('sha256');
  for (const name of names) {
    const file = path.join(root, name);
    hash.update(`${JSON.stringify(name)} ${await fingerprintEntry(file)}\n`);
  }
  return `sha256:${hash.digest('hex')}`;
}

async function fingerprintEntry(file: string): Promise<string> {
  const kind = await lstat(file).catch(() => undefined);
  if (kind === undefined) return 'absent';
  if (kind.isSymbolicLink()) return `link to ${await readlink(file)}`;
  return kind.isFile() ? digestFile(file).catch(() => 'unreadable') : 'no file';
}
