// Your own Temporal worker, which runs the agent. Here it shares the demo's process.
import { join } from 'node:path';
import { bundleWorkflowCode, DefaultLogger, NativeConnection, Runtime, Worker } from '@temporalio/worker';

// The local Temporal server dies with Mandate, and the SDK's core would log connection errors until it's back.
const logger = new DefaultLogger('ERROR', ({ message, meta }) => {
  if (meta?.sdkComponent !== 'core') console.error(message);
});
Runtime.install({ logger, telemetryOptions: { logging: { filter: 'ERROR', forward: {} } }, shutdownSignals: [] });

export function bundleAgent() {
  return bundleWorkflowCode({ workflowsPath: join(import.meta.dirname, 'agent.mjs'), logger });
}

/**
 * @param {string} address The Temporal server's host and port.
 * @param {import('@temporalio/worker').WorkflowBundle} workflowBundle
 */
export async function startWorker(address, workflowBundle) {
  const connection = await NativeConnection.connect({ address });
  const worker = await Worker.create({ connection, taskQueue: 'shop', workflowBundle });
  // It runs until the demo exits.
  void worker.run();
}
