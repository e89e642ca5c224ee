import { ChildWorkflowFailure, WorkflowExecutionAlreadyStartedError } from '@temporalio/common';
import {
  CancellationScope,
  executeChild,
  isCancellation,
  patched,
  setCurrentDetails,
  sleep,
} from '@temporalio/workflow';
import type { AgentOutcome } from '../../contract/agent/agent.ts';
import type { NextAgentStep, Turn } from '../../contract/agent/next.ts';
import { approvalWorkflowId } from '../../contract/ids.ts';
import {
  bootstrapAndPreflight,
  failOrRevokeAgent,
  isWorkerStoppedOrLost,
  runAgentTurn,
  pollChildResult,
  recoverTurn,
  verifyAndReportAgentWork,
  toAgentEndReason,
} from '../activities.ts';
import type { WhyEnded } from '../activities.ts';
import type { approval } from '../approval/approval.ts';
import { truncateSummary } from '../search-attributes.ts';

/**
 * Runs one agent through its phases:
 *
 *     BOOTSTRAP, PREFLIGHT, PLAN, EXECUTE, VERIFY, PACKAGE, REPORT, EXIT
 *                                    ^       |
 *                                    +-------+  a failed check or requested changes, up to maxRounds
 *
 * PLAN is skipped for stages without a plan. People may have to approve the plan, clarify it after repeated errors, or
 * decide about a finding; the agent's program then runs again. In any phase, an error can end the agent as FAILED, and
 * an operator or a broken rule as REVOKED.
 *
 * A stage of a governed run starts this workflow. It takes no messages: to end the agent, its run cancels it.
 */
export async function agentRun(): Promise<AgentOutcome> {
  let why: WhyEnded = { error: '' };
  try {
    const outcome = await runUntilExitOrFailure();
    if (outcome !== undefined) return outcome;
  } catch (failed) {
    why = isCancellation(failed) ? { error: 'The run of this agent was cancelled.' } : toAgentEndReason(failed);
  }
  return CancellationScope.nonCancellable(() => failOrRevokeAgent(why));
}

/** Returns the outcome of an agent that reached EXIT, and undefined for one that failed or was revoked. */
async function runUntilExitOrFailure(): Promise<AgentOutcome | undefined> {
  const { secret, ...first } = await bootstrapAndPreflight();
  for (let next: NextAgentStep = first; ;) {
    setCurrentDetails(describeStep(next));
    switch (next.do) {
      case 'take a turn':
        next = await runAgentTurnWithRecovery(next.turn, secret);
        break;
      case 'ask':
        next = await runAgentTurnWithRecovery(next.turn, secret, await askPeopleAndReturnError(next));
        break;
      case 'wait':
        await sleep(Math.max(next.untilMs - Date.now(), 1), { summary: 'usage limit of the model' });
        next = await runAgentTurnWithRecovery(next.turn, secret);
        break;
      case 'finish':
        next = await verifyAndReportAgentWork(secret);
        break;
      case 'give up':
        return undefined;
      case 'end':
        return next.outcome;
    }
  }
}

/** Returns what Temporal's web interface shows. */
function describeStep(next: NextAgentStep): string {
  switch (next.do) {
    case 'take a turn':
      return next.turn.phase;
    case 'ask':
      return `${next.turn.phase}, waiting for a decision`;
    case 'wait':
      return `${next.turn.phase}, waiting for the end of a usage limit`;
    case 'finish':
      return 'VERIFY';
    case 'give up':
      return 'FAILED or REVOKED';
    case 'end':
      return 'EXIT';
  }
}

/** If the machine is lost while others decide about the agent's proposals, these decisions are kept. */
async function runAgentTurnWithRecovery(
  turn: Turn,
  secret: string | undefined,
  requestError?: string,
): Promise<NextAgentStep> {
  for (;;) {
    try {
      return await runAgentTurn(turn, secret, requestError);
    } catch (error) {
      if (!isWorkerStoppedOrLost(error) || !patched('recover-turn')) throw error;
      const recovery = await recoverTurn(toAgentEndReason(error));
      if (recovery.do === 'fail') throw error;
      if (recovery.do !== 'take it again') return recovery;
    }
  }
}

/** Asks people how the agent should continue. Returns why that failed; otherwise the next turn loads their answer. */
async function askPeopleAndReturnError({
  requestId,
  request,
}: Extract<NextAgentStep, { do: 'ask' }>): Promise<string | undefined> {
  const workflowId = approvalWorkflowId(requestId);
  try {
    await executeChild<typeof approval>('approval', {
      workflowId,
      args: [request],
      workflowIdReusePolicy: 'REJECT_DUPLICATE',
      parentClosePolicy: 'REQUEST_CANCEL',
      staticSummary: truncateSummary(request.title),
    });
    return undefined;
  } catch (error) {
    // The request was started before a reset of this workflow.
    if (error instanceof WorkflowExecutionAlreadyStartedError) return (await pollChildResult(workflowId)).error;
    if (isCancellation(error) || !(error instanceof ChildWorkflowFailure)) throw error;
    return error.cause?.message;
  }
}
