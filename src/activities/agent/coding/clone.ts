import { realpathSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import path from 'node:path';
import type { AgentRunInput, CheckResult } from '../../../contract/agent/agent.ts';
import { nameFallback } from '../../../judge/hook/faults.ts';
import { findProjectFolder } from '../../../judge/local-context.ts';
import { branchOf } from '../../../policy/agent/delivery.ts';
import type { CodingState } from '../../../policy/agent/record.ts';
import { storeProjectRules } from '../../../rules/project.ts';
import { findBase } from '../../git/base.ts';
import { addAccess } from '../../git/remote.ts';
import { createClone } from '../../git/clone.ts';
import { GitError } from '../../git/git.ts';
import { requirePushable } from '../../git/push.ts';
import { treeDigest } from '../../git/tree.ts';
import type { AgentDeps } from '../agent-deps.ts';
import { ensureWorkspace, getWorkspacePath } from '../agent-user.ts';
import { runCheck, runPhaseChecks } from '../checks.ts';
import type { CheckPlace } from '../checks.ts';
import { confineTo, isSandboxed } from '../sandbox.ts';
import type { Confinement } from '../sandbox.ts';
import { TASK_CLIENTS, selectVariables } from './clients.ts';

/** The folders of a coding agent's stage, whose workspace must exist. The agent can write only `tree`. */
export interface Folders {
  /** The user's checkout. */
  readonly checkout: string;
  readonly workspace: string;
  readonly tree: string;
  readonly gitFolder: string;
  /** The clean checkout for the checks. */
  readonly clean: string;
  /** The hook, and the client's sessions and settings. */
  readonly home: string;
}

export type Prepared =
  | { readonly results: readonly CheckResult[]; readonly coding?: CodingState; readonly warning?: string | undefined }
  | { readonly fault: string };

const SETUP_SECONDS = 1_800;
const ONLY_REGISTRIES =
  'The sandbox reaches only package registries; allow other hosts with --allow-host, or sandbox.hosts in a pipeline.';
const PRIVATE_FILES = ['.git', '.env', '.env.local', '.envrc'];

export function foldersOf(spec: AgentRunInput, { workspaces }: Pick<AgentDeps, 'workspaces'>): Folders {
  // Clients report their folders without links.
  const workspace = realpathSync(getWorkspacePath(spec, workspaces));
  const inside = (name: string): string => path.join(workspace, name);
  return {
    checkout: path.resolve(spec.baseDirectory ?? '', spec.stage.repository?.path ?? ''),
    workspace,
    tree: inside('tree'),
    gitFolder: inside('git'),
    clean: inside('clean'),
    home: inside('home'),
  };
}

/** Clones the repository of a coding agent's stage, and runs its set-up and the checks of PREFLIGHT there. */
export async function prepareClone(spec: AgentRunInput, deps: AgentDeps, signal: AbortSignal): Promise<Prepared> {
  const { repository = {}, agent, actions } = spec.stage;
  await ensureWorkspace(spec, deps);
  const { checkout: folder, tree, gitFolder } = foldersOf(spec, deps);
  const options = { env: deps.hostEnv, signal };
  try {
    const { remote, branch, commit } = await findBase(
      { folder, remote: repository.remote, base: repository.base },
      options,
    );
    const base = { remote, branch, commit };
    const access = await addAccess(folder, remote, options);
    if (actions.some(({ kind }) => kind === 'git_push'))
      await requirePushable({ folder, base, branch: branchOf(spec) }, access);
    const project = findProjectFolder(folder);
    const loaded = deps.loadRules(project);
    const { rules, version, faults, isKept } = loaded;
    if (faults !== undefined && isKept !== true)
      return { fault: `the rules file has mistakes; correct them and start again: ${faults}` };
    await storeProjectRules({ folder: project, loaded }, deps.store);
    // An interrupted attempt may have left half a set-up. The agent has not worked yet.
    await Promise.all([tree, gitFolder].map((each) => rm(each, { recursive: true, force: true })));
    await createClone({ folder, base, tree, gitFolder }, access);
    const refusal = agent.adapter === 'command' ? undefined : TASK_CLIENTS[agent.adapter].refuseProject?.(tree);
    if (refusal !== undefined) return { fault: refusal };
    const results = await runChecksIn(tree, 'PREFLIGHT', spec, deps, signal);
    const startDigest = await treeDigest({ tree, gitFolder }, options);
    const warning = faults && `The rules file has mistakes, so ${nameFallback({ isKept })} to this task: ${faults}`;
    return { results, coding: { base, tree, startDigest, rules: JSON.stringify({ ...rules, version }) }, warning };
  } catch (error) {
    if (error instanceof GitError && !signal.aborted) return { fault: error.message };
    throw error;
  }
}

/** Runs the set-up and then the checks of a phase in a clone. A set-up that fails counts as a failed check. */
export async function runChecksIn(
  clone: string,
  phase: 'PREFLIGHT' | 'VERIFY',
  spec: AgentRunInput,
  deps: AgentDeps,
  signal: AbortSignal,
): Promise<readonly CheckResult[]> {
  const { repository, agent } = spec.stage;
  const place: CheckPlace = {
    cwd: clone,
    // Keeps test runners out of their watch mode.
    env: { CI: 'true', ...selectVariables(deps.hostEnv, agent.environment) },
    confinement: confineToClone(clone, spec, deps),
    ownsDescendants: true,
  };
  if (repository?.setup !== undefined) {
    const setup = { name: 'setup', command: repository.setup, timeoutSeconds: SETUP_SECONDS };
    const result = await runCheck(setup, place, spec, deps, signal);
    if (!result.passed)
      return [isSandboxed(agent) ? { ...result, detail: `${result.detail}. ${ONLY_REGISTRIES}` } : result];
  }
  return runPhaseChecks(spec, phase, deps, signal, place);
}

export function confineToClone(clone: string, spec: AgentRunInput, deps: AgentDeps): Confinement {
  const confinement = confineTo(clone, spec.artifacts, deps);
  const project = findProjectFolder(foldersOf(spec, deps).checkout);
  return { ...confinement, hidden: [...confinement.hidden, ...PRIVATE_FILES.map((name) => path.join(project, name))] };
}
