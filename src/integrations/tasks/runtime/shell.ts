import { mkdir, rm } from 'node:fs/promises';
import path from 'node:path';
import { z } from 'zod';
import { isReservedVariableName, type AgentRunInput } from '../../../contract/agent/agent.ts';
import { removeFolder } from '../../../files/remove-folder.ts';
import { replaceFile } from '../../../files/replace-file.ts';
import { readOptionalFile } from '../../../lib/durable-file.ts';
import { listPassedSecrets } from '../../../policy/passed-secrets.ts';
import type { AgentDeps } from '../../../agent-runtime/agent-deps.ts';
import { getWorkspacePath } from '../../../agent-runtime/agent-user.ts';
import { selectShellSettings, SHELL_VARIABLES } from './clients.ts';
import { removeCopy, type Copies } from './copies.ts';
import { getSandboxHome } from '../../../agent-runtime/sandbox-home.ts';

/** What a task takes from the shell that started it. */
const Shell = z.object({
  searchPath: z.string().optional(),
  /** The values of `SHELL_VARIABLES`. Release 0.2.0 did not keep them. */
  tools: z.record(z.string(), z.string().optional()).optional(),
  variables: z.record(z.string(), z.string()),
  /** Release 0.3.0 kept neither these nor the names. */
  settings: z.record(z.string(), z.string()).optional(),
  names: z.array(z.string()).optional(),
});
const StoredCopies = z.record(z.string(), z.base64());

// Backups leave workspaces out, and the sandbox hides these files.
const getShellFile = (workspaces: string, runId: string): string => path.join(workspaces, runId, '.shell.json');
const getCopiesFile = (workspace: string): string => path.join(workspace, 'copies.json');

/** Keeps the PATH and the passed variables for a run that is about to start, in a private file. */
export async function saveShell(workspaces: string, runId: string, shell: z.infer<typeof Shell>): Promise<void> {
  const file = getShellFile(workspaces, runId);
  await mkdir(workspaces, { recursive: true });
  await mkdir(path.dirname(file), { recursive: true, mode: 0o700 });
  replaceFile(file, JSON.stringify(shell));
}

/** Keeps copied files for a stage, so that later changes in the checkout do not reach it. */
export function saveCopies(spec: AgentRunInput, { workspaces }: AgentDeps, copies: Copies): void {
  const stored = Object.fromEntries([...copies].map(([name, bytes]) => [name, bytes.toString('base64')]));
  if (copies.size > 0) replaceFile(getCopiesFile(getWorkspacePath(spec, workspaces)), JSON.stringify(stored));
}

/** Returns the dependencies of a coding agent's stage, with its PATH and with what the user has passed to it. */
export async function withShell<Deps extends AgentDeps>(deps: Deps, spec: AgentRunInput): Promise<Deps> {
  const { workspaces, hostEnv } = deps;
  const { adapter, environment } = spec.stage.agent;
  if (adapter === 'command') return deps;
  const workspace = getWorkspacePath(spec, workspaces);
  const shell = await readStored(getShellFile(workspaces, path.basename(path.dirname(workspace))), Shell);
  const stored = (await readStored(getCopiesFile(workspace), StoredCopies)) ?? {};
  const copies = new Map(Object.entries(stored).map(([name, text]) => [name, Buffer.from(text, 'base64')]));
  const variables = Object.fromEntries(
    environment.flatMap((name) => {
      // The worker's own database is never passed.
      const value = shell?.variables[name] ?? (isReservedVariableName(name) ? undefined : hostEnv[name]);
      return value === undefined ? [] : [[name, value]];
    }),
  );
  const secrets = listPassedSecrets(
    variables,
    [...copies].map(([name, bytes]) => [name, bytes.toString()]),
  );
  // These are meant for Mandate's own process, whose image sets NODE_ENV=production.
  const { NODE_ENV: _mode, NODE_OPTIONS: _options, ...ofWorker } = hostEnv;
  const tools = shell?.tools && Object.fromEntries(SHELL_VARIABLES.map((name) => [name, shell.tools?.[name]]));
  return {
    ...deps,
    hostEnv: { ...hostEnv, ...tools, PATH: shell?.searchPath ?? hostEnv['PATH'] },
    passed: {
      variables,
      copies,
      secrets,
      settings: shell?.settings ?? selectShellSettings(ofWorker),
      shellNames: shell?.names ?? [],
    },
  };
}

/** Deletes the passed values of a stage that has ended, and its copies of the user's files. */
export async function forgetShell(spec: AgentRunInput, workspaces: string): Promise<void> {
  // The stage has ended either way, and pruning removes what is left.
  if (spec.stage.agent.adapter !== 'command') await removePassed(spec, workspaces).catch(() => undefined);
}

async function removePassed(spec: AgentRunInput, workspaces: string): Promise<void> {
  const workspace = getWorkspacePath(spec, workspaces);
  const names = Object.keys((await readStored(getCopiesFile(workspace), StoredCopies)) ?? {});
  const clones = ['tree', 'clean'].map((each) => path.join(workspace, each));
  for (const name of names.filter((each) => !each.startsWith('~/')))
    for (const clone of clones) await removeCopy(clone, name);
  const files = [getCopiesFile(workspace), getShellFile(workspaces, path.basename(path.dirname(workspace)))];
  await Promise.all(files.map((file) => rm(file, { force: true })));
  await Promise.all(clones.map((clone) => removeFolder(getSandboxHome(`${clone}.cache`))));
}

async function readStored<T>(file: string, schema: z.ZodType<T>): Promise<T | undefined> {
  const bytes = await readOptionalFile(file);
  return bytes && schema.parse(JSON.parse(bytes.toString()));
}
