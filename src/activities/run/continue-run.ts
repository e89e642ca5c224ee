import { Context } from '@temporalio/activity';
import { WorkflowNotFoundError, type WorkflowClient } from '@temporalio/client';
import type { Store } from '../../store/open.ts';

/** Lets a run start stages that had to wait. Safe to repeat, and without effect if the run has ended. */
export async function signalRunToContinue(runId: string, { runs }: Pick<Store, 'runs'>): Promise<void> {
  const run = await runs.get(runId);
  if (run !== undefined) await signalToContinue(run.workflowId);
}

/** Has a run, an agent or a request read its state again. Returns false if its workflow has ended. */
export async function signalToContinue(
  workflowId: string,
  workflows: WorkflowClient = Context.current().client.workflow,
): Promise<boolean> {
  try {
    await workflows.getHandle(workflowId).signal('goOn');
    return true;
  } catch (error) {
    if (error instanceof WorkflowNotFoundError) return false;
    throw error;
  }
}
