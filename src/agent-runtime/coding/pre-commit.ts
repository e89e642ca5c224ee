import { existsSync } from 'node:fs';
import { cp, lstat } from 'node:fs/promises';
import path from 'node:path';
import type { AgentRunInput, CheckResult } from '../../contract/agent/agent.ts';
import { truncate } from '../../contract/text.ts';
import { readOptionalText } from '../../files/read-file.ts';
import { readAuthor } from '../../git/author.ts';
import { splitEntries } from '../../git/git.ts';
import type { Hooks } from '../../git/hooks.ts';
import { withStaged, type Staged } from '../../git/staged.ts';
import { keepChanges, restoreFiles, treeDigest } from '../../git/tree.ts';
import { branchOf } from '../../policy/agent/delivery.ts';
import type { AgentDeps } from '../agent-deps.ts';
import { runCheck, type CheckPlace } from '../checks.ts';
import { foldersOf, placeOfHook } from './clone.ts';

export const PRE_COMMIT = 'pre-commit';

/** What the hook says about a change. `unusable` is neither a yes nor a no. */
export type HookVerdict =
  | { readonly outcome: 'passed' }
  | { readonly outcome: 'refused'; readonly complaint: string }
  | { readonly outcome: 'unusable'; readonly cause: string };

interface HookRun {
  readonly hooks: Hooks;
  readonly spec: AgentRunInput;
  readonly deps: AgentDeps;
  readonly signal: AbortSignal;
  readonly onStarted?: CheckPlace['onStarted'];
}

const STAGED_LIST = '.git/STAGED';
// Many fixers fail after they have changed a file. A person would then stage it, and commit again.
const SCRIPT = `git update-index -q --refresh; export GIT_INDEX_FILE=.git/index GIT_EDITOR=:
try() { "$0"; code=$?; }
changes() { git diff --no-ext-diff --no-textconv --binary | git hash-object --stdin; }
list() { git diff --cached --name-only --no-renames -z "$@" > ${STAGED_LIST}; }
before=$(changes); try
if [ $code != 0 ] && [ "$(changes)" != "$before" ] && list --diff-filter=d && [ -s ${STAGED_LIST} ]; then
  git --literal-pathspecs add --force --pathspec-from-file=${STAGED_LIST} --pathspec-file-nul && try
fi
list; exit $code`;
const SHORTEST_SECONDS = 900;
// How shells, lint-staged, pre-commit and npx report a program that is not installed.
const NO_PROGRAM =
  /\(exit code 12[67]\)$|^.+: (?:line )?\d+: [^\s:]+: (?:command )?not found$|Executable `.+` not found|`pre-commit` not found|\[ENOENT\]|spawn \S+ ENOENT|could not determine executable|canceled due to missing packages|The sandbox hides Docker/m;
// A change can cause these too, so they count only if the hook has also failed without it.
const NO_ACCESS =
  /^The sandbox |^An (?:unexpected )?error has occurred|No module named|Cannot find (?:module|package)|No such file|can't open|cannot open/im;

export function runsPreCommit(hooks: Hooks | undefined, { stage }: AgentRunInput): hooks is Hooks {
  const { hooks: isAllowed = true, preCommit = false } = stage.repository ?? {};
  return isAllowed && preCommit && hooks?.names.includes(PRE_COMMIT) === true;
}

/** Runs the checkout's `pre-commit` on a change in the agent's clone. What it does to the staged files stays there. */
export async function runPreCommit(
  change: Pick<Staged, 'parents' | 'files'>,
  run: HookRun,
  failsOnBase: boolean,
): Promise<HookVerdict> {
  const { passed, detail, output = detail } = await runHook(change, run);
  if (passed) return { outcome: 'passed' };
  const isUnusable = NO_PROGRAM.test(output) || (failsOnBase && NO_ACCESS.test(output));
  return isUnusable ? { outcome: 'unusable', cause: truncate(detail, 500) } : { outcome: 'refused', complaint: output };
}

/** Returns a warning if `pre-commit` fails while nothing is staged, because it may not run here at all. */
export async function tryPreCommit(base: string, run: HookRun): Promise<string | undefined> {
  const { passed, detail } = await runHook({ parents: [base], files: base }, run, 'undo');
  if (passed) return undefined;
  return `The hook ${PRE_COMMIT} fails without any change (${detail}). If it lacks a program, install that with --setup, or skip the hook with --no-hooks.`;
}

async function runHook(
  change: Pick<Staged, 'parents' | 'files'>,
  { hooks, spec, deps, signal, onStarted }: HookRun,
  edits: 'keep' | 'undo' = 'keep',
): Promise<CheckResult> {
  const { checkout, tree, gitFolder } = foldersOf(spec, deps);
  const options = { env: deps.hostEnv, signal };
  const before = await treeDigest({ tree, gitFolder }, options);
  // Some hooks refuse commits to the default branch, on which the agent works.
  const staged = { ...change, branch: branchOf(spec), author: await readAuthor(checkout, options) };
  const { result, names } = await withStaged({ tree, gitFolder }, staged, options, async () => {
    const { confinement, checkout: user, ...place } = await placeOfHook(spec, deps);
    const read = [...confinement.read, path.join(gitFolder, 'objects'), ...(hooks.isInGitFolder ? [] : [hooks.root])];
    const check = {
      name: PRE_COMMIT,
      command: ['sh', '-c', SCRIPT, await placeHook(hooks, user.roots[0] ?? checkout, tree)],
      timeoutSeconds: Math.max(SHORTEST_SECONDS, ...spec.stage.verify.map((each) => each.timeoutSeconds)),
    };
    const where = { ...place, confinement: { ...confinement, read }, ...(onStarted && { onStarted }) };
    return { result: await runCheck(check, where, spec, deps, signal), names: await readStagedNames(tree) };
  });
  // As with `git commit`, the other files that the hook writes, such as its caches, are not committed.
  const after = await treeDigest({ tree, gitFolder }, options);
  const to = await keepChanges({ gitFolder, before, after, names: edits === 'keep' ? names : [] }, options);
  await restoreFiles({ tree, gitFolder, from: after, to }, options);
  return result;
}

/** Returns the program to start. Hooks find the project from their own path, so that should lie in the clone. */
async function placeHook({ folder, root, isInGitFolder }: Hooks, checkout: string, tree: string): Promise<string> {
  if (isInGitFolder) {
    const copied = path.join(tree, '.git', 'hooks');
    await cp(folder, copied, { recursive: true, dereference: true, filter: existsSync });
    return path.join(copied, PRE_COMMIT);
  }
  const file = path.join(folder, PRE_COMMIT);
  const inClone = path.join(tree, path.relative(checkout, file));
  // The user's version counts if the agent has changed the hook. Husky's own script starts another.
  const isSame =
    root === folder && inClone.startsWith(`${tree}/`) && readOptionalText(inClone) === readOptionalText(file);
  return isSame && ((await lstat(inClone)).mode & 0o100) !== 0 ? inClone : file;
}

async function readStagedNames(tree: string): Promise<string[]> {
  const file = path.join(tree, STAGED_LIST);
  return (await lstat(file).catch(() => undefined))?.isFile() ? splitEntries(readOptionalText(file)) : [];
}
