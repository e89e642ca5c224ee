import { existsSync } from 'node:fs';
import { access, constants } from 'node:fs/promises';
import path from 'node:path';
import { getDraftKeyPath, readKeyFile } from '../../activities/dispatch/draft-key-file.ts';
import { parseDraftKeys } from '../../activities/dispatch/draft-keys.ts';
import { listChannelNames, createChannels } from '../../notifications/channels.ts';
import { isTemporalConfigured, readConfig, type Config } from '../../config/config.ts';
import { findImplicitLimits } from '../../config/implicit-limits.ts';
import { checkDataFolderIsPrivate } from '../../config/data-folder.ts';
import { loadConfiguredKinds } from '../../config/kinds.ts';
import { isSecureUrl } from '../../config/page.ts';
import {
  findEnvironment,
  hasTemporalDatabase,
  isServiceStopped,
  type TemporalEnvironment,
} from '../../dev/environment.ts';
import { requireTemporalBinary } from '../../dev/temporal-binary.ts';
import { requireNamespace } from '../../temporal/namespace.ts';
import { areAttributesUsable, findMissingSearchAttributes } from '../../temporal/registration.ts';
import { supportsStandaloneActivities, STANDALONE_ACTIVITIES_SETTING } from '../../temporal/standalone-activities.ts';
import { countPollers } from '../../temporal/pollers.ts';
import { findTraceProblem } from '../../temporal/trace-support.ts';
import { REQUIRED_SEARCH_ATTRIBUTES, STATUS_SEARCH_ATTRIBUTE } from '../../contract/ids.ts';
import { errorMessage } from '../../contract/text.ts';
import { requireDirectDatabaseAccess } from '../access/api.ts';
import { withOptionalStore, findMissingStorePath } from '../access/store.ts';
import { checkProject } from '../agent/check-hooks.ts';
import { UPGRADE_BACKUP } from '../operations/manifest.ts';
import { listOutages } from '../operations/outages.ts';
import { checkRules } from '../rules/doctor-rules.ts';
import { findRunningPageServer } from './running-server.ts';
import { checkPendingRetries, listLinkedPhones, checkSlack } from './doctor-channels.ts';
import { checkGithubEvents, usesGithubEvents } from './doctor-github.ts';
import { checkImapLogin, checkSmtpLogin } from './doctor-mail.ts';
import { checkRequiredApprovers, checkSignIn, checkToken, checkTokens } from './doctor-people.ts';
import {
  failureWithFix,
  passedCheck,
  unusedFeature,
  warningWithFix,
  type Diagnosis,
  type CheckOutcome,
} from './diagnosis.ts';
import { describeEarlierData } from '../operations/earlier-data.ts';

const WORKING_ROLES = ['worker', 'executor', 'agents'] as const;
const WAITING = {
  worker: 'runs and requests are stalled',
  executor: "approved actions won't run",
  agents: "agents won't start",
} as const;

