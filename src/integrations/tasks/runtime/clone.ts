import { realpathSync } from 'node:fs';
import path from 'node:path';
import type { AgentRunInput, CheckResult } from '../../../contract/agent/agent.ts';
import { toValidTitle } from '../../../contract/text.ts';
import { findProjectFolder } from '../../coding-judge/local-context.ts';
import type { AgentDeps } from '../../../agent-runtime/agent-deps.ts';
import { getWorkspacePath } from '../../../agent-runtime/agent-user.ts';
import { getBaseFolder } from '../../../files/base-folder.ts';
import { runCheck, runPhaseChecks, type CheckPlace } from '../../../agent-runtime/checks.ts';
import { confineTo, isSandboxed } from '../../../agent-runtime/sandbox.ts';
import { moveToClone, omitActiveEnvironment, readCheckout, type UserCheckout } from './checkout.ts';
import { selectVariables } from './clients.ts';
import { selectHomeCopies, writeCopies } from './copies.ts';
import { stageForCheck } from './staged-checks.ts';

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

const SETUP_SECONDS = 1_800;
const PRIVATE_FILES = ['.git', '.env', '.envrc'];

export function foldersOf(spec: AgentRunInput, deps: Pick<AgentDeps, 'workspaces' | 'startFolder'>): Folders {
  // Clients report their folders without links.
  const workspace = realpathSync(getWorkspacePath(spec, deps.workspaces));
  const inside = (name: string): string => path.join(workspace, name);
  return {
    checkout: path.resolve(getBaseFolder(spec, deps), spec.stage.repository?.path ?? ''),
    workspace,
    tree: inside('tree'),
    gitFolder: inside('git'),
    clean: inside('clean'),
    home: inside('home'),
  };
}

/** Runs the set-up and then the checks in the checkout of a commit. A set-up that fails counts as a failed check. */
export async function runChecksIn(
  clone: string,
  spec: AgentRunInput,
  deps: AgentDeps,
  signal: AbortSignal,
): Promise<readonly CheckResult[]> {
  const place = await placeOf(clone, spec, deps);
  const failed = await setUp(place, spec, deps, signal);
  if (failed !== undefined) return [failed];
  const verify = spec.stage.verify.map((check) => stageForCheck(check, clone));
  return runPhaseChecks({ ...spec, stage: { ...spec.stage, verify } }, 'VERIFY', deps, signal, place);
}

/** Copies the user's files into a clone and runs the set-up there. Returns the result if that fails. */
export async function setUp(
  place: CheckPlace,
  spec: AgentRunInput,
  deps: AgentDeps,
  signal: AbortSignal,
): Promise<CheckResult | undefined> {
  const blocked = await writeCopies(place.cwd, deps.passed?.copies);
  if (blocked !== undefined)
    return {
      name: 'setup',
      passed: false,
      detail: `${blocked} cannot be copied, because its folder is a link or a file`,
    };
  const { setup: command } = spec.stage.repository ?? {};
  if (command === undefined) return undefined;
  const title = toValidTitle((command[1] === '-c' ? command.slice(2) : command).join(' '));
  // Without this, Corepack ignores the sandbox's proxy. With it, a test couldn't reach its own server at 0.0.0.0.
  const variables = { ...place.confinement.variables, NODE_USE_ENV_PROXY: '1' };
  const result = await runCheck(
    { name: 'setup', title, command, timeoutSeconds: SETUP_SECONDS },
    { ...place, confinement: { ...place.confinement, variables } },
    spec,
    deps,
    signal,
  );
  return result.passed ? undefined : result;
}

/** Returns where and how a command runs in a clone. `names` are the variables of a client. */
export async function placeOf(
  clone: string,
  spec: AgentRunInput,
  deps: AgentDeps,
  names: readonly string[] = [],
): Promise<CheckPlace & { readonly checkout: UserCheckout }> {
  const { agent, repository } = spec.stage;
  const { variables: passed, settings, copies } = deps.passed ?? {};
  const folder = foldersOf(spec, deps).checkout;
  const checkout = await readCheckout(folder, { ...selectVariables(deps.hostEnv, []), ...passed }, deps.hostEnv);
  const isReadOnly = isSandboxed(agent) && repository?.setup !== undefined;
  // CI keeps test runners out of their watch mode. The agent gets it too, so that it sees what the checks will see.
  const { CI, ...env } = {
    CI: 'true',
    ...omitActiveEnvironment(selectVariables(deps.hostEnv, names), checkout, isReadOnly),
    ...passed,
  };
  const kept = Object.fromEntries(Object.entries(settings ?? {}).filter(([name]) => !(name in env)));
  const confinement = confineTo(clone, spec.artifacts, deps);
  const project = findProjectFolder(folder);
  return {
    cwd: clone,
    env: CI === '' ? env : { ...env, CI },
    confinement: {
      ...confinement,
      read: [...confinement.read, ...checkout.tools],
      hidden: [...confinement.hidden, ...PRIVATE_FILES.map((name) => path.join(project, name)), ...checkout.envFiles],
      sources: [...checkout.sources, ...checkout.packages.flatMap((each) => each.copies)],
      variables: {
        ...kept,
        ...moveToClone({ PATH: deps.hostEnv['PATH'] ?? '', ...kept, ...passed }, checkout, clone),
      },
      homeFiles: selectHomeCopies(copies),
    },
    ownsDescendants: true,
    checkout,
  };
}

/** Returns where and how a hook of git runs. It lacks `CI`, because many hooks do nothing with that. */
export async function placeOfHook(spec: AgentRunInput, deps: AgentDeps): ReturnType<typeof placeOf> {
  const place = await placeOf(foldersOf(spec, deps).tree, spec, deps);
  const { CI: _, ...env } = place.env;
  return spec.stage.agent.environment.includes('CI') ? place : { ...place, env };
}
