import { omitUndefined } from '../../values/omit-undefined.ts';
import type { AgentOutcome } from '../../contract/agent/agent.ts';
import type { StepEnd } from '../../contract/run/run-progress.ts';
import type { EndCause } from '../../contract/run/run.ts';
import { objectionSuffix } from '../approval/objection.ts';
import { rejectionReasonsText, type ApprovalState } from '../approval/state.ts';
import type { StageEnd } from './record.ts';

export const DECISION_LOST =
  "The approval request has ended, but the database doesn't contain its decision, probably because a backup was restored.";

/** Converts an agent's outcome to the end of its stage. */
export function toAgentStageEnd({ outcome, error }: Omit<StepEnd, 'path'>): StageEnd {
  if (outcome === undefined) {
    return createFailedEnd('failed', error ?? "The agent's Temporal workflow was terminated.");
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
 * invalid.
 */
export function toRequestStageEnd(endedApproval: ApprovalState | undefined, error?: string): StageEnd {
  if (endedApproval === undefined) {
    const unknown = 'The approval request is not in the database, so its decision is unknown.';
    return createFailedEnd('failed', error ?? unknown);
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
        error: `No approver decided before the deadline.${objectionSuffix(endedApproval)}`,
        errorCode: 'expired',
      };
    case 'superseded':
      return createFailedEnd('rejected', 'A newer request replaced this approval request.');
    case 'cancelled':
      return createFailedEnd('cancelled', 'The approval request was cancelled.');
    case 'pending':
    case 'suspended': {
      // A terminated workflow leaves an error. One that has completed had saved its decision.
      const cause = error === undefined ? DECISION_LOST : "The approval request's Temporal workflow was terminated.";
      return createFailedEnd('cancelled', cause);
    }
  }
}

function createFailedEnd(runStatus: Extract<StageEnd, { status: 'failed' }>['run'], error: string): StageEnd {
  return { status: 'failed', run: runStatus, error };
}
