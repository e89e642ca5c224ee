import type { Config } from '../../config/config.ts';
import { findEnvironment, type TemporalEnvironment } from '../../dev/environment.ts';
import { requireTemporalBinary } from '../../dev/temporal-binary.ts';
import { describeMissingRole } from '../../display/operations/health.ts';
import { countQueuePollers } from '../../lib/pollers.ts';
import { requireNamespace } from '../../temporal/namespace.ts';
import { areAttributesUsable, findMissingSearchAttributes } from '../../temporal/registration.ts';
import { supportsStandaloneActivities, STANDALONE_ACTIVITIES_SETTING } from '../../temporal/standalone-activities.ts';
import { countPollers } from '../../temporal/pollers.ts';
import { REQUIRED_SEARCH_ATTRIBUTES, STATUS_SEARCH_ATTRIBUTE } from '../../contract/ids.ts';
import { errorMessage } from '../../contract/text.ts';
import { hasModels } from '../../worker/required-settings.ts';
import {
  failureWithFix,
  passedCheck,
  runDiagnostic,
  skippedCheck,
  unusedFeature,
  warningWithFix,
  type CheckOutcome,
  type Diagnosis,
} from './diagnosis.ts';

const WORKING_ROLES = ['worker', 'executor', 'agents', 'models'] as const;

export async function checkTemporalCliPath(env: NodeJS.ProcessEnv): Promise<CheckOutcome> {
  const { TEMPORAL_CLI_PATH: given } = env;
  if (!given) return passedCheck('found or installed automatically; to use your own, set TEMPORAL_CLI_PATH');
  const { path: file, server } = await requireTemporalBinary(given);
  return passedCheck(`${file}, server ${server}`);
}

export async function checkTemporalServer(config: Config, env: NodeJS.ProcessEnv): Promise<Diagnosis[]> {
  let environment: TemporalEnvironment | undefined;
  try {
    environment = await findEnvironment(config, env);
  } catch (error) {
    return [{ check: 'server', status: 'fail', detail: errorMessage(error) }];
  }
  if (environment === undefined) {
    const detail = 'not running; "mandate dev" and "mandate run" start Temporal for you';
    return [{ check: 'server', ...passedCheck(detail) }];
  }
  const { connection, namespace, address, source } = environment;
  try {
    const namespaceCheck = await runDiagnostic('namespace', async () => {
      await requireNamespace(namespace, connection.workflowService.describeNamespace({ namespace }));
      return passedCheck(namespace);
    });
    const runInNamespace: typeof runDiagnostic = (name, check) =>
      runDiagnostic(name, namespaceCheck.status === 'ok' ? check : () => skippedCheck('the namespace is unavailable'));
    return [
      await runDiagnostic('server', async () => {
        const { serverVersion } = await connection.workflowService.getSystemInfo({});
        return passedCheck(
          `Temporal ${serverVersion} at ${address} (${source === 'given' || config.isLocal ? source : 'embedded'})`,
        );
      }),
      namespaceCheck,
      await runInNamespace('standalone activities', async () => {
        if (await supportsStandaloneActivities(connection, namespace)) return passedCheck('on');
        return failureWithFix(
          'standalone activities are disabled, but lists and notifications need them',
          `set ${STANDALONE_ACTIVITIES_SETTING} in the Temporal server's dynamic configuration`,
        );
      }),
      await runInNamespace('search attributes', async () => {
        const missing = await findMissingSearchAttributes(connection, namespace, REQUIRED_SEARCH_ATTRIBUTES);
        if (missing.length > 0)
          return failureWithFix(`missing: ${missing.map(([name]) => name).join(', ')}`, 'run: mandate migrate');
        return (await areAttributesUsable(connection, namespace, STATUS_SEARCH_ATTRIBUTE).catch(() => false))
          ? passedCheck('all registered')
          : warningWithFix('without MandateStatus, Temporal cannot filter runs by outcome', 'run: mandate migrate');
      }),
      ...(await Promise.all(
        WORKING_ROLES.filter((role) => role !== 'models' || hasModels(config)).map((role) =>
          runInNamespace(`role ${role}`, () => checkRoleIsRunning(environment, role, config)),
        ),
      )),
      ...(await Promise.all(
        config.agentWorkflows.map(({ name, taskQueue }) =>
          runInNamespace(`workflow ${name}`, () => checkUserWorker(environment, taskQueue, 'workflow')),
        ),
      )),
      ...(await Promise.all(
        config.kinds.flatMap((kind) =>
          'activity' in kind
            ? runInNamespace(`kind ${kind.name}`, () => checkUserWorker(environment, kind.taskQueue, 'activity'))
            : [],
        ),
      )),
    ];
  } finally {
    await environment.close();
  }
}

/** Checks that a process with this role is running. */
async function checkRoleIsRunning(
  { connection, namespace, source }: TemporalEnvironment,
  role: (typeof WORKING_ROLES)[number],
  { mode }: Config,
): Promise<CheckOutcome> {
  const count = await countPollers(connection, namespace, role);
  if (count > 0) return passedCheck(`${count} running`);
  if (role === 'agents' && !mode.hostsAgents) {
    const outcome = mode.supportsAgentsRole ? 'wait for a separate agents worker' : 'are refused';
    return unusedFeature(`stages with an agent's program, checks or a task lock ${outcome}`);
  }
  const { detail, todo } = describeMissingRole(role);
  return warningWithFix(detail, source === 'given' ? todo : `restart Mandate with: ${mode.startCommand}`);
}

async function checkUserWorker(
  { connection, namespace, address }: TemporalEnvironment,
  taskQueue: string,
  type: 'workflow' | 'activity',
): Promise<CheckOutcome> {
  const count = await countQueuePollers(connection, namespace, taskQueue, type);
  if (count > 0) return passedCheck(`a worker has recently polled the task queue ${taskQueue}`);
  return warningWithFix(
    `no worker is polling the task queue ${taskQueue}, so this ${type} can't run`,
    `start your worker with: TEMPORAL_ADDRESS=${address} TEMPORAL_NAMESPACE=${namespace}`,
  );
}