/** Checks everything that a run needs, without changing or starting anything. */
export async function checkSetUp(env: NodeJS.ProcessEnv): Promise<Diagnosis[]> {
  let config: Config;
  try {
    config = readConfig(env);
  } catch (error) {
    return [{ check: 'settings', status: 'fail', detail: errorMessage(error) }];
  }
  requireDirectDatabaseAccess(config);
  // The outages report a stopped server.
  const server = (await isServiceStopped(config)) ? [] : await checkTemporalServer(config, env);
  const isReached = !server.some(({ check, status }) => ['server', 'namespace'].includes(check) && status === 'fail');
  return [
    { check: 'settings', ...passedCheck(`data folder ${config.dataFolder}`) },
    await runCheck('data folder', () => checkExistingFolder(config)),
    ...(await checkOutages(config)),
    ...server,
    await runCheck('temporal program', () => checkTemporalCliPath(env)),
    await runCheck('database', () => checkDatabase(config)),
    ...(config.isTraced ? [await runCheck('traces', () => checkTraces(config))] : []),
    await runCheck('retention', () => checkRetention(config)),
    await runCheck('executor', () => checkExecutorAvailability(config, env)),
    await runCheck('draft key', () => checkDraftSigningKey(config, env, isReached)),
    await runCheck('kinds', () => checkConfiguredActionKinds(config)),
    await runCheck('web hooks', () => checkWebhooks(config)),
    await runCheck('channels', () => listNotificationChannels(config)),
    await runCheck('phones', () => listLinkedPhones(config)),
    await runCheck('slack', () => checkSlack(config)),
    ...(usesGithubEvents(config) ? [await runCheck('github', () => checkGithubEvents(config))] : []),
    await runCheck('deliveries', () => checkPendingRetries(config)),
    await runCheck('mail out', () => checkSmtpLogin(config.mail)),
    await runCheck('mail in', () => checkImapLogin(config.mail)),
    await runCheck('sign-in', () => checkSignIn(config)),
    await runCheck('trust', () => checkTokens(config, env)),
    ...(config.token === undefined ? [] : [await runCheck('token', () => checkToken(config))]),
    ...(await checkRequiredApprovers(config)),
    ...(await checkRules(config)),
    ...(await checkProject(config.dataFolder)),
  ];
}

async function checkExistingFolder({ dataFolder, agentUser }: Config): Promise<CheckOutcome> {
  if (!existsSync(dataFolder)) return passedCheck(`${dataFolder} will be created when Mandate first starts`);
  const { todo } = await checkDataFolderIsPrivate(dataFolder, agentUser !== undefined);
  if (todo !== undefined) return warningWithFix(dataFolder, todo);
  await access(dataFolder, constants.R_OK | constants.W_OK | constants.X_OK);
  return passedCheck(dataFolder);
}

async function checkTemporalCliPath(env: NodeJS.ProcessEnv): Promise<CheckOutcome> {
  const { TEMPORAL_CLI_PATH: given } = env;
  if (!given)
    return passedCheck(
      'found or installed automatically; to use your own, set TEMPORAL_CLI_PATH',
    );
  const { path: file, server } = await requireTemporalBinary(given);
  return passedCheck(`${file}, server ${server}`);
}

async function checkTemporalServer(config: Config, env: NodeJS.ProcessEnv): Promise<Diagnosis[]> {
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
    return [
      await runCheck('server', async () => {
        const { serverVersion } = await connection.workflowService.getSystemInfo({});
        return passedCheck(
          `Temporal ${serverVersion} at ${address} (${source === 'given' || config.isLocal ? source : 'embedded'})`,
        );
      }),
      await runCheck('namespace', async () => {
        await requireNamespace(namespace, connection.workflowService.describeNamespace({ namespace }));
        return passedCheck(namespace);
      }),
      await runCheck('standalone activities', async () => {
        if (await supportsStandaloneActivities(connection, namespace)) return passedCheck('on');
        return failureWithFix(
          'standalone activities are disabled, but lists and notifications need them',
          `set ${STANDALONE_ACTIVITIES_SETTING} in the Temporal server's dynamic configuration`,
        );
      }),
      await runCheck('search attributes', async () => {
        const missing = await findMissingSearchAttributes(connection, namespace, REQUIRED_SEARCH_ATTRIBUTES);
        if (missing.length > 0)
          return failureWithFix(`missing: ${missing.map(([name]) => name).join(', ')}`, 'run: mandate migrate');
        return (await areAttributesUsable(connection, namespace, STATUS_SEARCH_ATTRIBUTE).catch(() => false))
          ? passedCheck('all registered')
          : warningWithFix('without MandateStatus, Temporal cannot filter runs by outcome', 'run: mandate migrate');
      }),
      ...(await Promise.all(
        WORKING_ROLES.map((role) => runCheck(`role ${role}`, () => checkRoleIsRunning(environment, role, config))),
      )),
    ];
  } finally {
    await environment.close();
  }
}

