import { existsSync } from 'node:fs';
import { chmod, cp, lstat, mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import path from 'node:path';
import type { AgentRunInput, CheckResult } from '../../../contract/agent/agent.ts';
import { readRegularFile } from '../../../files/read-file.ts';
import { git } from '../../../git/git.ts';
import type { Hooks } from '../git/hooks.ts';
import { inGitFolder } from '../../../git/repository.ts';
import type { AgentDeps } from '../../../agent-runtime/agent-deps.ts';
import { runCheck } from '../../../agent-runtime/checks.ts';
import { foldersOf, placeOfHook } from './clone.ts';

export const MESSAGE_HOOK = 'commit-msg';

// Many hooks ignore their argument and read this file. Only the sandbox touches it, because the agent can make it a link.
const SCRIPT = 'file=.git/COMMIT_EDITMSG; mkdir -p .git && cat "$1" > $file && "$0" $file && cat $file > "$1"';
const HOOK_SECONDS = 120;
const MAX_MESSAGE_BYTES = 64 * 1024;

/** Returns whether a checkout's `commit-msg` runs in a stage. */
export function runsMessageHook(hooks: Hooks | undefined, { stage }: AgentRunInput): hooks is Hooks {
  return stage.repository?.hooks !== false && hooks?.names.includes(MESSAGE_HOOK) === true;
}

/** Runs the checkout's `commit-msg` in the agent's clone, like a check. The hook may edit the message. */
export async function runMessageHook(
  message: string,
  hooks: Hooks,
  spec: AgentRunInput,
  deps: AgentDeps,
  signal: AbortSignal,
): Promise<{ readonly result: CheckResult; readonly message: string }> {
  const { workspace } = foldersOf(spec, deps);
  const scratch = await mkdtemp(path.join(workspace, 'hook-'));
  try {
    const [writable, copied] = [path.join(scratch, 'message'), path.join(scratch, 'hooks')];
    const file = path.join(writable, 'text');
    await mkdir(writable);
    await writeFile(file, `${message}\n`);
    // The hook may run under another account.
    await Promise.all([chmod(scratch, 0o755), chmod(writable, 0o777), chmod(file, 0o666)]);
    if (hooks.isInGitFolder) await cp(hooks.folder, copied, { recursive: true, dereference: true, filter: existsSync });
    const [folder, root] = hooks.isInGitFolder ? [copied, copied] : [hooks.folder, hooks.root];
    const { confinement, ...place } = await placeOfHook(spec, deps);
    // A hook may load any file beside it, and it tests nothing.
    const opened = {
      ...confinement,
      seesSources: true,
      read: [...confinement.read, root],
      write: [...confinement.write, writable],
    };
    const command = ['sh', '-c', SCRIPT, path.join(folder, MESSAGE_HOOK), file];
    const check = { name: MESSAGE_HOOK, command, timeoutSeconds: HOOK_SECONDS };
    const result = await runCheck(check, { ...place, confinement: opened }, spec, deps, signal);
    return { result, message: (await readEdited(file)) || message };
  } finally {
    await rm(scratch, { recursive: true, force: true });
  }
}

/** The hook runs code that the agent may have written, so a link is not followed. */
async function readEdited(file: string): Promise<string> {
  const found = await lstat(file).catch(() => undefined);
  if (!found?.isFile() || found.size > MAX_MESSAGE_BYTES) return '';
  return readRegularFile(file).toString().replaceAll('\0', '').trim();
}

/** Returns a warning if `commit-msg` refuses the latest message of the base, because it may not run here at all. */
export async function tryMessageHook(
  hooks: Hooks | undefined,
  spec: AgentRunInput,
  deps: AgentDeps,
  signal: AbortSignal,
): Promise<string | undefined> {
  const { gitFolder } = foldersOf(spec, deps);
  const options = { env: deps.hostEnv, signal };
  if (!runsMessageHook(hooks, spec)) return undefined;
  const latest = await git(['log', '-1', '--no-merges', '--format=%B', 'HEAD', '--'], inGitFolder(gitFolder, options));
  const { result } = await runMessageHook(latest.trim(), hooks, spec, deps, signal);
  if (result.passed) return undefined;
  return `The hook ${MESSAGE_HOOK} rejects the base branch's latest commit message (${result.detail}). If it needs a missing program, install that with --setup, or skip the hook with --no-hooks.`;
}
