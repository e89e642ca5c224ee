import type { WorkflowClient } from '@temporalio/client';
import { EVENT_WORKFLOW, parseTurnWorkflowId } from '../../../contract/ids.ts';
import { isWorkflowMissing } from '../../../lib/read-workflows.ts';
import { MAX_LINEAGE, toEventKey, toNumbering } from './sender.ts';

interface Sender {
  readonly workflowId: string;
  /** Default: the latest execution. */
  readonly runId?: string;
  readonly depth: number;
}

/** Returns the keys of the events whose answers a turn has received, in any of its executions or sub-agents. */
export async function listAnsweredEvents(workflows: WorkflowClient, turnId: string): Promise<string[]> {
  const keys: string[] = [];
  const senders: Sender[] = [{ workflowId: turnId, depth: 1 }];
  for (const { workflowId, runId, depth } of senders) {
    const history = await workflows.getHandle(workflowId, runId).fetchHistory().catch(ignoreMissing);
    const events = history?.events ?? [];
    const started = events[0]?.workflowExecutionStartedEventAttributes;
    if (started?.continuedExecutionRunId) senders.push({ workflowId, runId: started.continuedExecutionRunId, depth });

    const numbering = toNumbering(started?.originalExecutionRunId ?? '');
    for (const event of events) {
      const answered = event.childWorkflowExecutionCompletedEventAttributes;
      if (answered?.workflowType?.name === EVENT_WORKFLOW)
        keys.push(
          toEventKey(numbering, Number(answered.initiatedEventId), answered.workflowExecution?.workflowId ?? ''),
        );

      const { workflowType, workflowExecution } = event.childWorkflowExecutionStartedEventAttributes ?? {};
      const childId = workflowType?.name === EVENT_WORKFLOW ? undefined : workflowExecution?.workflowId;
      if (childId && depth < MAX_LINEAGE && isNewSubAgent(childId, senders))
        senders.push({ workflowId: childId, depth: depth + 1 });
    }
  }
  return keys;
}

/** A workflow may start a governed run of its own, whose turns belong to other agents. */
function isNewSubAgent(workflowId: string, known: readonly Sender[]): boolean {
  return parseTurnWorkflowId(workflowId) === undefined && !known.some((each) => each.workflowId === workflowId);
}

function ignoreMissing(error: unknown): undefined {
  if (!isWorkflowMissing(error)) throw error;
  return undefined;
}
