import { listClientVariables, TASK_CLIENTS, selectVariables } from '../../integrations/tasks/runtime/clients.ts';
import { parseRemoteAddress } from '../../git/address.ts';
import type { Config } from '../../config/config.ts';
import { findDevServer, type DevServer } from '../../dev/environment.ts';
import { CommandError } from '../errors.ts';
import { findRunningPageServer } from '../setup/running-server.ts';
import { describeServerLack, listMissingVariables } from '../setup/server-environment.ts';
import { startDetached } from '../setup/start-detached.ts';
import type { Task } from './task-pipeline.ts';

// Passed on, for git, ssh and the credential helpers of editors, keyrings and GitHub's command line.
const GIT_VARIABLES = ['GIT_*', 'SSH_*', 'GCM_*', 'VSCODE_GIT_*', 'GH_*', 'GITHUB_TOKEN', 'DBUS_SESSION_BUS_ADDRESS'];
const SSH_ACCESS = ['SSH_AUTH_SOCK', 'GIT_SSH', 'GIT_SSH_COMMAND'];
const SIGNING = ['GNUPGHOME'];
const TOKENS = ['GH_TOKEN', 'GITHUB_TOKEN'];
const DELIVERY_SETTING = /^MANDATE_GITHUB_(?:TOKEN|URL|REPOS)/;

/**
 * Starts Mandate in the background with the user's logins, unless it is running. Throws if the running Mandate lacks
 * something that this shell has for the task.
 */
export async function ensureServer(config: Config, agent: Task['agent'], remoteUrl: string): Promise<void> {
  if ((await findRunningPageServer(config.dataFolder)) === undefined) {
    // Later tasks may use another client.
    const names = [
      ...Object.values(TASK_CLIENTS).flatMap((client) => listClientVariables(client, process.env)),
      ...GIT_VARIABLES,
      ...SIGNING,
    ];
    await startDetached(config, selectVariables(process.env, names));
  }
  const server = await findDevServer(config);
  const lacking = server === undefined ? [] : listLacks(server, agent, remoteUrl);
  if (server === undefined || lacking.length === 0) return;
  throw new CommandError('ServerLacksSettings', describeServerLack(server, lacking.join(', ')), {
    hint: 'Run "mandate dev --stop", then try again. Other tasks and waiting runs continue after the restart.',
  });
}

function listLacks(server: DevServer, agent: Task['agent'], remoteUrl: string): string[] {
  const variables = listClientVariables(TASK_CLIENTS[agent.adapter], process.env);
  const access =
    parseRemoteAddress(remoteUrl) === undefined ? [] : [...TOKENS, ...(remoteUrl.startsWith('http') ? [] : SSH_ACCESS)];
  const common = selectVariables(process.env, []);
  const needed = [
    ...Object.keys(selectVariables(process.env, [...variables, ...access, ...SIGNING])).filter(
      (name) => !(name in common),
    ),
    ...Object.keys(process.env)
      .filter((name) => DELIVERY_SETTING.test(name))
      .map((name) => name.replace(/_FILE$/, '')),
  ].filter((name) => process.env[name] !== '');
  return listMissingVariables(server, needed);
}
