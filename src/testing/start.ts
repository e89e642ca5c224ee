import { AsyncLocalStorage } from 'node:async_hooks';
import { mkdir } from 'node:fs/promises';
import path from 'node:path';
import { defaultGrpcRetryOptions, makeGrpcRetryInterceptor } from '@temporalio/client';
import { z } from 'zod';
import { createMandate } from '../client.ts';
import { parseInput } from '../client/error.ts';
import { registerDirectReads } from '../client/read-from-worker.ts';
import { setKindScopeFinder, type KindScope } from '../contract/dispatch/kinds.ts';
import { SEARCH_ATTRIBUTES } from '../contract/ids.ts';
import { connectToTemporal } from '../dev/connect.ts';
import { startLocalWorkers } from '../dev/embedded-workers.ts';
import { ensureTemporal } from '../dev/temporal-binary.ts';
import { spawnTemporalServer } from '../dev/temporal-server.ts';
import { loadExtensions } from '../temporal/extensions.ts';
import { describeHost } from '../worker/host.ts';
import type { WorkflowBundle } from '../worker/workflow-bundle.ts';
import { isPathOrUrl } from './paths.ts';
import { TestPeople } from './people.ts';
import { createTestRun } from './run.ts';
import { installQuietRuntime } from './runtime.ts';
import type { TestSession } from './session.ts';
import { createPrivateEnv, createTestConfig } from './settings.ts';
import { startTestRun } from './start-run.ts';
import { createTemporaryFolder } from './temporary-folder.ts';
import type { TestMandate, TestMandateOptions, TestNotification } from './types.ts';

// Tests in JavaScript have no compiler that would notice a misspelled option.
const Options = z.strictObject({
  kinds: z
    .record(
      z.string(),
      z.custom<object>((kind) => typeof kind === 'object' && kind !== null, 'a kind must be the result of defineKind'),
    )
    .optional(),
  config: z.unknown().optional(),
  rules: z
    .strictObject({
      kinds: z.union([z.array(z.string()), z.literal('all')], 'must be a list of kinds, or all').optional(),
      file: z.custom(isPathOrUrl, 'the file must be a path or a file URL').optional(),
      text: z.string().optional(),
    })
    .optional(),
  people: z.array(z.string()).optional(),
  groups: z.record(z.string(), z.array(z.string())).optional(),
  env: z.record(z.string(), z.string().optional()).optional(),
  channels: z.array(z.string()).optional(),
  requireProofs: z.boolean().optional(),
  ui: z.boolean().optional(),
  timeoutSeconds: z.number().positive().optional(),
} satisfies Record<keyof TestMandateOptions, z.ZodType>);

// The database is new, so only the first partition of each queue ever has tasks. Workers would otherwise poll four.
const SERVER_SETTINGS = ['matching.numTaskqueueReadPartitions=1'];

// Everything that a Mandate's workers start inherits its kinds.
const kindScopes = new AsyncLocalStorage<KindScope>();

/**
 * Starts a private Mandate for a test: a local Temporal server, and the workers of all roles in this process. Close it
 * with `close` or `await using`. Its server and agents also end if this process is killed.
 */
export function startTestMandate(options: TestMandateOptions = {}): Promise<TestMandate> {
  return startWithWorkflows(options);
}

