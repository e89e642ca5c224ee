import { once } from 'node:events';
import { Session } from 'node:inspector';

interface Reply {
  readonly result: { readonly usedSize: number };
}

/** Collects the garbage of the thread in which Temporal runs workflows, and returns the bytes that its heap still uses. */
export async function measureWorkflowHeap(): Promise<number> {
  const session = new Session();
  session.connect();
  try {
    const threads: { sessionId: string; url: string }[] = [];
    session.on('NodeWorker.attachedToWorker', ({ params }) => threads.push({ ...params, url: params.workerInfo.url }));
    session.post('NodeWorker.enable', { waitForDebuggerOnStart: false });
    const thread = threads.find(({ url }) => url.includes('workflow-worker-thread'));
    if (thread === undefined) throw new Error(`No thread runs workflows; found: ${JSON.stringify(threads)}`);
    const ask = async (method: string): Promise<Reply> => {
      const replied = once(session, 'NodeWorker.receivedMessageFromWorker');
      const message = JSON.stringify({ id: 1, method });
      session.post('NodeWorker.sendMessageToWorker', { sessionId: thread.sessionId, message });
      const [{ params }] = (await replied) as [{ params: { message: string } }];
      return JSON.parse(params.message) as Reply;
    };
    await ask('HeapProfiler.collectGarbage');
    return (await ask('Runtime.getHeapUsage')).result.usedSize;
  } finally {
    session.disconnect();
  }
}
