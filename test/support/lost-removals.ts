import { WorkflowClient, type WorkflowHandle } from '@temporalio/client';
import type { WaitingMessage } from '../../src/contract/run/run-progress.ts';

/** While `work` runs, the activities in this process fail to tell a run that a request has closed. */
export async function withLostRemovals<T>(work: () => Promise<T>): Promise<T> {
  const { prototype } = WorkflowClient;
  const original = Reflect.get(prototype, 'getHandle');
  prototype.getHandle = function (this: WorkflowClient, ...args: Parameters<typeof original>): WorkflowHandle {
    const handle = original.apply(this, args);
    const signal = async (name: string, payload: WaitingMessage): Promise<void> => {
      if (name === 'waiting' && payload.text === undefined) throw new Error('Deadline exceeded');
      await handle.signal(name, payload);
    };
    return { ...handle, signal } as WorkflowHandle;
  } as typeof original;
  try {
    return await work();
  } finally {
    prototype.getHandle = original;
  }
}