/** Does the same with other workflows than those of the build. */
export async function startWithWorkflows(options: TestMandateOptions, bundle?: WorkflowBundle): Promise<TestMandate> {
  const {
    timeoutSeconds = 30,
    requireProofs = false,
    ui = false,
  } = parseInput(Options, { ...options, ...(options.env && { env: { ...options.env } }) });
  const closing = new AbortController();
  const cleanups: (() => Promise<void>)[] = [];
  let closed: Promise<void> | undefined;
  const close = (): Promise<void> => {
    closing.abort(new Error('The test has closed its Mandate.'));
    return (closed ??= runInReverse(cleanups));
  };
  try {
    const folder = await createTemporaryFolder(process.env['PATH']);
    cleanups.push(() => folder.remove());
    const dataFolder = path.join(folder.path, 'data');
    const home = path.join(folder.path, 'home');
    await Promise.all([mkdir(dataFolder), mkdir(home)]);
    const notifications: TestNotification[] = [];
    const workingFolder = process.cwd();
    setKindScopeFinder(() => kindScopes.getStore());
    const kindScope: KindScope = { configured: new Map() };
    const config = await kindScopes.run(kindScope, createTestConfig, options, {
      userEnv: process.env,
      workingFolder,
      dataFolder,
      closing: closing.signal,
      onNotification: (notification) => notifications.push(notification),
    });

    const privateEnv = createPrivateEnv(process.env, home);
    const onProgress = (line: string): void => void process.stderr.write(`${line}\n`);
    const binary = await ensureTemporal({ env: process.env, cacheFolder: config.cacheFolder, onProgress });
    const server = await spawnTemporalServer({
      binary: binary.path,
      dataFile: path.join(dataFolder, 'temporal.db'),
      logFile: path.join(folder.path, 'temporal.log'),
      searchAttributes: SEARCH_ATTRIBUTES,
      settings: SERVER_SETTINGS,
      env: folder.markPrograms(privateEnv),
      ...(!ui && { uiPort: null }),
    });
    cleanups.push(() => server.stop());

    installQuietRuntime();
    const host = describeHost(folder.markPrograms({ ...privateEnv, ...options.env }), workingFolder);
    const workers = await kindScopes.run(kindScope, startLocalWorkers, server, config, { host, bundle });
    cleanups.push(() => workers.close());
    const { address, uiAddress } = server;
    const temporal = await connectToTemporal(
      { address, interceptors: [retryUntil(closing.signal)] },
      workers.namespace,
      await loadExtensions(config),
    );
    cleanups.push(() => temporal.close());

    const { client } = temporal;
    registerDirectReads(client, bindToScope(workers.reads, kindScope));
    const people = new TestPeople(workers.store, options.groups);
    await people.addAll(options.people);
    const library = createMandate(client);
    const { store } = workers;
    const session: TestSession = {
      client,
      library,
      store,
      people,
      approvalRules: config.approvalRules,
      requireProofs,
      timeoutSeconds,
      closing: closing.signal,
    };
    return {
      client,
      library,
      address,
      uiAddress,
      dataFolder,
      notifications,
      start: (run) => kindScopes.run(kindScope, startTestRun, session, run, workingFolder),
      getRun: (workflowId) => createTestRun(session, workflowId),
      getToken: (person) => people.getToken(person),
      close,
      [Symbol.asyncDispose]: close,
    };
  } catch (error) {
    // The reason why the start failed matters more than a failed cleanup.
    await close().catch(() => undefined);
    throw error;
  }
}

/** Retries calls as Temporal's client does. A retry on a closed connection would throw outside of any promise. */
function retryUntil(closing: AbortSignal): ReturnType<typeof makeGrpcRetryInterceptor> {
  const retry = defaultGrpcRetryOptions();
  return makeGrpcRetryInterceptor({
    ...retry,
    retryableDecider: (attempt, status) => !closing.aborted && retry.retryableDecider(attempt, status),
  });
}

/** Runs all cleanups, the latest first. Throws the first error afterwards. */
async function runInReverse(cleanups: readonly (() => Promise<void>)[]): Promise<void> {
  const errors: unknown[] = [];
  for (const cleanup of cleanups.toReversed()) await cleanup().catch((error: unknown) => errors.push(error));
  if (errors.length > 0) throw errors[0];
}

function bindToScope<Methods extends object>(methods: Methods, scope: KindScope): Methods {
  const bound = Object.entries(methods).map(([name, method]: [string, (...args: unknown[]) => unknown]) => [
    name,
    (...args: unknown[]) => kindScopes.run(scope, method, ...args),
  ]);
  return Object.fromEntries(bound) as Methods;
}
