import { mkdirSync, readdirSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { readOptionalText } from '../../files/read-file.ts';
import type { Context, SessionStart } from '../context.ts';
import { createStatusQuery, listUnsavedEntries } from '../git/checkout.ts';
import type { HookSession } from './message.ts';

/** The folder, within that of the hooks, with a file for each session. It has the names of the unsaved files. */
const SESSIONS_FOLDER = 'session-starts';
const KEPT_MS = 30 * 24 * 3600 * 1000;

/** For a call without a session, all that exists is earlier work. */
export const STARTS_NOW: SessionStart = { atMs: Infinity, wasUnsaved: () => false };

type RunGit = (folder: string, args: readonly string[]) => string | undefined | Promise<string | undefined>;

/**
 * Returns the start of a session, which is its first judged call. That call notes which files are unsaved, because an
 * edit by the agent makes such a file look new although it still has a person's work.
 */
export async function findSessionStart(
  { client, session }: HookSession,
  context: Context,
  hookFolder: string,
  runGit: RunGit,
): Promise<SessionStart> {
  if (session === '') return STARTS_NOW;
  const file = join(hookFolder, SESSIONS_FOLDER, `${client}-${session.replaceAll(/[^\w-]/g, '_').slice(-150)}`);
  try {
    const { mtimeMs } =
      statSync(file, { throwIfNoEntry: false }) ?? create(file, await listUnsavedFiles(context, runGit));
    let unsaved: ReadonlySet<string> | undefined;
    return { atMs: mtimeMs, wasUnsaved: (path) => (unsaved ??= new Set(readOptionalText(file).split('\0'))).has(path) };
  } catch {
    // A full disk must not stop the agent.
    return STARTS_NOW;
  }
}

async function listUnsavedFiles(context: Context, runGit: RunGit): Promise<readonly string[]> {
  const root = context.findRepository?.(context.resolveLinks?.(context.project) ?? context.project)?.root;
  if (root === undefined || root === context.home) return [];
  const status = await runGit(root, createStatusQuery([]));
  return listUnsavedEntries(root, [], () => status)?.map(({ path }) => path) ?? [];
}

function create(file: string, unsaved: readonly string[]): { readonly mtimeMs: number } {
  const folder = dirname(file);
  mkdirSync(folder, { recursive: true, mode: 0o700 });
  for (const each of readdirSync(folder).map((name) => join(folder, name))) {
    const startMs = statSync(each, { throwIfNoEntry: false })?.mtimeMs ?? 0;
    if (startMs < Date.now() - KEPT_MS) rmSync(each, { force: true });
  }
  try {
    writeFileSync(file, unsaved.join('\0'), { flag: 'wx', mode: 0o600 });
  } catch (error) {
    // A parallel call of the session was faster.
    if ((error as NodeJS.ErrnoException).code !== 'EEXIST') throw error;
  }
  return statSync(file);
}
