// To start the thread for a worker's workflows takes longer than most tests, and V8 optimises its code anew each time. So
// a process gives the empty thread of a stopped worker to the next worker with the same workflows.
import { Worker } from '@temporalio/worker';

interface Workflow {
  dispose(): Promise<void>;
}

interface Thread {
  createWorkflow(options: unknown): Promise<Workflow>;
  destroy(): Promise<void>;
}

type StartThread = (
  bundle: { readonly code: string },
  options: { readonly activities: ReadonlyMap<string, unknown> },
  logger: unknown,
) => Promise<Thread>;

// The SDK declares this method as protected.
const sdk = Worker as unknown as { createWorkflowCreator: StartThread };
const startThread = sdk.createWorkflowCreator.bind(Worker);

let idle: { readonly key: string; readonly thread: Thread } | undefined;

const borrowThread: StartThread = async (bundle, options, logger) => {
  const key = [...options.activities.keys(), bundle.code].join('\n');
  let thread: Thread;
  if (idle?.key === key) [thread, idle] = [idle.thread, undefined];
  else thread = await startThread(bundle, options, logger);
  let workflows = 0;
  return {
    async createWorkflow(workflowOptions) {
      workflows += 1;
      const workflow = await thread.createWorkflow(workflowOptions);
      const dispose = workflow.dispose.bind(workflow);
      workflow.dispose = async () => {
        await dispose();
        workflows -= 1;
      };
      return workflow;
    },
    async destroy() {
      if (workflows > 0) return thread.destroy();
      const replaced = idle;
      idle = { key, thread };
      await replaced?.thread.destroy();
    },
  };
};

/** Lets the workers of this process reuse threads. An idle thread keeps the process alive, so only vitest may call this. */
export function reuseWorkflowThreads(): void {
  sdk.createWorkflowCreator = borrowThread;
}
