// A user's worker in its own process, which runs until it's killed or its parent has ended.
import { DefaultLogger, NativeConnection, Runtime, Worker } from '@temporalio/worker';
import { createActivities } from '../fixtures/activities.ts';

const [address = '', namespace = '', taskQueue = '', codePath = '', modelUrl = '', stickyMs] = process.argv.slice(2);
const parentPid = process.ppid;
setInterval(() => {
  if (process.ppid !== parentPid) process.kill(process.pid, 'SIGKILL');
}, 1_000).unref();

Runtime.install({ logger: new DefaultLogger('WARN') });
const worker = await Worker.create({
  connection: await NativeConnection.connect({ address }),
  namespace,
  taskQueue,
  workflowBundle: { codePath },
  activities: createActivities(modelUrl),
  ...(stickyMs !== undefined && { stickyQueueScheduleToStartTimeout: Number(stickyMs) }),
});
process.stdout.write(`Worker ready: running the user's workflows on ${taskQueue}.\n`);
await worker.run();
