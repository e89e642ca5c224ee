import { realpathSync } from 'node:fs';
import path from 'node:path';
import {
  selectShellSettings,
  selectVariables,
  SHELL_VARIABLES,
  TASK_CLIENTS,
} from '../../integrations/tasks/runtime/clients.ts';
import { findRoot, readCopies } from '../../integrations/tasks/runtime/copies.ts';
import { findPortFault, listDatabaseHosts } from '../../agent-runtime/sandbox-ports.ts';
import { cacheVariables } from '../../agent-runtime/sandbox-lists.ts';
import { saveShell } from '../../integrations/tasks/runtime/shell.ts';
import { listToolVariables } from '../../agent-runtime/tool-settings.ts';
import { isNoServerConfigured, type Config } from '../../config/config.ts';
import { isOwnSetting } from '../../contract/agent/agent.ts';
import { expandHome, getHomeFolder } from '../../files/home.ts';
import { getWorkspacesFolder } from '../../files/workspaces.ts';
import { escapeControls, quoteInvalidValue } from '../../values/plain-text.ts';
import { ALL_PORTS_RISK, opensAllPorts, parseHost } from '../../policy/sandbox-access.ts';
import { usageError } from '../errors.ts';
import { printToStderr } from '../output.ts';
import type { Task } from './task-pipeline.ts';

// The sandbox has its own, and the PATH is always passed.
const SET_BY_SANDBOX = ['HOME', 'TMPDIR', 'PATH'];
const HOST = /^(?:localhost|(?:\*\.)?[\w-]+(?:\.[\w-]+)+|\[[\da-f:.]+\])(?::[1-9]\d{0,4})?$/i;

/**
 * Returns the values for `--env NAME` and `--env NAME=VALUE`. A passed DATABASE_URL is the project's, so it is removed
 * from this process before Mandate reads its settings.
 */
export function takeVariables(given: readonly string[]): Record<string, string> {
  const entries = given.map((text): [string, string] => {
    const [, name = '', written] = /^([^=]*)(?:=(.*))?$/s.exec(text) ?? [];
    const refuse = (why: string): Error => usageError(`--env ${quoteInvalidValue(name)} ${why}.`, { field: 'env' });
    const value = written ?? process.env[name];
    if (!/^[A-Za-z_]\w*$/.test(name)) throw refuse('is not a valid variable name. Use letters, digits and underscores');
    if (isOwnSetting(name)) throw refuse('is reserved for a Mandate setting. Use another name');
    if (SET_BY_SANDBOX.includes(name)) throw refuse('is not needed, because every task has it. Leave it out');
    if (value === undefined) throw refuse(`is not set in this shell. Export it, or use --env ${name}=VALUE`);
    if (written !== undefined && !isNoServerConfigured(process.env))
      throw refuse("has a value, but a server's workers use their own. Set it there, and pass only its name");
    return [name, value];
  });
  if (given.includes('DATABASE_URL') && isNoServerConfigured(process.env)) delete process.env['DATABASE_URL'];
  return Object.fromEntries(entries);
}

/** Returns the files of `--copy` by their paths in the repository or after `~/`. Throws if one cannot be copied. */
export async function resolveCopies(given: readonly string[], folder: string, config: Config): Promise<string[]> {
  if (given.length === 0) return [];
  const options = { env: process.env };
  const root = await findRoot(folder, options);
  const names = given.map((text) => {
    const file = path.resolve(realpathSync(folder), expandHome(text));
    const [inRoot = '', inHome = ''] = [root, getHomeFolder()].map((each) => path.relative(each, file));
    return inRoot.startsWith('../') && !inHome.startsWith('../') ? `~/${inHome}` : inRoot;
  });
  const copies = await readCopies(names, { folder, dataFolder: config.dataFolder }, options);
  if (typeof copies === 'string') throw usageError(copies, { field: 'copy' });
  return [...copies.keys()];
}

/** Throws if the sandbox of this machine may not or cannot reach a host of `--allow-host`. */
export async function checkHosts({ hosts, isSandboxed }: Task, { dataFolder, databaseUrl }: Config): Promise<void> {
  if (!isSandboxed) return;
  const refuse = (message: string): Error => usageError(message, { field: 'allow-host' });
  const invalid = hosts.find((host) => !HOST.test(host) || (parseHost(host).port ?? 0) > 65_535);
  if (invalid !== undefined)
    throw refuse(
      `--allow-host ${quoteInvalidValue(invalid)} is invalid: use example.com, *.example.com or localhost:5432.`,
    );
  const opensAll = hosts.some(opensAllPorts);
  if (opensAll && process.platform === 'linux')
    throw refuse(
      '--allow-host needs the port of a local server, such as localhost:5432. Tests need none for servers that they start.',
    );
  const fault = await findPortFault(hosts, { dataFolder, ownHosts: listDatabaseHosts(databaseUrl, process.env) });
  if (fault !== undefined) throw refuse(fault);
  if (opensAll) printToStderr(ALL_PORTS_RISK);
  else if (process.platform === 'darwin' && hosts.some((host) => parseHost(host).isLocal))
    printToStderr(
      'On macOS, only HTTP reaches a single local port. For a database, open all with --allow-host localhost.',
    );
}

/** Hands this shell's PATH and settings, and the passed values, to the run, without Temporal or the database. */
export async function passShell(
  { dataFolder }: Config,
  runId: string,
  variables: Record<string, string>,
): Promise<void> {
  const tools = Object.fromEntries(SHELL_VARIABLES.map((name) => [name, process.env[name]]));
  await saveShell(getWorkspacesFolder(dataFolder), runId, {
    searchPath: process.env['PATH'],
    tools,
    variables,
    settings: selectShellSettings(process.env),
    names: Object.keys(process.env),
  });
}

/** Returns the sentence about what the agent can read, after a blank, or an empty text. */
export function describeAccess({ copies, variables }: Task): string {
  const names = [...copies, ...variables];
  return names.length === 0 ? '' : ` The agent can read ${names.join(', ')}.`;
}

/** Says what the client and the tools have in the user's terminal, but not in a task. */
export function printLeftOut({ agent, folder, isSandboxed, variables }: Task): void {
  // Another program in place of the client has none of its settings.
  const parts =
    agent.command === undefined ? TASK_CLIENTS[agent.adapter].listLeftOut(process.env, folder, isSandboxed) : [];
  const kept = { ...selectVariables(process.env, []), ...selectShellSettings(process.env) };
  // The sandbox has caches of its own, and npx sets its paths for every command.
  const isExpected = (name: string): boolean =>
    name in cacheVariables('') || (name.startsWith('npm_config_') && 'npm_command' in process.env);
  const changed = listToolVariables(process.env).filter(
    (name) =>
      process.env[name] !== '' && kept[name] !== process.env[name] && !variables.includes(name) && !isExpected(name),
  );
  if (changed.length > 0) parts.push(`the secrets or paths in ${changed.join(', ')}, unless you add --env NAME`);
  if (parts.length > 0) printToStderr(escapeControls(`Left out of this task: ${parts.join('; ')}.`));
}
