import { fileURLToPath } from 'node:url';
import { NativeConnection, Worker } from '@temporalio/worker';
import { MandatePlugin } from 'mandate-tools/temporal';

/** A real one would call the bank. */
async function refund({ order, amount }) {
  return `Refunded ${amount} for ${order}`;
}

const connection = await NativeConnection.connect({ address: process.env.TEMPORAL_ADDRESS });
const worker = await Worker.create({
  connection,
  taskQueue: 'returns',
  workflowsPath: fileURLToPath(new URL('workflows.mjs', import.meta.url)),
  activities: { refund },
  plugins: [new MandatePlugin({ activities: ['refund'] })],
});
await worker.run();
await connection.close();
