import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { dirname, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { ActivityInterceptorsFactory, BundleOptions, Worker, WorkerOptions } from '@temporalio/worker';
import { readAccess } from '../access.ts';
import { post } from '../connection.ts';
import { AccessError, SettingError } from '../errors.ts';
import { explain, OutageError } from '../outage.ts';
import { flushReports } from '../reports.ts';
import { field, isObject, tryTo } from '../values.ts';
import { warn } from '../warnings.ts';
import { governActivity } from './activities.ts';
import { rememberHeaders } from './activity-call.ts';
import { OpenRequests } from './open-requests.ts';
import { DEFAULT_POLL_SECONDS, requirePluginOptions, type PluginOptions } from './options.ts';
import { CALL_HEADER, WAIT_SUFFIX } from './protocol.ts';

const OLDEST_MINOR = 14;

const keepHeaders: ActivityInterceptorsFactory = (context) => ({
  inbound: {
    execute(input, next) {
      rememberHeaders(context, input.headers);
      return next(input);
    },
  },
});

/** Puts activities under Mandate's rules. Pass it to `Worker.create`, and to `bundleWorkflowCode` if you call that. */
export class MandatePlugin<Input = Record<string, unknown>> {
  readonly name = 'mandate';
  private readonly options: PluginOptions<never>;
  private readonly isEnforcing: boolean;
  private readonly requests: OpenRequests;

  constructor(options: PluginOptions<Input>) {
    const { activities, maxPollSeconds = DEFAULT_POLL_SECONDS } = { ...options };
    const type = Array.isArray(activities) ? 'string' : 'function';
    if (!isObject(activities) || Object.values(activities).some((each) => typeof each !== type))
      throw new TypeError("MandatePlugin needs the names of activities, as in ['refund'], or functions: { refund }.");
    if (!Number.isFinite(maxPollSeconds) || maxPollSeconds < 1)
      throw new RangeError(`MandatePlugin: maxPollSeconds is ${maxPollSeconds}, and must be at least 1.`);
    if (field(options, 'later'))
      throw new TypeError('MandatePlugin: remove the option later. The workflow itself waits, and then runs the call.');
    requirePluginOptions(options);
    requirePluginSupport();
    this.options = options;
    this.requests = new OpenRequests(maxPollSeconds);
    this.isEnforcing = options.watch !== true && Object.keys(activities).length > 0;
  }

  configureWorker(worker: WorkerOptions): WorkerOptions {
    const { options } = this;
    const functions = Array.isArray(options.activities) ? undefined : options.activities;
    const names = functions === undefined ? (options.activities as readonly string[]) : Object.keys(functions);
    if (this.isEnforcing) requireAccess(options);
    requireInterceptor(worker);
    const activities: Record<string, unknown> = { ...worker.activities, ...(functions as object) };
    for (const name of names) {
      // The SDK runs `default` for every name that has no activity of its own.
      const activity = activities[name] ?? activities['default'];
      if (typeof activity !== 'function') {
        const known = Object.keys(activities).join(', ') || 'none';
        throw new TypeError(`MandatePlugin: this worker has no activity ${name}. It has: ${known}.`);
      }
      if (name + WAIT_SUFFIX in activities) throw new TypeError(`MandatePlugin: the activity ${name} is named twice.`);
      Object.assign(activities, governActivity(name, activity as () => Promise<unknown>, options, this.requests));
    }
    const activity = [...new Set([...(worker.interceptors?.activity ?? []), keepHeaders])];
    return { ...worker, activities, interceptors: { ...worker.interceptors, activity } };
  }

  configureBundler(bundle: BundleOptions): BundleOptions {
    const own = fileURLToPath(new URL('temporal-workflow.js', import.meta.url));
    // If this package is a link, its own folder may have another copy of the SDK.
    const sdk = tryTo(() => createRequire(resolve(bundle.workflowsPath)).resolve('@temporalio/workflow'));
    const { webpackConfigHook: hook = (config) => config, workflowInterceptorModules = [] } = bundle;
    return {
      ...bundle,
      workflowInterceptorModules: [...new Set([...workflowInterceptorModules, own])],
      webpackConfigHook(config) {
        if (sdk !== undefined)
          config.module?.rules?.push({ include: dirname(own), resolve: { alias: { '@temporalio/workflow$': sdk } } });
        return hook(config);
      },
    };
  }

  async runWorker(worker: Worker, next: (worker: Worker) => Promise<void>): Promise<void> {
    const running = new AbortController();
    if (this.isEnforcing) void tryAccess(this.options, running.signal);
    try {
      await next(worker);
    } finally {
      running.abort();
      await Promise.all([flushReports(), this.requests.flush()]);
    }
  }
}

/** An older SDK would ignore the plugin, and run the activities ungoverned. */
function requirePluginSupport(): void {
  const { version } = createRequire(import.meta.url)('@temporalio/worker/package.json') as { version: string };
  const [major, minor = 0] = version.split('.').map(Number);
  if (major !== 1 || minor < OLDEST_MINOR)
    throw new Error(`MandatePlugin needs @temporalio/worker 1.${OLDEST_MINOR} or a later 1.x, and found ${version}.`);
}

function requireAccess({ url, agentKey }: PluginOptions<never>): void {
  try {
    readAccess({ url, agentKey });
  } catch (cause) {
    const reason = cause instanceof SettingError ? cause.advice : explain(cause);
    throw new TypeError(`MandatePlugin: ${reason}`, { cause });
  }
}

/** Only warns, because the worker's other activities must go on. Mandate checks the key before the body. */
async function tryAccess({ url, agentKey }: PluginOptions<never>, signal: AbortSignal): Promise<void> {
  await post({ url, agentKey }, '', {}, { signal }).catch((error: unknown) => {
    if (error instanceof AccessError) warn(`governed activities will fail: ${explain(error)}`);
    if (error instanceof OutageError) warn(`governed activities will wait: ${explain(error)}`);
  });
}

/** A worker cannot add an interceptor to a finished bundle. */
function requireInterceptor({ workflowBundle: bundle }: WorkerOptions): void {
  if (bundle === undefined) return;
  const code = 'code' in bundle ? bundle.code : readFileSync(bundle.codePath, 'utf8');
  if (!code.includes(CALL_HEADER))
    throw new TypeError('MandatePlugin: the workflow bundle lacks the plugin. Pass plugins to bundleWorkflowCode too.');
}