async function checkOutages(config: Config): Promise<Diagnosis[]> {
  const running = await findRunningPageServer(config.dataFolder, { wakes: false });
  // The check of the database reports why it cannot be read.
  const view = await withOptionalStore(config, (store) => store.globalStops.readGlobalStopView()).catch(
    () => undefined,
  );
  const outages = await listOutages(config, { page: running?.page, globalStop: view?.standstill, gap: view?.gap });
  return outages.map(({ check, detail, todo }) => ({ check, ...failureWithFix(detail, todo) }));
}

function checkTraces(config: Config): CheckOutcome {
  const problem = findTraceProblem(config);
  if (problem === undefined) return passedCheck('sent to the configured OpenTelemetry collector');
  return warningWithFix(`tracing is off: ${problem.detail}`, problem.todo);
}

/** Checks that a process with this role is running. */
async function checkRoleIsRunning(
  { connection, namespace, source }: TemporalEnvironment,
  role: (typeof WORKING_ROLES)[number],
  { mode }: Config,
): Promise<CheckOutcome> {
  const count = await countPollers(connection, namespace, role);
  if (count > 0) return passedCheck(`${count} running`);
  if (role === 'agents' && !mode.hostsAgents)
    return unusedFeature("this server doesn't start agents' programs or checks");
  const todo =
    source === 'given' ? `run: mandate worker --roles ${role}` : `restart Mandate with: ${mode.startCommand}`;
  return warningWithFix(`no process is running the ${role} role, so ${WAITING[role]}`, todo);
}

async function checkDatabase(config: Config): Promise<CheckOutcome> {
  const kind = await withOptionalStore(config, (store) => Promise.resolve(store.kind));
  if (kind !== undefined) return passedCheck(`${kind}; the schema is up to date`);
  if (!hasTemporalDatabase(config)) return passedCheck('will be created when Mandate first starts');
  // The first start creates the draft key and the artifacts after the database, so they show that a database existed.
  const hasWorked = [getDraftKeyPath(config.dataFolder), path.join(config.dataFolder, 'artifacts')].some(existsSync);
  return hasWorked
    ? failureWithFix(
        `the database ${findMissingStorePath(config)} is missing, although Temporal's data is still there`,
        'restore the database from a backup',
      )
    : warningWithFix(
        'no database, because the first start was interrupted',
        `restart Mandate with: ${config.mode.startCommand}`,
      );
}

async function checkRetention(config: Config): Promise<CheckOutcome> {
  // The check of the database reports why it cannot be read.
  const earlier = await withOptionalStore(config, (store) => describeEarlierData(store, config)).catch(() => undefined);
  if (earlier !== undefined) return warningWithFix(earlier.detail, earlier.todo);
  const backup = path.join(config.dataFolder, UPGRADE_BACKUP);
  if (existsSync(backup))
    return warningWithFix(
      `retention doesn't apply to the backup in ${backup}`,
      "delete it once you're sure that the upgrade works",
    );
  return passedCheck('workers prune old data every hour; preview it with: mandate prune --dry-run');
}

async function checkExecutorAvailability(config: Config, env: NodeJS.ProcessEnv): Promise<CheckOutcome> {
  const status = await withOptionalStore(config, ({ executors }) => executors.readStatus(new Date().toISOString()));
  if (status === undefined) return passedCheck('not running; it starts with Mandate');
  const { alive, pause } = status;
  if (pause !== null) return warningWithFix(`paused by ${pause.by}: ${pause.reason}`, `resume with: ${pause.resume}`);
  if (alive.length > 0) return passedCheck(`${alive.length} running`);
  if (!config.mode.startsOnDemand) return unusedFeature('not running; it starts with the server');
  if (!isTemporalConfigured(env))
    return passedCheck('not running; "mandate dev" and "mandate run" start one for you');
  return warningWithFix("no executor is running, so approved actions won't run", 'run: mandate worker --roles executor');
}

