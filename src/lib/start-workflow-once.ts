import {
  WorkflowExecutionAlreadyStartedError,
  type Client,
  type WorkflowHandle,
  type WorkflowStartOptions,
} from '@temporalio/client';

/** Starts a workflow, or returns the existing one with this id, even if it has ended. */
export async function startWorkflowOnce(
  client: Client,
  type: string,
  options: WorkflowStartOptions,
): Promise<WorkflowHandle> {
  try {
    return await client.workflow.start(type, {
      ...options,
      workflowIdConflictPolicy: 'USE_EXISTING',
      workflowIdReusePolicy: 'REJECT_DUPLICATE',
    });
  } catch (error) {
    if (!(error instanceof WorkflowExecutionAlreadyStartedError)) throw error;
    return client.workflow.getHandle(options.workflowId);
  }
}
