import { lstat } from 'node:fs/promises';
import path from 'node:path';
import type { AgentRunInput, CheckResult } from '../../../contract/agent/agent.ts';
import { truncate } from '../../../contract/text.ts';
import { isInFolders } from '../../../files/inside.ts';
import { readOptionalText } from '../../../files/read-file.ts';
import { splitEntries } from '../../../git/git.ts';
import type { Hooks } from '../git/hooks.ts';
import { withStaged, type Staged } from '../git/staged.ts';
import { branchOf } from '../../../policy/agent/delivery.ts';
import type { AgentDeps } from '../../../agent-runtime/agent-deps.ts';
import { runCheck, type CheckPlace } from '../../../agent-runtime/checks.ts';
import { foldersOf, placeOfHook } from './clone.ts';
import { placeHook, readHookConfig } from './hook-files.ts';

export const PRE_COMMIT = 'pre-commit';

/** What the hook says about a change. `unusable` is neither a yes nor a no. */
export type HookVerdict =
  | { readonly outcome: 'passed' }
  | { readonly outcome: 'refused'; readonly complaint: string; readonly lack: string | undefined }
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
// How lint-staged, pre-commit, npx and the sandbox report a missing program. A shell exits with 126 or 127.
const NO_PROGRAM =
  /^.*(?:Executable `.+` not found|\[ENOENT\]|spawn \S+ ENOENT|could not determine executable|canceled due to missing packages|The sandbox hides Docker|\(exit code 12[67]\)$).*/m;
// A change can cause these too, so they count only on the base.
const NO_ACCESS =
  /^(?:The sandbox |An (?:unexpected )?error has occurred|.*(?:not found|No module named|Cannot find (?:module|package)|No such file|can't open|cannot open)).*/im;

export function runsPreCommit(hooks: Hooks | undefined, { stage }: AgentRunInput): hooks is Hooks {
  const { hooks: isAllowed = true, preCommit = false } = stage.repository ?? {};
  return isAllowed && preCommit && hooks?.names.includes(PRE_COMMIT) === true;
}

/**
 * Runs the checkout's `pre-commit` on a change in the agent's clone. What it does to the staged files stays there. The
 * agent may have caused a lack, so only a `knownLack`, from the base or an earlier round, makes the hook unusable.
 */
export async function runPreCommit(
  change: Pick<Staged, 'parents' | 'files'>,
  run: HookRun,
  knownLack: string | undefined,
): Promise<HookVerdict> {
  const { passed, detail, output = detail } = await runHook(change, run);
  if (passed) return { outcome: 'passed' };
  if (knownLack !== undefined && output.split('\n').map(toLack).includes(knownLack))
    return { outcome: 'unusable', cause: truncate(detail, 500) };
  return { outcome: 'refused', complaint: output, lack: findLack(output, NO_PROGRAM) };
}

/** Runs `pre-commit` while nothing is staged, to learn whether it can run here at all. */
export async function tryPreCommit(
  base: string,
  run: HookRun,
): Promise<{ readonly warning?: string; readonly lack?: string }> {
  const { passed, detail, output = detail } = await runHook({ parents: [base], files: base }, run, 'undo');
  const lack = passed ? undefined : (findLack(output, NO_ACCESS) ?? findLack(output, NO_PROGRAM));
  // Many hooks that work fail for an empty commit.
  if (lack === undefined) return {};
  const warning = `The hook ${PRE_COMMIT} cannot run on the base (${detail}). If it needs a missing program, install that with --setup, or skip the hook with --no-hooks.`;
  return { warning, lack };
}

function findLack(output: string, pattern: RegExp): string | undefined {
  const line = pattern.exec(output)?.[0];
  return line === undefined ? undefined : toLack(line);
}

/** Paths may have random names, which differ between two runs. */
function toLack(line: string): string {
  return truncate(line.replaceAll(/\S*\/\S*/g, '').trim(), 200);
}

async function runHook(
  change: Pick<Staged, 'parents' | 'files'>,
  { hooks, spec, deps, signal, onStarted }: HookRun,
  edits: 'keep' | 'undo' = 'keep',
): Promise<CheckResult> {
  const { checkout, tree, gitFolder } = foldersOf(spec, deps);
  const options = { env: deps.hostEnv, signal };
  // Some hooks refuse commits to the default branch, on which the agent works.
  const staged = { ...change, branch: branchOf(spec), config: await readHookConfig(checkout, options) };
  return withStaged({ tree, gitFolder }, staged, options, async () => {
    const { confinement, checkout: user, ...place } = await placeOfHook(spec, deps);
    const { program, replaced } = await placeHook(PRE_COMMIT, hooks, user.roots[0] ?? checkout, tree);
    const read = [
      ...confinement.read,
      path.join(gitFolder, 'objects'),
      ...(isInFolders(program, [tree]) ? [] : [hooks.root]),
    ];
    const check = {
      name: PRE_COMMIT,
      command: ['sh', '-c', SCRIPT, program],
      timeoutSeconds: Math.max(SHORTEST_SECONDS, ...spec.stage.verify.map((each) => each.timeoutSeconds)),
    };
    const where = { ...place, confinement: { ...confinement, read }, ...(onStarted && { onStarted }) };
    const result = await runCheck(check, where, spec, deps, signal);
    // As with `git commit`, the files that the hook writes and does not stage, such as its caches, are not committed.
    const names = edits === 'keep' ? await readStagedNames(tree) : [];
    return { result, kept: names.filter((name) => !replaced.includes(name)) };
  });
}

async function readStagedNames(tree: string): Promise<string[]> {
  const file = path.join(tree, STAGED_LIST);
  return (await lstat(file).catch(() => undefined))?.isFile() ? splitEntries(readOptionalText(file)) : [];
}
