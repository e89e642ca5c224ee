import { Context } from '@temporalio/activity';
import { WorkflowNotFoundError, type WorkflowClient } from '@temporalio/client';

/** Requests the cancellation of a workflow. Has no effect if it has ended. */
export async function cancelWorkflow(
  workflowId: string,
  workflows: WorkflowClient = Context.current().client.workflow,
): Promise<void> {
  try {
    await workflows.getHandle(workflowId).cancel();
  } catch (error) {
    if (!(error instanceof WorkflowNotFoundError)) throw error;
  }
}
