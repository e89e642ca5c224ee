import { mkdir } from 'node:fs/promises';
import { Worker } from '@temporalio/worker';
import type { WorkflowAgentDeps } from '../../activities/agent/workflow/open-turn.ts';
import { createCalls } from '../../integrations/calls/gate.ts';
import { createTaskGate } from '../../integrations/calls/hook/create-task-gate.ts';
import { validateAgentUser } from '../../agent-runtime/agent-user.ts';
import { listDatabaseHosts } from '../../agent-runtime/sandbox-ports.ts';
import { createAgentActivities } from '../../activities/index.ts';
import { loadHookRules } from '../../integrations/project-rules/hook-rules.ts';
import type { Config } from '../../config/config.ts';
import { getWorkspacesFolder } from '../../files/workspaces.ts';
import { BadConfiguration } from '../../config/configuration-errors.ts';
import { failOrphanedActivities } from '../orphaned-activities.ts';
import { runInBackground, createRoleWorker, type RoleWorker } from '../role-worker.ts';
import { COMMAND_DRIVER } from '../../activities/agent/command-driver.ts';
import type { Drivers } from '../../activities/agent/driver.ts';
import { createCodingDriver } from '../../integrations/tasks/driver.ts';
import { forgetShell, withShell } from '../../integrations/tasks/runtime/shell.ts';
import {
  createRestoreCheck,
  createSharedDeps,
  createWarningLogger,
  getCommonWorkerOptions,
  pruneFiles,
  stopAllOnLedgerLoss,
  type SharedDeps,
} from './common.ts';
import type { RoleOptions } from './role-options.ts';

/** The role `agents` runs the programs of command agents and coding agents. */
export async function createAgentsRole(options: RoleOptions): Promise<RoleWorker> {
  const { config, client } = options;
  const shared = createSharedDeps(options);
  const worker = await Worker.create({
    ...getCommonWorkerOptions('agents', options),
    // Cancellations arrive with heartbeats. The default would delay them for most of a minute.
    maxHeartbeatThrottleInterval: '1 second',
    maxConcurrentActivityTaskExecutions: config.maxAgents,
    activities: { ...createAgentActivities(createAgentDeps(options, shared), createDrivers(options, shared)) },
  });
  return createRoleWorker(
    worker,
    () => [
      stopAllOnLedgerLoss(options),
      pruneFiles(options),
      runInBackground(
        (stopping) => failOrphanedActivities(client, stopping),
        createWarningLogger('cannot retry the work of a killed process; waiting for it to time out instead'),
      ),
    ],
    createRestoreCheck(options),
  );
}

export function createAgentDeps(options: RoleOptions, shared: SharedDeps): Omit<WorkflowAgentDeps, 'requests'> {
  const { config, host, handlers } = options;
  return {
    ...shared,
    workspaces: getWorkspacesFolder(config.dataFolder),
    enforcement: { ...config.enforcement, handlers },
    user: config.agentUser,
    holdsServerKeys: !config.mode.hostsAgents,
    ownHosts: [options.address ?? '', ...listDatabaseHosts(config.databaseUrl, host.env)],
    privateFiles: host.privateFiles,
    startFolder: host.startFolder,
    // The agents' user cannot use the home folder of this user.
    hostEnv: config.agentUser === undefined ? host.env : { ...host.env, HOME: undefined },
  };
}

function createDrivers({ config, client, codingKeys }: RoleOptions, shared: SharedDeps): Drivers {
  const coding = createCodingDriver({
    loadRules: (project) => loadHookRules(project, config.dataFolder),
    gate: createTaskGate({ ...shared, calls: createCalls({ ...shared, client }) }),
  });
  return {
    open: async (spec, deps) =>
      spec.stage.agent.adapter === 'command'
        ? { ...deps, driver: COMMAND_DRIVER }
        : { ...(await withShell({ ...deps, hostEnv: { ...deps.hostEnv, ...codingKeys } }, spec)), driver: coding },
    close: forgetShell,
  };
}

export async function testAgentUser(config: Config): Promise<void> {
  if (config.agentUser === undefined) return;
  await mkdir(getWorkspacesFolder(config.dataFolder), { recursive: true, mode: 0o711 });
  const obstacle = await validateAgentUser(config.agentUser, getWorkspacesFolder(config.dataFolder));
  if (obstacle !== undefined) throw new BadConfiguration(`MANDATE_AGENT_USER cannot be used: ${obstacle}.`);
}
