import {
  WorkflowExecutionAlreadyStartedError,
  type Client,
  type WorkflowHandle,
  type WorkflowStartOptions,
} from '@temporalio/client';
import { getGrpcCode, GRPC } from './grpc-status.ts';
import { readPayload } from './read-payload.ts';

/**
 * Starts a workflow, or returns the existing one with this id, even if it has ended. `requireSame` gets the input of
 * the existing one, and throws if that was another job.
 */
export async function startWorkflowOnce(
  client: Client,
  type: string,
  options: WorkflowStartOptions,
  requireSame?: (firstInput: unknown) => void,
): Promise<WorkflowHandle> {
  try {
    return await client.workflow.start(type, {
      workflowIdReusePolicy: 'REJECT_DUPLICATE',
      ...options,
      workflowIdConflictPolicy: requireSame === undefined ? 'USE_EXISTING' : 'FAIL',
    });
  } catch (error) {
    if (!(error instanceof WorkflowExecutionAlreadyStartedError)) throw error;
  }
  const firstInput = requireSame && (await readFirstInput(client, options.workflowId));
  if (firstInput !== undefined) requireSame?.(firstInput);
  return client.workflow.getHandle(options.workflowId);
}

/** Returns undefined if the workflow has continued as new, and Temporal has deleted its first execution since. */
async function readFirstInput(client: Client, workflowId: string, runId = ''): Promise<unknown> {
  const { namespace } = client.options;
  try {
    const query = { namespace, execution: { workflowId, runId }, maximumPageSize: 1 };
    const { history } = await client.workflowService.getWorkflowExecutionHistory(query);
    const started = history?.events?.[0]?.workflowExecutionStartedEventAttributes;
    if (runId === '' && started?.continuedExecutionRunId && started.firstExecutionRunId)
      return await readFirstInput(client, workflowId, started.firstExecutionRunId);
    return await readPayload(client, started?.input?.payloads?.[0]);
  } catch (error) {
    if (getGrpcCode(error) === GRPC.NOT_FOUND) return undefined;
    throw error;
  }
}
