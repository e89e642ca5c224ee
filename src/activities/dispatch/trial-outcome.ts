import type { VerdictReason } from '../../contract/call/grounds.ts';
import type { TrialCause, TrialOutcome } from '../../contract/call/trial.ts';
import type { ActionErrorCode } from '../../contract/dispatch/error-cause.ts';
import type { ActionRequest, ApprovalQuestion } from '../../policy/approval/request-state.ts';
import { EVERYTHING, type SessionStop } from '../../policy/call/stop-text.ts';
import { currentAction } from '../../policy/dispatch/draft-state.ts';
import type { Store } from '../../store/open.ts';
import type { Stop } from '../../store/run/stops.ts';
import type { ApprovalPath } from '../approval/request-deps.ts';
import { describePause } from './claim-refusal.ts';

// Nothing here decides anything. It only reads what the gate or an executor has made of a rehearsed action.

export type TriedSubject = Parameters<typeof describePause>[1];

const REFUSALS: Readonly<Partial<Record<ActionErrorCode, TrialCause>>> = {
  out_of_scope: 'out_of_scope',
  rejected: 'rejected',
  rejected_earlier: 'rejected',
  key_used: 'key_taken',
  key_held: 'key_taken',
};

/** Describes an action that the trial has claimed, or that hasn't started. `reason` is that of the rules. */
export async function describeTriedAction(
  { draft, question }: ActionRequest,
  { because, grounds }: VerdictReason,
  store: Store,
): Promise<TrialOutcome> {
  const byRules = { cause: 'rules', because, grounds } as const;
  if (draft.status === 'executing') {
    if (draft.mandate !== undefined) return { outcome: 'runs', cause: 'standing_approval', because: '' };
    return question === undefined
      ? { outcome: 'runs', ...byRules }
      : { outcome: 'runs', cause: 'approved', because: '' };
  }
  if (draft.status === 'pending' && question !== undefined) return describeQuestion(question, byRules);

  const subject = { ...draft.request, ...currentAction(draft) };
  const stop = await store.claims.findStopOfEffects({ ...subject, id: draft.request.draftId });
  const { deferred, error = '', errorCause } = draft;
  if (draft.status === 'approved' || draft.status === 'pending') {
    if (draft.restoredFrom !== undefined) return { outcome: 'waits', cause: 'restored', because: '' };
    if (stop !== undefined) return describeEffectStop(stop, subject);
    if (deferred === undefined || deferred.result === 'frozen')
      return { outcome: 'waits', cause: 'other', because: deferred?.reason ?? '' };
    return { outcome: 'waits', cause: 'limit', because: '', until: new Date(deferred.untilMs).toISOString() };
  }
  if (draft.status === 'cancelled' && stop?.kind === 'revoked') return describeEffectStop(stop, subject);
  if (errorCause?.denial !== undefined) return { outcome: 'refused', cause: 'rules', ...errorCause.denial };
  return { outcome: 'refused', cause: REFUSALS[errorCause?.code ?? 'other'] ?? 'other', because: error };
}

function describeQuestion(
  { approval, gapUntil, warnings = [], grounds, subject }: ApprovalQuestion,
  byRules: Omit<TrialOutcome, 'outcome'>,
): TrialOutcome {
  const asks = { outcome: 'asks', approvers: approval.approvers.map(({ id }) => id) } as const;
  if (gapUntil !== undefined) return { ...asks, cause: 'gap', because: '' };
  // Only the request says that a budget or an approval rule has overruled the verdict.
  const { because } = subject.context;
  const [warning] = warnings;
  if (warning !== undefined && grounds?.code === 'other') return { ...asks, cause: 'warning', because: warning.text };
  return { ...asks, ...byRules, ...(typeof because === 'string' && { because, grounds }) };
}

/** Returns the outcome of an action that the rules don't deny, but for which no request can be made. */
export function describeUnaskable(path: ApprovalPath | undefined): TrialOutcome | undefined {
  if (path?.kind !== 'refused' || path.errorCause !== undefined) return undefined;
  return { outcome: 'refused', cause: 'cannot_ask', because: path.reason };
}

export function describeEffectStop(stop: Stop, subject: TriedSubject): TrialOutcome {
  if (stop.kind === 'revoked') return { outcome: 'refused', cause: 'revoked', because: '' };
  if (stop.kind !== 'paused') return { outcome: 'waits', cause: 'paused', because: '' };
  const cause = stop.what === 'everything' ? 'stopped' : 'paused';
  return { outcome: 'waits', cause, because: addReason(describePause(stop, subject), stop.reason) };
}

export function describeSessionStop({ what, by, reason }: SessionStop): TrialOutcome {
  const isGlobal = what === EVERYTHING;
  const done = `${by ?? 'a policy'} ${isGlobal ? 'stopped everything' : `revoked ${what}`}`;
  return { outcome: 'refused', cause: isGlobal ? 'stopped' : 'revoked', because: addReason(done, reason) };
}

export function addReason(done: string, reason: string): string {
  return reason === '' ? done : `${done}: ${reason}`;
}
