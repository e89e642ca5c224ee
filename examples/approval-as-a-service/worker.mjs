import { fileURLToPath } from 'node:url';
import { loadClientConnectConfig } from '@temporalio/envconfig';
import { NativeConnection, Worker } from '@temporalio/worker';
import { createDataConverter } from 'mandate';
import * as activities from './activities.mjs';

const { connectionOptions, namespace } = loadClientConnectConfig();
const connection = await NativeConnection.connect(connectionOptions);
const worker = await Worker.create({
  connection,
  namespace,
  dataConverter: createDataConverter(process.env.MANDATE_PAYLOAD_KEYS),
  taskQueue: 'refunds',
  workflowsPath: fileURLToPath(new URL('./workflows.mjs', import.meta.url)),
  activities,
});
console.log('The worker for refunds is ready.');
await worker.run();
await connection.close();
