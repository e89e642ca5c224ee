import { Runtime, type TelemetryOptions } from '@temporalio/worker';
import type { Config } from '../config/config.ts';
import type { Dependencies } from '../server/health.ts';
import type { Store } from '../store/open.ts';
import type { BackgroundTask } from './role-worker.ts';

export interface Monitored extends Dependencies {
  readonly roles: readonly string[];
  readonly store: Store | undefined;
}

/** Returns the options that turn on the exporter of Temporal's runtime, if metrics are configured. */
export async function getMetricsOptions({ metrics }: Config): Promise<Pick<TelemetryOptions, 'metrics'>> {
  return metrics === undefined ? {} : (await import('./metrics.ts')).prepareExporter(metrics);
}

/** Serves the health and refreshes the metrics of this process. Loads only what is configured. */
export async function startMonitoring(
  { health, metrics }: Pick<Config, 'health' | 'metrics'>,
  monitored: Monitored,
): Promise<BackgroundTask> {
  const tasks: BackgroundTask[] = [];
  if (health !== undefined || metrics !== undefined) {
    const readReadiness = (await import('../server/health.ts')).createReadiness(monitored);
    if (health !== undefined) tasks.push(await (await import('./health-server.ts')).serveHealth(health, readReadiness));
    if (metrics !== undefined) {
      const { startMetrics } = await import('./metrics.ts');
      tasks.push(startMetrics(Runtime.instance().metricMeter, { ...monitored, readReadiness }));
    }
  }
  return { stop: async () => void (await Promise.all(tasks.map((task) => task.stop()))) };
}
