import { fileURLToPath } from 'node:url';
import { DefaultLogger, NativeConnection, Runtime, Worker } from '@temporalio/worker';
import * as activities from './activities.ts';

Runtime.install({ logger: new DefaultLogger('ERROR') });
console.log(process.env.MODEL_URL ? 'Using the model at MODEL_URL.' : 'Using the scripted model.');

const connection = await NativeConnection.connect({ address: process.env.TEMPORAL_ADDRESS });
const workflowsPath = fileURLToPath(new URL('workflows.ts', import.meta.url));
const worker = await Worker.create({ connection, taskQueue: 'oncall', workflowsPath, activities });
await worker.run();
