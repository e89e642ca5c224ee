import { Runtime } from '@temporalio/worker';
import type { Config } from '../../config/config.ts';
import type { TemporalEnvironment } from '../../dev/environment.ts';
import type { ServedRequest } from '../../server/routes.ts';
import type { Store } from '../../store/open.ts';
import { createHttpMetrics } from '../../worker/metrics.ts';
import { getMetricsOptions, startMonitoring } from '../../worker/monitoring.ts';

interface PageMetrics {
  readonly onServed: (request: ServedRequest) => void;
  stop(): Promise<void>;
}

/** Publishes the metrics of the page. Shares the exporter of the workers in this process. */
export async function startPageMetrics(
  config: Config,
  temporal: TemporalEnvironment,
  store: Store,
): Promise<PageMetrics> {
  const isShared = temporal.hasWorkers === true;
  const runtime = isShared
    ? Runtime.instance()
    : Runtime.install({ telemetryOptions: await getMetricsOptions(config), shutdownSignals: [] });
  const monitoring = await startMonitoring({ ...config, health: undefined }, { roles: ['page'], store, temporal });
  return {
    onServed: createHttpMetrics(runtime.metricMeter),
    async stop() {
      await monitoring.stop();
      // Without a connection of its own, the runtime would keep the process alive.
      if (!isShared) await runtime.shutdown();
    },
  };
}
