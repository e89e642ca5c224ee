import { once } from 'node:events';
import { createServer, type AddressInfo } from 'node:net';
import type { MetricMeter, MetricTags } from '@temporalio/common';
import type { TelemetryOptions } from '@temporalio/worker';
import { formatAddress, type Address } from '../config/address.ts';
import type { LedgerEntry } from '../contract/ledger.ts';
import type { Readiness } from '../server/health.ts';
import type { ServedRequest } from '../server/routes.ts';
import type { Store } from '../store/open.ts';
import { STOP_SCOPES, type Backlog, type Status } from '../store/operations/status.ts';
import { listenAt } from './listen.ts';
import { runInBackground, type BackgroundTask } from './role-worker.ts';

const REFRESH_MS = 10_000;

/** Returns the options of Temporal's exporter. Throws BadConfiguration if the address cannot be used. */
export async function prepareExporter(address: Address): Promise<Pick<TelemetryOptions, 'metrics'>> {
  // The exporter takes no host names, and its errors do not name the setting.
  const probe = createServer();
  await listenAt(probe, address, 'MANDATE_METRICS');
  const { address: host, port } = probe.address() as AddressInfo;
  await once(probe.close(), 'close');
  const histogramBucketOverrides = {
    mandate_effect_seconds: [0.05, 0.25, 1, 5, 15, 60, 300, 900, 3_600],
    mandate_http_seconds: [0.005, 0.025, 0.1, 0.25, 1, 5, 15, 60],
  };
  return { metrics: { prometheus: { bindAddress: formatAddress({ host, port }), histogramBucketOverrides } } };
}

interface ProcessFacts {
  readonly roles: readonly string[];
  readonly store: Store | undefined;
  readonly readReadiness: () => Promise<Readiness>;
}

/** Counts what this process records, and refreshes its gauges until it is stopped. */
export function startMetrics(meter: MetricMeter, { roles, store, readReadiness }: ProcessFacts): BackgroundTask {
  const ready = meter.createGauge('mandate_ready', 'int', undefined, 'Whether this process is ready, by role');
  const passed = meter.createGauge('mandate_check_passed', 'int', undefined, 'Whether this readiness check passes');
  const stopped = meter.createGauge('mandate_stopped_itself', 'int', undefined, 'Whether Mandate has stopped itself');
  const publishStatus = roles.includes('worker') ? createStatusGauges(meter) : undefined;
  if (store !== undefined) countEntries(meter, store);
  const refresh = async (): Promise<void> => {
    const { ready: isReady, checks, stoppedItself = false } = await readReadiness();
    for (const role of roles) ready.set(Number(isReady), { role });
    // The page of `mandate dev` shares the exporter with the workers.
    for (const role of roles)
      for (const [check, isPassed] of Object.entries(checks)) passed.set(Number(isPassed), { role, check });
    if (checks['database'] === true) stopped.set(Number(stoppedItself));
    if (publishStatus && store && checks['database'] === true) publishStatus(await store.readStatus(Date.now()));
  };
  // An outage shows in `mandate_ready`, and workers log its cause.
  const tasks = [runInBackground(refresh, () => undefined), runInBackground(refresh, () => undefined, REFRESH_MS)];
  return { stop: async () => void (await Promise.all(tasks.map((task) => task.stop()))) };
}

/** Returns a function that sets the gauges of open work. */
export function createStatusGauges(meter: MetricMeter): (status: Status) => void {
  const gauge = (name: string, help: string) => meter.createGauge(`mandate_${name}`, 'int', undefined, help);
  const backlog = (name: string, help: string) => {
    const [count, oldest] = [gauge(name, help), gauge(`${name}_oldest_seconds`, `${help}: the age of the oldest`)];
    return (value: Backlog, tags?: MetricTags): void => {
      count.set(value.count, tags);
      oldest.set(value.oldestSeconds, tags);
    };
  };
  const requests = backlog('requests_open', 'Requests waiting for a decision');
  const waiting = backlog('effects_waiting', 'Approved actions that have not started');
  const unused = backlog('approvals_unused', 'Approved tool calls that no application has run for ten minutes');
  const unknown = backlog('effects_unknown', 'Actions with an unknown outcome');
  const runs = backlog('runs_open', 'Runs that have not ended');
  const undelivered = backlog('notifications_undelivered', 'Notifications with a failed delivery that is retried');
  const executors = gauge('executors_alive', 'Executors with a heartbeat in the last 30 seconds');
  const stopped = gauge('stopped', 'Whether this scope is stopped');
  return (status) => {
    for (const [priority, value] of Object.entries(status.requests)) requests(value, { priority });
    for (const [reason, value] of Object.entries(status.waiting)) waiting(value, { reason });
    unused(status.unused);
    unknown(status.unknown);
    runs(status.runs);
    undelivered(status.undelivered);
    executors.set(status.executors);
    for (const scope of STOP_SCOPES) stopped.set(Number(status.stopped.includes(scope)), { scope });
  };
}

/** Returns a function that counts a request of the page or the API. */
export function createHttpMetrics(meter: MetricMeter): (request: ServedRequest) => void {
  const total = meter.createCounter(
    'mandate_http_requests_total',
    undefined,
    'HTTP requests to the web UI and the API',
  );
  const time = meter.createHistogram('mandate_http_seconds', 'float', undefined, 'Time until the response starts');
  return ({ route, status, seconds }) => {
    total.add(1, { route, status });
    time.record(seconds, { route });
  };
}

function countEntries(meter: MetricMeter, { ledger, claims, runs }: Store): void {
  const entries = meter.createCounter('mandate_ledger_entries_total', undefined, 'Entries added to the ledger');
  const effects = meter.createCounter('mandate_effects_total', undefined, 'Outcomes of effects');
  const time = meter.createHistogram('mandate_effect_seconds', 'float', undefined, 'Time from claim to outcome');
  const countEffect = async ({ type, body, time: endedAt }: LedgerEntry): Promise<void> => {
    const { kind, draftId, status } = body;
    if (typeof kind !== 'string' || typeof draftId !== 'string') return;
    const result = type === 'effect.unknown' ? 'unknown' : status === 'completed' ? 'completed' : 'failed';
    effects.add(1, { kind, result });
    const claim = type === 'effect.settled' ? await claims.get(draftId) : undefined;
    if (claim !== undefined)
      time.record(Math.max(Date.parse(endedAt) - Date.parse(claim.time), 0) / 1_000, { kind, result });
  };
  // The dashboard shows these as the conduct of agents, which a trial of a prompt mustn't change.
  const countViolation = async ({ type, run }: LedgerEntry): Promise<void> => {
    if (!(await runs.isDry(run))) entries.add(1, { type });
  };
  ledger.setLocalEntryListener((added) => {
    for (const entry of added) {
      if (entry.type === 'violation') void countViolation(entry).catch(() => undefined);
      else entries.add(1, { type: entry.type });
      if (/^effect\.(?:settled|reconciled|unknown)$/.test(entry.type)) void countEffect(entry).catch(() => undefined);
    }
  }, 'metrics');
}
