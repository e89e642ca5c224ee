import type { AgentRunInput, CheckResult } from '../../../contract/agent/agent.ts';
import { omitUndefined } from '../../../values/omit-undefined.ts';
import { nameFallback } from '../../coding-judge/hook/faults.ts';
import { findProjectFolder } from '../../coding-judge/local-context.ts';
import type { CodingState } from '../../../policy/agent/record.ts';
import { storeProjectRules } from '../../project-rules/project.ts';
import { GitError, rememberAnswers } from '../../../git/git.ts';
import { findHooks } from '../git/hooks.ts';
import { recordSubmodules } from '../git/submodules.ts';
import { restoreFiles, treeDigest } from '../git/tree.ts';
import type { CodingDeps } from './task-deps.ts';
import { ensureWorkspace } from '../../../agent-runtime/agent-user.ts';
import { runPhaseChecks, type CheckPlace } from '../../../agent-runtime/checks.ts';
import { isSandboxed } from '../../../agent-runtime/sandbox.ts';
import { saveCopies, withShell } from './shell.ts';
import { checkBase, withProgress } from './base-checks.ts';
import { describeCheckoutLinks } from './checkout-links.ts';
import { inspectClientHooks } from './client-hooks.ts';
import { TASK_CLIENTS } from './clients.ts';
import { foldersOf, placeOf, setUp } from './clone.ts';
import { readCopies } from './copies.ts';
import { describeDifferences } from './differences.ts';
import { tryMessageHook } from './message-hook.ts';
import { copyPersonalFiles } from './personal-files.ts';
import { runsPreCommit, tryPreCommit } from './pre-commit.ts';
import { cloneSource } from './source.ts';

interface Checked {
  /** The agent does not start if one of them has failed. */
  readonly results: readonly CheckResult[];
  /** What fails on the base, which the agent may have to repair. */
  readonly onBase?: readonly CheckResult[];
  /** If something has failed: how the checks differ from the same commands in the user's shell. */
  readonly differences?: string;
}

interface CheckedClone extends Checked {
  readonly startDigest: string;
  readonly ofPreCommit: Awaited<ReturnType<typeof tryPreCommit>>;
  readonly ofMessageHook: string | undefined;
}

export type Prepared =
  (Checked & { readonly coding?: CodingState; readonly warning?: string | undefined }) | { readonly fault: string };

/** Clones the repository of a coding agent's stage, and runs its set-up and the first checks there. */
export async function prepareClone(
  id: string,
  spec: AgentRunInput,
  given: CodingDeps,
  signal: AbortSignal,
): Promise<Prepared> {
  const { agent, repository } = spec.stage;
  await ensureWorkspace(spec, given);
  const folders = foldersOf(spec, given);
  const { checkout: folder, tree } = folders;
  const options = rememberAnswers({ env: given.hostEnv, signal });
  try {
    const project = findProjectFolder(folder);
    const loaded = given.loadRules(project);
    const { rules, version, faults, isKept } = loaded;
    if (faults !== undefined && isKept !== true)
      return { fault: `the rules file is invalid; fix it and try again: ${faults}` };
    await storeProjectRules({ folder: project, loaded }, given.store);
    const { warning: lacking, ...source } = await cloneSource(spec, folders, given.store, options);
    const client = agent.adapter === 'command' ? undefined : TASK_CLIENTS[agent.adapter];
    if (client !== undefined) await copyPersonalFiles(client.personalFiles, folders, options);
    const refusal = client?.refuseProject?.(tree);
    if (refusal !== undefined) return { fault: refusal };
    const copies = await readCopies(repository?.copy ?? [], { folder, dataFolder: given.dataFolder }, options);
    if (typeof copies === 'string') return { fault: copies };
    saveCopies(spec, given, copies);
    const deps = await withShell(given, spec);
    const place = await placeOf(tree, spec, deps);
    const links = await describeCheckoutLinks(place.checkout, tree, spec, deps.hostEnv);
    const ofClient =
      client !== undefined && isSandboxed(agent)
        ? (await inspectClientHooks(client.program, place.checkout, place.confinement.hidden, deps.hostEnv)).warning
        : undefined;
    const { startDigest, ofMessageHook, ofPreCommit, ...checked } = await withProgress(id, deps, (onStarted) =>
      checkClone({ ...place, onStarted }, source.base.commit, spec, deps, signal),
    );
    await recordSubmodules(folders, options);
    const mistakes = faults && `The rules file is invalid, so ${nameFallback(loaded)} to this task: ${faults}`;
    const warning =
      [mistakes, lacking, ...links, ofClient, ofPreCommit.warning, ofMessageHook].filter(Boolean).join('\n') ||
      undefined;
    const coding = { ...source, tree, startDigest, rules: JSON.stringify({ ...rules, version }) };
    const hasFailed = [...checked.results, ...(checked.onBase ?? [])].some(({ passed }) => !passed);
    return {
      ...checked,
      ...(hasFailed && { differences: await describeDifferences(place, spec, deps) }),
      coding: { ...coding, ...omitUndefined({ hookLack: ofPreCommit.lack }) },
      warning,
    };
  } catch (error) {
    if (error instanceof GitError && !signal.aborted) return { fault: error.message };
    throw error;
  }
}

async function checkClone(
  place: CheckPlace,
  base: string,
  spec: AgentRunInput,
  deps: CodingDeps,
  signal: AbortSignal,
): Promise<CheckedClone> {
  const { checkout, tree, gitFolder } = foldersOf(spec, deps);
  const options = { env: deps.hostEnv, signal };
  const isBaseChecked = spec.stage.repository?.onBaseFailure !== undefined;
  const failed = await setUp(place, spec, deps, signal);
  const results =
    failed === undefined || isBaseChecked ? await runPhaseChecks(spec, 'PREFLIGHT', deps, signal, place) : [failed];
  const hooks = failed === undefined ? await findHooks(checkout, options) : undefined;
  const ofPreCommit = runsPreCommit(hooks, spec)
    ? await tryPreCommit(base, { hooks, spec, deps, signal, onStarted: place.onStarted })
    : {};
  const ofMessageHook = await tryMessageHook(hooks, spec, deps, signal);
  const started = { results, ofPreCommit, ofMessageHook, startDigest: await treeDigest({ tree, gitFolder }, options) };
  if (!isBaseChecked || results.some(({ passed }) => !passed)) return started;
  if (failed !== undefined) return { ...started, onBase: [failed] };
  if (spec.stage.verify.length === 0) return started;
  const onBase = await checkBase(place, spec, deps, signal);
  // What the checks have written must not become part of the agent's change.
  const from = await treeDigest({ tree, gitFolder }, options);
  await restoreFiles({ tree, gitFolder, from, to: started.startDigest }, options);
  return { ...started, onBase };
}
