import { IllegalStateError } from '@temporalio/common';
import { DefaultLogger, Runtime } from '@temporalio/worker';

/** Makes Temporal's workers log only errors, unless the process already has a runtime. */
export function installQuietRuntime(): void {
  try {
    Runtime.install({
      logger: new DefaultLogger('ERROR'),
      telemetryOptions: { logging: { filter: 'ERROR', forward: {} } },
      // With Temporal's handlers, Ctrl-C would stop the workers and leave the tests running.
      shutdownSignals: [],
    });
  } catch (error) {
    // The runtime exists until its last connection is closed.
    if (!(error instanceof IllegalStateError)) throw error;
  }
}