async function checkDraftSigningKey(
  config: Config,
  env: NodeJS.ProcessEnv,
  isTemporalReached: boolean,
): Promise<CheckOutcome> {
  if (config.draftKeys !== undefined) {
    const { current, byId } = parseDraftKeys(config.draftKeys);
    return passedCheck(`MANDATE_DRAFT_KEYS: signing with key "${current}" (${Object.keys(byId).length} in total)`);
  }
  // Unlike `mandate worker`, `mandate start` uses the key in its folder.
  if (isTemporalConfigured(env) && config.mode.startsOnDemand) {
    const status = await withOptionalStore(config, ({ executors }) => executors.readStatus(new Date().toISOString()));
    // Only the executor has the keys, and it may be another process.
    if (status !== undefined && status.alive.length > 0)
      return passedCheck('the running executors have their signing keys');
    // No executor can start without Temporal, whatever keys it has.
    if (!isTemporalReached) return unusedFeature('not checked, because executors cannot start without Temporal');
    const todo = 'on each executor, set: MANDATE_DRAFT_KEYS=first:$(openssl rand -hex 32)';
    return failureWithFix('MANDATE_DRAFT_KEYS is not set, but executors need these keys to sign actions', todo);
  }
  const file = getDraftKeyPath(config.dataFolder);
  if (!existsSync(file)) return passedCheck('will be created when Mandate first starts');
  const { current, byId } = await readKeyFile(file);
  return passedCheck(`${file}: signing with key "${current}" (${Object.keys(byId).length} in total)`);
}

function listNotificationChannels(config: Config): CheckOutcome {
  const { notifications } = config;
  const { defaults } = createChannels(notifications);
  for (const { name, url, format } of notifications.webhooks) {
    const todo = format?.explainRetired?.(new URL(url));
    if (todo !== undefined)
      return warningWithFix(`channel ${name} uses a type of URL that its provider has retired`, todo);
  }
  const limits = findImplicitLimits(config);
  if (limits !== undefined) return warningWithFix(limits.detail, limits.todo);
  return passedCheck(`${listChannelNames(notifications).join(', ')}; default for operators: ${defaults.join(', ')}`);
}

/** Does not read the credentials, because this process executes no actions. */
async function checkConfiguredActionKinds(config: Config): Promise<CheckOutcome> {
  if (config.kinds.length === 0)
    return unusedFeature('built-in action kinds only; add your own in the configuration file');
  const credentials = await loadConfiguredKinds(config);
  const needed = credentials.length === 0 ? '' : `; the executor needs ${credentials.join(', ')}`;
  return passedCheck(`${config.kinds.map(({ name, module }) => `${name} from ${module}`).join(', ')}${needed}`);
}

function checkWebhooks({ webhookUrls, webhookSecret }: Config): CheckOutcome {
  if (webhookUrls.length === 0) return unusedFeature('none allowed (MANDATE_WEBHOOK_URLS)');
  if (webhookSecret === undefined) {
    return failureWithFix(
      'MANDATE_WEBHOOK_URLS is set without MANDATE_WEBHOOK_SECRET, which is needed to sign webhooks',
      'set MANDATE_WEBHOOK_SECRET to the output of: echo whsec_$(openssl rand -base64 32)',
    );
  }
  const bare = webhookUrls.filter((url) => !isSecureUrl(url));
  if (bare.length > 0) return warningWithFix(`unencrypted URLs: ${bare.join(', ')}`, 'use https://');
  return passedCheck(webhookUrls.join(', '));
}

async function runCheck(
  checkName: string,
  performCheck: () => CheckOutcome | Promise<CheckOutcome>,
): Promise<Diagnosis> {
  try {
    return { check: checkName, ...(await performCheck()) };
  } catch (error) {
    return { check: checkName, status: 'fail', detail: errorMessage(error) };
  }
}
