// A user's worker in its own process, for tests that kill it.
import { NativeConnection, Worker } from '@temporalio/worker';
import { createActivities } from '../fixtures/activities.ts';

const [address = '', namespace = '', taskQueue = '', codePath = '', modelUrl = ''] = process.argv.slice(2);
const worker = await Worker.create({
  connection: await NativeConnection.connect({ address }),
  namespace,
  taskQueue,
  workflowBundle: { codePath },
  activities: createActivities(modelUrl),
});
await worker.run();
