import { Context } from '@temporalio/activity';
import { QueryNotRegisteredError, WorkflowNotFoundError } from '@temporalio/client';
import { ApplicationFailure } from '@temporalio/common';
import type { RequestMessage } from '../../contract/approval/request-progress.ts';
import { describeWorkflow } from '../../lib/read-workflows.ts';
import { isWorkflowOpen } from '../../lib/workflow-status.ts';
import { advanceRequest } from '../../policy/approval/deadline.ts';
import type { RequestState } from '../../policy/approval/request-state.ts';
import { isEnded } from '../../policy/approval/state.ts';
import type { Store } from '../../store/open.ts';

// A run passes a decision through the row of its request. A signal could not carry the time of its arrival at the run,
// because any client could forge that.

// Half of the activity's timeout.
const ANSWER_WITHIN_MS = 5_000;

/**
 * Throws a failure that is retried while the request's run holds decisions that it has not passed on. After an outage,
 * the deadline or a later approval would otherwise overtake a rejection that was sent to the run in time.
 */
export async function requireRunCaughtUp(
  { requestId, question }: RequestState,
  messages: readonly RequestMessage[],
  nowMs: number,
  { requests }: Pick<Store, 'requests'>,
): Promise<void> {
  if (question?.subject.run === undefined || isEnded(question.approval)) return;
  const mayApprove = messages.some(({ kind }) => kind === 'approve' || kind === 'decide');
  if (!mayApprove && !isEnded(advanceRequest(question.approval, nowMs))) return;
  const workflowId = await requests.findRunWorkflowId(requestId);
  if (workflowId === undefined) return;
  const { client } = Context.current();
  if (!(await client.withDeadline(Date.now() + ANSWER_WITHIN_MS, () => holdsDecisions(workflowId)))) return;
  const message = `Request ${requestId} waits until its run ${workflowId} has passed on the decisions that it has received.`;
  // Benign failures are not logged as errors.
  throw ApplicationFailure.create({ message, category: 'BENIGN' });
}

async function holdsDecisions(workflowId: string): Promise<boolean> {
  const workflows = Context.current().client.workflow;
  try {
    const run = await describeWorkflow(workflows, workflowId);
    // An idle run has handled all its signals. The query would make a worker replay its history.
    if (run === undefined || !isWorkflowOpen(run.status.name) || run.isIdle) return false;
    return await workflows.getHandle(workflowId).query<boolean>('holdsDecisions');
  } catch (error) {
    // A worker of an earlier version lacks the query, and takes no decisions either.
    if (error instanceof WorkflowNotFoundError || error instanceof QueryNotRegisteredError) return false;
    throw error;
  }
}

/** Inserts the decisions that the run has passed among the request's own messages, by their times of arrival. */
export function mergePassed(own: readonly RequestMessage[], passed: readonly RequestMessage[]): RequestMessage[] {
  const merged = [...own];
  for (const decision of passed) {
    const index = merged.findLastIndex(({ atMs }) => atMs <= decision.atMs);
    merged.splice(index + 1, 0, decision);
  }
  return merged;
}
