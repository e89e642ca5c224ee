import { fileURLToPath } from 'node:url';
import { DefaultLogger, NativeConnection, Runtime, Worker } from '@temporalio/worker';
import * as activities from './model.ts';
import { exitWithError, loadSettings } from './setup.ts';

async function main(): Promise<void> {
  Runtime.install({ logger: new DefaultLogger('ERROR') });
  const { MODEL, MODEL_URL } = process.env;
  console.log(MODEL_URL ? 'Using the model at MODEL_URL.' : `Using ${MODEL || 'the scripted model'}.`);

  const { connectionOptions, ...options } = loadSettings();
  const connection = await NativeConnection.connect(connectionOptions);
  const workflowsPath = fileURLToPath(new URL('workflows.ts', import.meta.url));
  const worker = await Worker.create({ ...options, connection, taskQueue: 'agent', workflowsPath, activities });
  await worker.run();
}

await main().catch(exitWithError);
