import type { Deferral } from '../../contract/dispatch/dispatch.ts';
import type { Draft } from '../../contract/dispatch/draft.ts';
import type { LimitAnswer } from '../../contract/dispatch/limits.ts';
import { subjectOf } from '../../contract/dispatch/subject.ts';
import type { RequestState } from '../../policy/approval/request-state.ts';
import { toActionError } from '../../policy/dispatch/action-error.ts';
import type { DraftLifecycle } from '../../policy/dispatch/draft-lifecycle.ts';
import type { DuplicateDigests } from '../../policy/dispatch/draft-state.ts';
import { awaitCheck, awaitConfirmation, awaitWorker, deferExecution } from '../../policy/dispatch/draft-delays.ts';
import { toRepeatError } from '../../policy/dispatch/identical-text.ts';
import type { ClaimResult } from '../../store/dispatch/claims.ts';
import type { Stop } from '../../store/run/stops.ts';
import { explainRevocation, refuseReplaced, type DraftRefusal } from './claim-checks.ts';
import { applyTakenKey } from './step-key.ts';

type RefusedClaim = Extract<ClaimResult, { claimed: false }>;

/** Ends a refused draft, delays it, or sends it for approval. */
export function applyRefusal(
  draft: DraftLifecycle,
  { result, error, errorCause = { code: 'other' } }: DraftRefusal,
  nowMs: number,
): void {
  switch (result) {
    case 'verify_failed':
      return draft.endWithoutExecution('verify_failed', { error, errorCause }, { result });
    case 'refused_non_delegable':
      return draft.endWithoutExecution('terminal_unrecoverable', { error, errorCause }, { result });
    case 'expired':
      return draft.expireDraft();
    case 'revoked':
    case 'run_ended':
    case 'replaced':
    case 'plan_stopped':
      return draft.endWithoutExecution('cancelled', { error, errorCause });
    case 'rejected':
      return draft.endWithoutExecution('rejected', { error, errorCause });
    case 'postponed':
      return awaitCheck(draft, { result: 'frozen', awaits: 'rules', error }, nowMs);
    case 'paused':
      return deferExecution(draft, { result: 'frozen', error }, nowMs);
    case 'missing_worker':
      return awaitWorker(draft, error, nowMs);
    case 'not_covered':
      return draft.reopenUncoveredDraft(error);
  }
}

/** Like {@link applyClaimRefusal}, but a spent budget or a possible duplicate is a matter for approvers. */
export function applyActionClaimRefusal(
  changing: DraftLifecycle,
  state: RequestState,
  result: RefusedClaim,
  { draft, gists }: DuplicateDigests & { readonly draft: Draft },
  nowMs: number,
): void {
  if ('exceeded' in result)
    return applyRefusal(
      changing,
      refuseUnapproved(state, `The action would exceed the budget of ${result.exceeded}`),
      nowMs,
    );
  if (result.why === 'duplicate' && result.isRepeat) {
    if (state.question === undefined) return changing.reopenUncoveredDraft('an identical action has started');
    return applyRefusal(changing, { result: 'verify_failed', ...toRepeatError(result.other.draft) }, nowMs);
  }
  if (result.why !== 'duplicate' || gists === undefined) return applyClaimRefusal(changing, result, draft, nowMs);
  if (state.question !== undefined) return applyRefusal(changing, refuseReplaced(result.other.requestId), nowMs);
  changing.reopenUncoveredDraft('a possible duplicate has started');
}

/** Records why the claim was refused. Nothing was used up. */
export function applyClaimRefusal(changing: DraftLifecycle, result: RefusedClaim, draft: Draft, nowMs: number): void {
  switch (result.why) {
    case 'stopped':
      return applyRefusal(changing, refuseStopped(result.stop, draft), nowMs);
    case 'duplicate':
      return applyTakenKey(changing, result.other, nowMs);
    case 'unconfirmed':
      return awaitConfirmation(changing, result.restoredFrom, nowMs);
    case 'limited':
      return deferExecution(changing, createDeferral(result.answer, draft.kind), nowMs);
    case 'attestation_used': {
      const error = `Another action with the same content has already used the attestation for action ${draft.id}. Ask a founder for a new attestation ("mandate attest"), then propose the action again.`;
      return changing.endWithoutExecution('terminal_unrecoverable', toActionError('unattested', error), {
        result: 'refused_non_delegable',
      });
    }
    case 'not_covered':
      return changing.reopenUncoveredDraft(
        result.reason ?? `standing approval ${changing.draft.mandate ?? ''} was used up or withdrawn, or has expired`,
      );
  }
}

/** A request asks only once, so an action that has had one ends instead. */
export function refuseUnapproved({ question }: RequestState, cause: string): DraftRefusal {
  if (question === undefined) return { result: 'not_covered', error: cause };
  return {
    result: 'verify_failed',
    error: `${cause}. Propose the action again.`,
    errorCause: { code: 'approval_missing' },
  };
}

export function refuseStopped(stop: Stop, draft: Draft): DraftRefusal {
  if (stop.kind === 'revoked') return { result: 'revoked', error: explainRevocation(draft) };
  return { result: 'paused', error: explainStoppedEffects(stop, draft) };
}

function explainStoppedEffects(stop: Exclude<Stop, { kind: 'revoked' }>, draft: Draft): string {
  const { run } = draft;
  if (stop.kind === 'overdue') {
    return `Run ${run} is waiting for request ${stop.requestId}, which is overdue. Decide with: mandate approve ${stop.requestId}`;
  }
  if (stop.kind === 'finding') {
    return `Run ${run} is paused until approvers review a problem that agent ${stop.by} reported. See: mandate inbox`;
  }
  return `${describePause(stop, draft)} at ${stop.since}: ${stop.reason}. Resume with: ${stop.resume}`;
}

/** Says who paused what, such as `olga paused agent packer`. */
export function describePause(
  { what, by }: Extract<Stop, { kind: 'paused' }>,
  { run, agent, kind, target }: Pick<Draft, 'run' | 'agent' | 'kind' | 'target'>,
): string {
  const done = {
    everything: 'stopped everything',
    executor: 'stopped the executors',
    run: `paused run ${run}`,
    agent: `paused agent ${agent}`,
    tool: `paused ${subjectOf({ kind, target })}`,
  }[what];
  return `${by} ${done}`;
}

function createDeferral(answer: Exclude<LimitAnswer, { kind: 'granted' }>, kind: string): Deferral {
  const errors = {
    debounced: `Actions of the kind ${kind} wait because of a cooldown, the hourly cap, or a delay that the server requested. Show the waiting time with: mandate limits`,
    circuit_open: `The circuit breaker of ${kind} is open after ${'consecutiveFailures' in answer ? answer.consecutiveFailures : 0} failures in a row. See: mandate limits`,
    deferred_thermal: 'All actions are on hold, because there were too many in a short time. See: mandate limits',
  };
  const { kind: result, ...details } = answer;
  return { ...details, result, error: errors[result] };
}
