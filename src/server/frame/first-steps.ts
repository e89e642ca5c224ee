import type { Principal } from '../../contract/approval/principal.ts';
import { hasInstalledHooks } from '../../files/hook/installed.ts';
import type { Store } from '../../store/open.ts';
import type { ServerOptions } from '../routes.ts';
import type { CommandHint } from './empty.tsx';
import type { Viewer } from './frame.tsx';
import { ACTIONS_OWNER } from '../../contract/rules.ts';

export const START_JOB: readonly CommandHint[] = [
  ['mandate new NAME --template mcp', 'Create a project with an example job'],
  ['mandate run FILE', 'Start a job'],
];
const START_TASK: CommandHint = ['mandate do "Fix the failing test"', 'Give a coding agent a task'];
const ADD_HOOKS: CommandHint = ['mandate init', 'Govern the coding agent that you work with'];
const WRAP_SERVERS: CommandHint = ['mandate mcp wrap', 'Govern your MCP servers'];
const CREATE_KEY = 'mandate keys create NAME';
const INVITE = 'mandate people invite NAME';

interface StepOptions {
  /** Leaves out the steps that only help to get started. */
  readonly isInUse?: boolean;
  /** Set on the list of sessions, which a run wouldn't fill. */
  readonly isForSessions?: boolean;
}

/** Returns whether someone has set up a coding agent on the server's own machine. */
export function hasLocalHooks({ agentCalls }: Pick<ServerOptions, 'agentCalls'>): boolean {
  return agentCalls?.dataFolder !== undefined && hasInstalledHooks(agentCalls.dataFolder);
}

/** Returns the setup commands that an operator still needs. */
export async function listFirstSteps(
  viewer: Viewer,
  { store, agentCalls }: Pick<ServerOptions, 'store' | 'agentCalls'>,
  { isInUse = false, isForSessions = false }: StepOptions = {},
): Promise<CommandHint[]> {
  const isOwnMachine = agentCalls?.user !== undefined;
  // On their own machine, many people never need a key or a colleague.
  if (!viewer.isOperator || (isOwnMachine && isInUse)) return [];
  const active = (await store.principals.list()).filter(({ disabledAt }) => disabledAt === null);
  const isAlone = !active.some(({ id, kind }) => kind === 'person' && id !== viewer.person);
  const hasKey = await hasValidKey(active, store);

  if (isOwnMachine) {
    const tasks = hasLocalHooks({ agentCalls }) ? [START_TASK, ADD_HOOKS] : [];
    const steps = [...(isForSessions ? [ADD_HOOKS] : [...START_JOB, ...tasks]), WRAP_SERVERS];
    // A key follows the rules file of its folder here, and `mandate apply` would override that file.
    if (!hasKey) steps.push([CREATE_KEY, 'Connect an agent with its own key']);
    if (isAlone) steps.push([INVITE, 'Invite a colleague, once they can reach this machine']);
    return steps;
  }

  const steps: CommandHint[] = [];
  if (!hasKey && !isInUse) steps.push([CREATE_KEY, 'To connect an agent, run on the server:']);
  const needsRules = (hasKey || !isInUse) && !(await hasRules(store));
  if (needsRules) steps.push(['mandate apply mandate.rules.yaml', 'To give agents their rules, run on the server:']);
  if (isAlone) steps.push([INVITE, 'To invite a colleague, run on the server:']);
  return steps;
}

async function hasValidKey(principals: readonly Principal[], { tokens }: Store): Promise<boolean> {
  const now = new Date().toISOString();
  for (const { id } of principals.filter(({ kind }) => kind === 'agent')) {
    const keys = (await tokens.list({ principal: id })).filter(({ isStartKey }) => !isStartKey);
    if (keys.some(({ revokedAt, expiresAt }) => revokedAt === null && expiresAt > now)) return true;
  }
  return false;
}

async function hasRules({ rules }: Store): Promise<boolean> {
  return (await rules.listSources()).some(({ owner, file }) => owner !== ACTIONS_OWNER && file !== null);
}
