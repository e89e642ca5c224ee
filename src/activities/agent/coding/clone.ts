import { realpathSync } from 'node:fs';
import path from 'node:path';
import type { AgentRunInput, CheckResult } from '../../../contract/agent/agent.ts';
import { nameFallback } from '../../../judge/hook/faults.ts';
import { findProjectFolder } from '../../../judge/local-context.ts';
import type { CodingState } from '../../../policy/agent/record.ts';
import { storeProjectRules } from '../../../rules/project.ts';
import { GitError } from '../../git/git.ts';
import { treeDigest } from '../../git/tree.ts';
import type { AgentDeps } from '../agent-deps.ts';
import { ensureWorkspace, getWorkspacePath } from '../agent-user.ts';
import { runCheck, runPhaseChecks } from '../checks.ts';
import type { CheckPlace } from '../checks.ts';
import { confineTo, isSandboxed } from '../sandbox.ts';
import type { Confinement } from '../sandbox.ts';
import { TASK_CLIENTS, selectVariables } from './clients.ts';
import { cloneSource } from './source.ts';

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
  const { agent } = spec.stage;
  await ensureWorkspace(spec, deps);
  const folders = foldersOf(spec, deps);
  const { checkout: folder, tree, gitFolder } = folders;
  const options = { env: deps.hostEnv, signal };
  try {
    const project = findProjectFolder(folder);
    const loaded = deps.loadRules(project);
    const { rules, version, faults, isKept } = loaded;
    if (faults !== undefined && isKept !== true)
      return { fault: `the rules file has mistakes; correct them and start again: ${faults}` };
    await storeProjectRules({ folder: project, loaded }, deps.store);
    const { base, conventions, warning: lacking } = await cloneSource(spec, folders, options);
    const refusal = agent.adapter === 'command' ? undefined : TASK_CLIENTS[agent.adapter].refuseProject?.(tree);
    if (refusal !== undefined) return { fault: refusal };
    const results = await runChecksIn(tree, 'PREFLIGHT', spec, deps, signal);
    const startDigest = await treeDigest({ tree, gitFolder }, options);
    const mistakes = faults && `The rules file has mistakes, so ${nameFallback({ isKept })} to this task: ${faults}`;
    const warning = [mistakes, lacking].filter(Boolean).join('\n') || undefined;
    return {
      results,
      coding: { base, conventions, tree, startDigest, rules: JSON.stringify({ ...rules, version }) },
      warning,
    };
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
  const place = await placeOf(clone, spec, deps);
  if (repository?.setup !== undefined) {
    const setup = { name: 'setup', command: repository.setup, timeoutSeconds: SETUP_SECONDS };
    const result = await runCheck(setup, place, spec, deps, signal);
    if (!result.passed)
      return [isSandboxed(agent) ? { ...result, detail: `${result.detail}. ${ONLY_REGISTRIES}` } : result];
  }
  return runPhaseChecks(spec, phase, deps, signal, place);
}

/** Returns where and how a command runs in a clone. */
export async function placeOf(clone: string, spec: AgentRunInput, deps: AgentDeps): Promise<CheckPlace> {
  return {
    cwd: clone,
    // Keeps test runners out of their watch mode.
    env: { CI: 'true', ...selectVariables(deps.hostEnv, spec.stage.agent.environment) },
    confinement: confineToClone(clone, spec, deps),
    ownsDescendants: true,
  };
}

export function confineToClone(clone: string, spec: AgentRunInput, deps: AgentDeps): Confinement {
  const confinement = confineTo(clone, spec.artifacts, deps);
  const project = findProjectFolder(foldersOf(spec, deps).checkout);
  return { ...confinement, hidden: [...confinement.hidden, ...PRIVATE_FILES.map((name) => path.join(project, name))] };
}
