// The user's worker. It runs until it is killed or the soak has ended.
import { NativeConnection, Worker } from '@temporalio/worker';
import type { ModelRequest } from './model.ts';

const [address = '', taskQueue = '', codePath = '', modelUrl = ''] = process.argv.slice(2);
const soakPid = process.ppid;
setInterval(() => {
  if (process.ppid !== soakPid) process.kill(process.pid, 'SIGKILL');
}, 1_000).unref();

async function askModel(request: ModelRequest): Promise<unknown> {
  const response = await fetch(modelUrl, { method: 'POST', body: JSON.stringify(request) });
  return response.json();
}

const worker = await Worker.create({
  connection: await NativeConnection.connect({ address }),
  taskQueue,
  workflowBundle: { codePath },
  activities: { askModel },
  stickyQueueScheduleToStartTimeout: '1 second',
});
process.stdout.write('Polling\n');
await worker.run();
