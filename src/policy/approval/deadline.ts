import type { OnTimeout } from '../../contract/approval/terms.ts';
import type { ApprovalSettings } from '../../contract/run/pipeline.ts';
import { eligibleApprovers } from './quorum.ts';
import { currentApprovers, isEnded, mergeApprovers, listValidVotes, type ApprovalState } from './state.ts';

/** What determines when the events of a request happen. */
export type Timing = Pick<ApprovalSettings, 'timeoutSeconds' | 'onTimeout' | 'escalation' | 'reminders'>;

/** Returns a request that opens at time 0, to simulate its deadlines. They depend on no other terms. */
export function openUndecidedRequest({ timeoutSeconds, onTimeout, escalation }: Timing): ApprovalState {
  const terms = { timeoutSeconds, onTimeout, escalation: escalation.map((level) => ({ ...level, to: [] })) };
  const opened = { terms, status: 'pending', approvers: [], level: 0, levelReachedAtMs: 0, clockMs: 0 };
  return { ...opened, deadlineMs: timeoutSeconds * 1_000 } as unknown as ApprovalState;
}

/** Advances a request to `nowMs` and applies all escalations and deadlines up to then in order. */
export function advanceRequest(state: ApprovalState, nowMs: number): ApprovalState {
  let next = state;
  for (let wakeMs = nextDueMs(next); wakeMs !== undefined && wakeMs <= nowMs; wakeMs = nextDueMs(next)) {
    next = wakeMs < next.deadlineMs ? escalateToNextLevel(next, wakeMs) : applyDeadline(next);
  }
  return isEnded(next) ? next : { ...next, clockMs: Math.max(next.clockMs, nowMs) };
}

/** Returns the time of the next escalation or deadline. Returns undefined for ended and suspended requests. */
export function nextDueMs(state: ApprovalState): number | undefined {
  if (state.status !== 'pending') return undefined;
  const level = state.terms.escalation[state.level];
  if (level === undefined) return state.deadlineMs;
  return Math.min(state.deadlineMs, state.levelReachedAtMs + level.afterSeconds * 1000);
}

/**
 * Rejects a request on timeout if its deadline would approve it by `nowMs`, for times when people cannot object. Other
 * requests stay unchanged.
 */
export function preventDueAutoApproval(state: ApprovalState, nowMs: number): ApprovalState {
  const isSilent = !isEnded(state) && advanceRequest(state, nowMs).default === 'approve';
  return isSilent ? { ...state, terms: { ...state.terms, onTimeout: 'reject' } } : state;
}

/** Returns what happens at the current deadline. After the last escalation level, `escalate` rejects the request. */
export function timeoutOutcome({ terms, level }: Pick<ApprovalState, 'terms' | 'level'>): OnTimeout {
  const { onTimeout, escalation } = terms;
  return onTimeout === 'escalate' && level === escalation.length ? 'reject' : onTimeout;
}

/**
 * Returns the time of the next reminder: the first configured fraction of the time to the deadline that is later than
 * `remindedAtMs`. An escalation that restarts the clock also restarts the reminders. Returns undefined for ended and
 * suspended requests.
 */
export function nextReminderMs(
  state: ApprovalState,
  reminderFractions: readonly number[],
  remindedAtMs: number,
): number | undefined {
  if (state.status !== 'pending') return undefined;
  const lengthMs = state.terms.timeoutSeconds * 1_000;
  const startMs = state.deadlineMs - lengthMs;
  const moments = reminderFractions.map((fraction) => startMs + Math.floor(fraction * lengthMs));
  const open = moments.filter((moment) => moment > remindedAtMs && moment < state.deadlineMs);
  return open.length === 0 ? undefined : Math.min(...open);
}

/** Returns the approvers who have not decided. */
export function eligibleApproversWithoutVote(state: ApprovalState): string[] {
  const voted = new Set(listValidVotes(state).map(({ by }) => by));
  return eligibleApprovers({ ...state, approvers: currentApprovers(state) })
    .map(({ id }) => id)
    .filter((id) => !voted.has(id));
}

function escalateToNextLevel(state: ApprovalState, atMs: number): ApprovalState {
  const level = state.terms.escalation[state.level];
  return {
    ...state,
    level: state.level + 1,
    levelReachedAtMs: atMs,
    approvers: mergeApprovers(state.approvers, level?.to ?? []),
    ...(level?.restartsClock === true && { deadlineMs: atMs + state.terms.timeoutSeconds * 1000 }),
  };
}

function applyDeadline(state: ApprovalState): ApprovalState {
  const { deadlineMs } = state;
  const due = timeoutOutcome(state);
  if (due === 'suspend') return { ...state, status: 'suspended' };
  if (due !== 'escalate') return expireRequest(state, due);
  return { ...escalateToNextLevel(state, deadlineMs), deadlineMs: deadlineMs + state.terms.timeoutSeconds * 1000 };
}

function expireRequest(state: ApprovalState, applied: 'reject' | 'approve' | 'cancelRun'): ApprovalState {
  return { ...state, status: 'expired', default: applied, clockMs: state.deadlineMs, endedAtMs: state.deadlineMs };
}
