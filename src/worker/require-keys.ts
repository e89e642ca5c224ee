import type { WorkflowClient } from '@temporalio/client';
import { readWorkflowStart } from '../activities/recovery/workflow-history.ts';
import { BadConfiguration } from '../config/configuration-errors.ts';
import { MissingKey } from '../contract/encrypted.ts';
import { TASK_QUEUES } from '../contract/ids.ts';

const query = `TaskQueue = "${TASK_QUEUES.worker}" AND ExecutionStatus = "Running"`;

/**
 * Throws if this process cannot decrypt the newest or the oldest open workflow. Its work would wait, and other processes
 * could not read what it writes. Looks at no more than 1,000 workflows.
 */
export async function requirePayloadKeys(workflows: WorkflowClient): Promise<void> {
  let workflow = '';
  try {
    const { namespace } = workflows.options;
    const { executions } = await workflows.workflowService.listWorkflowExecutions({ namespace, query });
    for (const each of new Set([executions[0], executions.at(-1)])) {
      const { workflowId, runId } = each?.execution ?? {};
      workflow = workflowId ?? '';
      if (runId) await readWorkflowStart(workflows, workflow, runId);
    }
  } catch (error) {
    // Other errors are those of the server, which workers outlast.
    if (error instanceof MissingKey)
      throw new BadConfiguration(`The workflow ${workflow} cannot be read. ${error.message}`, { cause: error });
  }
}
