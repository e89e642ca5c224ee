import type { WorkflowClient } from '@temporalio/client';
import type { temporal } from '@temporalio/proto';
import { EVENT_WORKFLOW, parseTurnWorkflowId } from '../../../contract/ids.ts';
import type { Execution } from '../../../policy/agent/earlier-actions.ts';
import { describeWorkflow, ignoreMissingWorkflow } from '../../../lib/read-workflows.ts';
import { toEventKey, toNumbering } from './sender.ts';

type HistoryEvent = temporal.api.history.v1.IHistoryEvent;

/**
 * Returns the keys of the events whose answers a turn has received, in any of its executions or sub-agents. It follows
 * run IDs, because another run may have reused a sub-agent's workflow ID.
 */
export async function listAnsweredEvents(workflows: WorkflowClient, turnId: string): Promise<string[]> {
  const turn = await describeWorkflow(workflows, turnId);
  const executions = new Map<string, Execution>(turn && [[turn.runId, turn]]);
  const keys: string[] = [];
  for (const { workflowId, runId } of executions.values()) {
    const history = await workflows.getHandle(workflowId, runId).fetchHistory().catch(ignoreMissingWorkflow);
    const events = history?.events ?? [];
    keys.push(...listAnsweredKeys(events));
    for (const each of events.flatMap((event) => listLinkedExecutions(event, workflowId)))
      if (!executions.has(each.runId)) executions.set(each.runId, each);
  }
  return keys;
}

function listAnsweredKeys(events: readonly HistoryEvent[]): string[] {
  const numbering = toNumbering(events[0]?.workflowExecutionStartedEventAttributes?.originalExecutionRunId ?? '');
  return events.flatMap(({ childWorkflowExecutionCompletedEventAttributes: child }) =>
    child?.workflowType?.name === EVENT_WORKFLOW
      ? toEventKey(numbering, Number(child.initiatedEventId), child.workflowExecution?.workflowId ?? '')
      : [],
  );
}

/** Returns the executions before and after this one, and those of a sub-agent. */
function listLinkedExecutions(event: HistoryEvent, workflowId: string): Execution[] {
  const end =
    event.workflowExecutionContinuedAsNewEventAttributes ??
    event.workflowExecutionFailedEventAttributes ??
    event.workflowExecutionTimedOutEventAttributes;
  const ownRunId = end?.newExecutionRunId || event.workflowExecutionStartedEventAttributes?.continuedExecutionRunId;
  if (ownRunId) return [{ workflowId, runId: ownRunId }];

  // After a reset, only its completion names a sub-agent's last execution.
  const child =
    event.childWorkflowExecutionStartedEventAttributes ?? event.childWorkflowExecutionCompletedEventAttributes;
  const { workflowId: childId, runId } = child?.workflowExecution ?? {};
  if (!childId || !runId || child?.workflowType?.name === EVENT_WORKFLOW) return [];
  // A workflow may start a governed run of its own, whose turns belong to other agents.
  return parseTurnWorkflowId(childId) === undefined ? [{ workflowId: childId, runId }] : [];
}
