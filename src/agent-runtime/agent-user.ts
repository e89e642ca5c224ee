import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { chown, mkdir } from 'node:fs/promises';
import path from 'node:path';
import { isReservedVariableName, RESERVED_NAMES_MESSAGE, type AgentRunInput } from '../contract/agent/agent.ts';
import type { AgentUser } from '../contract/agent/user.ts';
import { getClonesFolder } from '../files/workspaces.ts';

/** Returns why this process cannot run programs as a user in a folder, or undefined if it can. */
export async function validateAgentUser({ uid, gid }: AgentUser, folder: string): Promise<string | undefined> {
  try {
    // The environment is empty, because other programs of that user can read it.
    const child = spawn('sh', ['-c', 'cd "$0" && read -r _', folder], { uid, gid, cwd: '/', env: {} });
    child.stdin.on('error', () => undefined);
    const exited = new Promise((resolve) => child.once('exit', resolve));
    await once(child, 'spawn');
    // Tests the permission to signal the process. No signal is sent.
    process.kill(child.pid ?? 0, 0);
    child.stdin.end('\n');
    if ((await exited) === 0) return undefined;
    return `user ${uid} cannot enter the folder ${folder}; run "chmod o+x" for every folder in this path`;
  } catch (error) {
    const code = error instanceof Error && 'code' in error ? String(error.code) : String(error);
    return `this worker cannot start and stop programs as user ${uid} (${code}); run the worker as root, in a container with the capabilities SETUID, SETGID and KILL`;
  }
}

// Needed to find programs, write temporary files and print text. Windows programs do not start without SystemRoot.
const ALWAYS_PASSED = ['PATH', 'HOME', 'LANG', 'LC_ALL', 'TZ', 'TMPDIR', 'SystemRoot'];

/**
 * Returns an agent's environment: a few harmless variables and those that the pipeline names, if they are set. Throws
 * if a name is reserved for Mandate's credentials.
 */
export function selectAgentEnvironment(
  hostEnv: Readonly<Record<string, string | undefined>>,
  additionalNames: readonly string[],
): Record<string, string> {
  const forbidden = additionalNames.filter(isReservedVariableName);
  if (forbidden.length > 0) {
    throw new Error(
      `Agents cannot receive the environment variable ${forbidden.join(', ')}: ${RESERVED_NAMES_MESSAGE}.`,
    );
  }
  const environment: Record<string, string> = {};
  for (const name of [...ALWAYS_PASSED, ...additionalNames]) {
    const value = hostEnv[name];
    if (value !== undefined) environment[name] = value;
  }
  return environment;
}

type Stage = Pick<AgentRunInput, 'runId' | 'stage'>;

export function getWorkspacePath({ runId, stage }: Stage, workspaces: string): string {
  const { adapter, sandbox } = stage.agent;
  if (adapter === 'command' && !sandbox) return path.join(workspaces, runId.replaceAll('/', '_'), stage.name);
  // A colon would split the PATH of package scripts, and the sandbox reads brackets as a pattern.
  const names = [runId, stage.name].map((name) => name.replaceAll(/[^\w.-]/g, (each) => `+${each.charCodeAt(0)}+`));
  const usual = path.join(workspaces, ...names);
  // A task that release 0.3.0 has started stays where it is.
  return adapter === 'command' || existsSync(usual) ? usual : path.join(getClonesFolder(workspaces), ...names);
}

/**
 * Creates a stage's workspace, which only the agent's user can open. That user can pass the run's folder, but not list
 * it.
 */
export async function ensureWorkspace(
  stage: Stage,
  { workspaces, user }: { readonly workspaces: string; readonly user?: AgentUser | undefined },
): Promise<string> {
  const workspace = getWorkspacePath(stage, workspaces);
  await mkdir(path.dirname(workspace), { recursive: true, mode: user === undefined ? 0o700 : 0o711 });
  await mkdir(workspace, { recursive: true, mode: 0o700 });
  if (user !== undefined) await chown(workspace, user.uid, user.gid);
  return workspace;
}
