import { omitUndefined } from '../../values/omit-undefined.ts';
import type { AgentOutcome } from '../../contract/agent/agent.ts';
import type { StepEnd } from '../../contract/run/run-progress.ts';
import type { EndCause } from '../../contract/run/run.ts';
import { objectionSuffix } from '../approval/objection.ts';
import { rejectionReasonsText, type ApprovalState } from '../approval/state.ts';
import type { StageEnd } from './record.ts';
import { quoteIdForShell } from '../../values/plain-text.ts';

/** Introduces the command at the end of a stage's error. */
export const RESTART_HINT = 'Start the stage again with:';

export const DECISION_LOST =
  "The approval request has ended, but the database doesn't contain its decision, probably because a backup was restored.";

/** Converts an agent's outcome to the end of its stage. */
export function toAgentStageEnd({ outcome, error }: Omit<StepEnd, 'path'>, runId: string): StageEnd {
  if (outcome === undefined) {
    const terminated = `The agent's Temporal workflow was terminated.${restartStageHint(runId)}`;
    return createFailedEnd('failed', error ?? terminated);
  }
  return { ...classifyAgentOutcome(outcome), ...omitUndefined({ warnings: outcome.warnings }) };
}

function classifyAgentOutcome(outcome: AgentOutcome): StageEnd {
  if (outcome.status === 'COMPLETED') {
    return {
      status: 'completed',
      artifacts: outcome.artifacts,
      ...omitUndefined({ note: outcome.note, noteCode: outcome.noteCode }),
    };
  }
  const why = outcome.error ?? `The agent ended with the status ${outcome.status}.`;
  if (outcome.cancelsRun) return createFailedEnd('cancelled', why);
  if (outcome.status === 'REVOKED') return createFailedEnd('revoked', why);
  // An agent that stopped because people rejected its proposals has not failed itself.
  const wasDenied =
    outcome.wasDenied ?? outcome.effects.some(({ status }) => status === 'rejected' || status === 'expired');
  const endCause = outcome.endCause ?? (wasDenied ? findDenialCause(outcome) : undefined);
  return { ...createFailedEnd(wasDenied ? 'rejected' : 'failed', why), ...omitUndefined({ endCause }) };
}

function findDenialCause({ effects }: AgentOutcome): EndCause {
  const statuses = effects.map(({ status }) => status);
  return statuses.includes('expired') && !statuses.includes('rejected') ? 'expired' : 'rejected';
}

/**
 * Converts the end of a request to the end of its stage. `endedApproval` is undefined if the request was refused as
 * invalid. Errors say how to start the stage again if `runId` is given.
 */
export function toRequestStageEnd(endedApproval: ApprovalState | undefined, error?: string, runId?: string): StageEnd {
  if (endedApproval === undefined) {
    const unknown = "The stage's approval request is not in the database, so its decision is unknown.";
    return createFailedEnd('failed', error ?? `${unknown}${restartStageHint(runId)}`);
  }
  switch (endedApproval.status) {
    case 'approved':
      return { status: 'completed' };
    case 'rejected':
      return { status: 'failed', run: 'rejected', error: rejectionReasonsText(endedApproval), errorCode: 'rejected' };
    case 'expired':
      if (endedApproval.default === 'approve') return { status: 'completed' };
      return {
        status: 'failed',
        run: endedApproval.default === 'cancelRun' ? 'cancelled' : 'rejected',
        error: `No approver decided before the deadline.${objectionSuffix(endedApproval)}${restartStageHint(runId)}`,
        errorCode: 'expired',
      };
    case 'superseded':
      return createFailedEnd(
        'rejected',
        `A newer request replaced the stage's approval request.${restartStageHint(runId)}`,
      );
    case 'cancelled':
      return createFailedEnd('cancelled', `The stage's approval request was cancelled.${restartStageHint(runId)}`);
    case 'pending':
    case 'suspended': {
      // A terminated workflow leaves an error. One that has completed had saved its decision.
      const cause = error === undefined ? DECISION_LOST : "The approval request's Temporal workflow was terminated.";
      return createFailedEnd('cancelled', `${cause}${restartStageHint(runId)}`);
    }
  }
}

/** Returns the command that repeats a run from its first stage that has not completed. */
export function restartStageCommand(runId: string): string {
  return `mandate run --of ${quoteIdForShell(runId)}`;
}

/** Returns a stage's error for people who don't run commands. */
export function removeRestartHint(error: string): string {
  const start = error.lastIndexOf(` ${RESTART_HINT} mandate run `);
  return start === -1 ? error : error.slice(0, start);
}

function restartStageHint(runId: string | undefined): string {
  return runId === undefined ? '' : ` ${RESTART_HINT} ${restartStageCommand(runId)}`;
}

function createFailedEnd(runStatus: Extract<StageEnd, { status: 'failed' }>['run'], error: string): StageEnd {
  return { status: 'failed', run: runStatus, error };
}
