// Decides the state of a run. `display/run/standing.ts` has its words, and the store saves `hasRunFailed` for its lists.

import type { DraftStatus } from '../../contract/dispatch/dispatch.ts';
import type { RunTermination } from '../../contract/run/run-progress.ts';
import type { RunCondition, RunState, RunWait } from '../../contract/run/run.ts';
import { isHeldByStop } from '../stop-holds.ts';
import { findRunEndCause, hasOnlyIdleAgents } from './status-text.ts';

/** What decides the state of a run. */
export type ClassifiedRun = Pick<
  RunState,
  | 'status'
  | 'stages'
  | 'warnings'
  | 'hasFailedAction'
  | 'actionStatuses'
  | 'waits'
  | 'pause'
  | 'standstill'
  | 'termination'
>;

const NOT_EXECUTED: readonly DraftStatus[] = ['rejected', 'verify_failed', 'expired', 'cancelled'];
const MAY_HAVE_EFFECT: readonly DraftStatus[] = ['completed', 'pending', 'approved', 'executing'];

export function classifyRun(run: ClassifiedRun): RunCondition {
  switch (run.status) {
    case 'running':
    case 'paused':
      return classifyOpenRun(run);
    case 'completed':
      return classifyCompletedRun(run);
    case 'failed':
      return findRunEndCause(run) ?? 'failed';
    case 'rejected':
      return hasExpired(run) ? 'expired' : 'rejected';
    case 'revoked':
    case 'cancelled':
      return run.status;
  }
}

/** Returns whether something broke. A run also has the status `failed` if a person said no, or nobody decided in time. */
export function hasRunFailed(run: Pick<ClassifiedRun, 'status' | 'stages' | 'hasFailedAction'>): boolean {
  if (run.status === 'completed') return run.hasFailedAction === true;
  return classifyRun(run) === 'failed';
}

export function awaitsOperator({ cause }: RunWait): boolean {
  return cause === 'unknown_outcome' || cause === 'restored';
}

/** Returns whether the run has a request that an approver can decide right now. */
export function canBeDecided({ waits = [], standstill }: ClassifiedRun): boolean {
  return waits.some(({ cause }) => cause === 'decision') && !isHeldByStop(standstill, 'decisions');
}

export function toTermination({ as, by, reason }: RunTermination): NonNullable<RunState['termination']> {
  return { as, ...(by !== null && { by }), reason };
}

/** What a person can do now comes before a global stop, which comes before the waits that pass by themselves. */
function classifyOpenRun(run: ClassifiedRun): RunCondition {
  const { status, termination, pause, standstill, waits = [] } = run;
  if (pause !== undefined) return 'paused';
  if (waits.some(awaitsOperator)) return 'needs_operator';
  if (termination !== undefined) return 'ending';
  if (standstill !== undefined && !canBeDecided(run)) return 'held';
  // An overdue request or a finding pauses a run until it's decided.
  if (status === 'paused') return 'paused';
  if (canBeDecided(run)) return 'needs_decision';
  return waits.length > 0 ? 'waiting' : 'running';
}

/** A run can complete although its actions were rejected or failed. */
function classifyCompletedRun(run: ClassifiedRun): RunCondition {
  const { stages, warnings = [], actionStatuses = [] } = run;
  const hasAny = (statuses: readonly DraftStatus[]): boolean => actionStatuses.some((each) => statuses.includes(each));
  if (hasAny(['needs_reconciliation'])) return 'unknown_outcome';
  if (hasRunFailed(run)) return 'action_failed';
  if (hasAny(NOT_EXECUTED) && !hasAny(MAY_HAVE_EFFECT)) return 'nothing_executed';
  // A warning says more than that the agents were idle, such as that their only action was refused.
  if (warnings.length > 0) return 'completed_with_warnings';
  return hasOnlyIdleAgents(stages) ? 'nothing_executed' : 'completed';
}

/** A run also has the status `rejected` if its request has expired. */
function hasExpired({ stages, actionStatuses = [] }: ClassifiedRun): boolean {
  if (actionStatuses.includes('rejected')) return false;
  const failed = stages.filter(({ status }) => status === 'failed');
  return failed.some(({ errorCode, agentId }) =>
    agentId === undefined ? errorCode === 'expired' : actionStatuses.includes('expired'),
  );
}
