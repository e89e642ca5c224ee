// A plan's first step can wait for days after its recheck: for a pause, a limit, a server, a key or its own approvers.
// So once nothing else holds it, its executor notes in the action's row which recheck is outdated, and only starts it
// after a later one has passed. The action stays open meanwhile, and so keeps the approval that it has.
//
// The executor only starts the step while no recheck is due, and the worker only changes the recheck, or stops the plan,
// while one is. Each stores its part in one transaction, so a crash or a lost signal can only make the step wait.
import type { ActionError } from '../../contract/dispatch/error-cause.ts';
import type { AgentRecord } from '../agent/record.ts';
import type { RequestState } from '../approval/request-state.ts';
import type { DraftLifecycle } from '../dispatch/draft-lifecycle.ts';
import { wasDelayed, type DraftState } from '../dispatch/draft-state.ts';
import { findCurrentStep } from './progress.ts';
import { hasRecheck } from './recheck.ts';
import { countDoneInPlan } from './replan.ts';
import type { PlanProgress } from './state.ts';

// Its own checks take less. A step that is older has waited, for example for an executor.
const PROMPT_START_MS = 30_000;
const FIRST_LOOK_MS = 500;
// The reads get older while the agent judges them, so the step mustn't sleep long after that.
const TURN_LOOK_MS = 3_000;
const MAX_LOOK_MS = 60_000;

const AWAITS_RECHECK = "The plan's first step has waited, so the agent's reads are repeated before it starts.";

export const PLAN_WITHDRAWN: ActionError = {
  error: "The action didn't start, because its plan didn't pass the recheck.",
  errorCause: { code: 'cancelled_unstarted' },
};

/** Returns whether an action would be the first of its plan to run, and needs fresh reads for that. */
export function isGuardedStep(agent: AgentRecord, actionId: string): boolean {
  const { spec, planProgress, stepList } = agent;
  if (spec.rechecksByDefault !== true || !hasRecheck(agent) || stepList?.readSet === undefined) return false;
  return planProgress !== undefined && !hasBegun(planProgress) && findCurrentStep(agent)?.actionId === actionId;
}

function hasBegun(progress: PlanProgress): boolean {
  return countDoneInPlan(progress) > 0 || (progress.failures ?? []).some(({ cause }) => cause !== 'refused');
}

/** A step that was passed over or refused may have done the waiting. */
export function hasStepWaited(
  { question, createdAtMs }: RequestState,
  draft: DraftState,
  { planProgress }: AgentRecord,
  nowMs: number,
): boolean {
  const wasHeld = question !== undefined || wasDelayed(draft);
  return (
    wasHeld ||
    (planProgress?.passedOver ?? planProgress?.failures) !== undefined ||
    nowMs - createdAtMs >= PROMPT_START_MS
  );
}

/** Returns the recheck that a step is waiting to see replaced. */
export function findAwaitedRecheck({ deferred, outdatedRecheck }: DraftState): string | undefined {
  return deferred?.awaits === 'recheck' ? outdatedRecheck : undefined;
}

/** Returns whether no recheck has passed since the outdated one. */
export function isRecheckDue({ planProgress }: AgentRecord, outdatedRecheck: string): boolean {
  const { id, status } = planProgress?.recheck ?? {};
  return status !== 'passed' || id === outdatedRecheck;
}

/** Returns when a step looks at its recheck again. */
export function getNextLookMs({ planProgress }: AgentRecord, nowMs: number): number {
  const { status, sinceMs = nowMs } = planProgress?.recheck ?? {};
  const maxMs = status === 'reading' || status === 'outdated' ? MAX_LOOK_MS : TURN_LOOK_MS;
  return nowMs + Math.round(Math.min(FIRST_LOOK_MS + Math.max(nowMs - sinceMs, 0) / 4, maxMs));
}

/** Holds an approved step, or a claimed one that its server hasn't taken. */
export function deferForRecheck(changing: DraftLifecycle, outdatedRecheck: string, lookAtMs: number): void {
  const { draft } = changing;
  const wait = { result: 'frozen', awaits: 'recheck', reason: AWAITS_RECHECK } as const;
  const untilMs = Math.min(lookAtMs, draft.expiresAtMs);
  changing.draft = { ...draft, outdatedRecheck, deferred: { ...wait, untilMs } };
  if (draft.status === 'approved' && draft.deferred?.awaits !== 'recheck')
    changing.addFact('draft.deferred', { ...wait, until: new Date(untilMs).toISOString() }, { code: 'other' });
}
