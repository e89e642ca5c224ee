import { fileURLToPath } from 'node:url';
import { loadClientConnectConfig } from '@temporalio/envconfig';
import { NativeConnection, Worker } from '@temporalio/worker';
import { MandatePlugin } from 'mandate-tools/temporal';

/** A real one would call the bank. */
async function refund({ order, amount }) {
  return `Refunded ${amount} for ${order}`;
}

const { connectionOptions, namespace } = loadClientConnectConfig();
const connection = await NativeConnection.connect(connectionOptions);
const worker = await Worker.create({
  connection,
  namespace,
  taskQueue: 'returns',
  workflowsPath: fileURLToPath(new URL('workflows.mjs', import.meta.url)),
  activities: { refund },
  plugins: [new MandatePlugin({ activities: ['refund'] })],
});
await worker.run();
await connection.close();
