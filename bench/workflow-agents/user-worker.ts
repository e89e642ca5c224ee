import { activityInfo } from '@temporalio/activity';
import { DefaultLogger, NativeConnection, Runtime, Worker } from '@temporalio/worker';
import type { ModelActivities, ModelReply } from './services.ts';

// The user's worker, with the SDK's default settings.
const [address = '', taskQueue = '', codePath = '', modelUrl = ''] = process.argv.slice(2);

const activities: ModelActivities = {
  async askModel(request) {
    const headers = { attempt: String(activityInfo().attempt) };
    const response = await fetch(modelUrl, { method: 'POST', headers, body: JSON.stringify(request) });
    return (await response.json()) as ModelReply;
  },
};

Runtime.install({ logger: new DefaultLogger('WARN') });
const connection = await NativeConnection.connect({ address });
const worker = await Worker.create({ connection, taskQueue, workflowBundle: { codePath }, activities });
console.error(`Worker ready: running the user's worker on ${taskQueue}.`);
await worker.run();
