import { mkdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { CLIENTS, selectVariables } from '../../activities/agent/coding/clients.ts';
import { parseAddress } from '../../activities/git/address.ts';
import { CODE_FOLDER } from '../../code-folder.ts';
import { getCacheFolder } from '../../config/cache-folder.ts';
import type { Config } from '../../config/config.ts';
import { prepareDataFolder } from '../../config/data-folder.ts';
import { findDevServer } from '../../dev/environment.ts';
import type { DevServer } from '../../dev/environment.ts';
import { isProcessAlive } from '../../dev/is-alive.ts';
import { HOOK_FOLDER } from '../agent/hook-server.ts';
import { findStartingServerPid, getBackgroundLogPath, spawnServer } from '../agent/start-in-background.ts';
import { CommandError } from '../errors.ts';
import { printToStderr } from '../output.ts';
import { findRunningPageServer } from '../setup/running-server.ts';
import { describeServerLack, listMissingVariables } from '../setup/server-environment.ts';
import { isInstalled } from './options.ts';
import type { Task } from './task-pipeline.ts';

const MANDATE = fileURLToPath(new URL('../bin/mandate.js', CODE_FOLDER));
const POLL_MS = 50;

// Passed on, for git, ssh and the credential helpers of editors, keyrings and GitHub's command line.
const GIT_VARIABLES = ['GIT_*', 'SSH_*', 'GCM_*', 'VSCODE_GIT_*', 'GH_*', 'GITHUB_TOKEN', 'DBUS_SESSION_BUS_ADDRESS'];
const SSH_ACCESS = ['SSH_AUTH_SOCK', 'GIT_SSH', 'GIT_SSH_COMMAND'];
const TOKENS = ['GH_TOKEN', 'GITHUB_TOKEN'];
const DELIVERY_SETTING = /^MANDATE_GITHUB_(?:TOKEN|URL|REPOS)/;

/**
 * Starts Mandate in the background with the user's logins, unless it is running. Throws if the running Mandate lacks
 * something that this shell has for the task.
 */
export async function ensureServer(config: Config, agent: Task['agent'], remoteUrl: string): Promise<void> {
  if ((await findRunningPageServer(config.dataFolder)) === undefined) await startServer(config);
  const server = await findDevServer(config);
  const lacking = server === undefined ? [] : await listLacks(server, agent, remoteUrl);
  if (server === undefined || lacking.length === 0) return;
  throw new CommandError('ServerLacksSettings', describeServerLack(server, lacking.join(', ')), {
    hint: 'Run "mandate dev --stop", then repeat this command. Other tasks and waiting runs continue after the restart.',
  });
}

async function listLacks(server: DevServer, agent: Task['agent'], remoteUrl: string): Promise<string[]> {
  if (server.searchPath === undefined) return ['support for coding agents'];
  const { program, variables } = CLIENTS[agent.adapter];
  const access =
    parseAddress(remoteUrl) === undefined ? [] : [...TOKENS, ...(remoteUrl.startsWith('http') ? [] : SSH_ACCESS)];
  const common = selectVariables(process.env, []);
  const needed = [
    ...Object.keys(selectVariables(process.env, [...variables, ...access])).filter((name) => !(name in common)),
    ...Object.keys(process.env)
      .filter((name) => DELIVERY_SETTING.test(name))
      .map((name) => name.replace(/_FILE$/, '')),
  ].filter((name) => process.env[name] !== '');
  const isFound = agent.command !== undefined || (await isInstalled(agent.adapter, server.searchPath));
  return [...listMissingVariables(server, needed), ...(isFound ? [] : [`${program} in its PATH`])];
}

async function startServer({ dataFolder }: Config): Promise<void> {
  await prepareDataFolder(dataFolder, printToStderr);
  // The first start may have to install Temporal, whose progress the user should see.
  const { ensureTemporal } = await import('../../dev/temporal-binary.ts');
  await ensureTemporal({
    env: process.env,
    cacheFolder: getCacheFolder(process.env),
    onProgress: printToStderr,
  });
  const hookFolder = join(dataFolder, HOOK_FOLDER);
  mkdirSync(hookFolder, { recursive: true, mode: 0o700 });
  const log = getBackgroundLogPath(dataFolder);
  const logged = statSync(log, { throwIfNoEntry: false })?.size ?? 0;
  // Later tasks may use another client.
  const variables = selectVariables(process.env, [
    ...Object.values(CLIENTS).flatMap((client) => client.variables),
    ...GIT_VARIABLES,
  ]);
  const pid = findStartingServerPid(hookFolder) ?? spawnServer(MANDATE, hookFolder, variables).pid ?? 0;
  for (; ; await sleep(POLL_MS)) {
    // Read first: of two servers that start together, one ends when the other is ready.
    const isStarting = isProcessAlive(pid);
    if ((await findRunningPageServer(dataFolder)) !== undefined) return;
    if (isStarting) continue;
    const said = readFileSync(log).subarray(logged).toString().trim().split('\n').slice(-5);
    const lines = said.map((line) => line.replace(/^mandate: /, ''));
    throw new CommandError('NoServer', ['Mandate could not start in the background.', ...lines].join('\n'), {
      hint: `Its log is ${log}. To watch a start, run: mandate dev`,
    });
  }
}
