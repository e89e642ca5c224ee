import type { NextRequestStep } from '../../contract/approval/request-progress.ts';
import { getClaimSeconds } from '../../contract/dispatch/kinds.ts';
import { toRecoverableOutcome, hasDraftEnded, type DraftState } from '../dispatch/draft-state.ts';
import { getExpiryMs } from '../dispatch/ttl.ts';
import { isLongPlan, outlinePlan } from '../plan/long-plan.ts';
import { toApprovalResult } from './inbox-item.ts';
import { ApprovalLifecycle } from './approval-lifecycle.ts';
import { createEmptyChanges, type RequestState } from './request-state.ts';
import { isEnded } from './state.ts';
import { describeNextEvent } from './waiting.ts';

// The outcome becomes unknown if no executor responds in time. This must be visible within a minute.
const FIRST_LOOK_WITHIN_MS = 20_000;

// An attempt of an earlier execution may still be running. An unknown outcome must be visible within a minute.
const OTHERS_ATTEMPT_MS = 30_000;

const LOOK_AT_CALL_MS = 86_400_000;

export function nextRequestStep(state: RequestState, nowMs: number): NextRequestStep {
  const { question, draft } = state;
  if (draft === undefined) {
    if (question === undefined)
      throw new Error(
        `Request ${state.requestId} cannot continue, because its record in the database has no approvers and no action. Request the decision or the action again.`,
      );
    if (!isEnded(question.approval)) return createWaitStep(state, Infinity);
    const result = toApprovalResult(state, question);
    if (!isLongPlan(question.approval.terms.action)) return { do: 'end', result };
    return { do: 'end', result: { ...result, action: outlinePlan(result.action) }, isOutline: true };
  }
  if (hasDraftEnded(draft)) return { do: 'end', result: toRecoverableOutcome(draft, question !== undefined) };
  // The caller claims and reports a call, and signals its end. The timer makes up for a lost signal.
  if (draft.call !== undefined && draft.status !== 'pending')
    return { do: 'wait', untilMs: draft.status === 'approved' ? draft.expiresAtMs : nowMs + LOOK_AT_CALL_MS };
  switch (draft.status) {
    case 'approved': {
      // Not `nowMs`: if the worker's clock is ahead of the server's, the workflow would wait a second for a timer.
      const atMs = draft.deferred?.untilMs ?? 0;
      if ((draft.deferred?.untilMs ?? nowMs) >= draft.expiresAtMs) return { do: 'wait', untilMs: draft.expiresAtMs };
      return { do: 'carry out', ...executionTimeLimits(draft), atMs, withinMs: FIRST_LOOK_WITHIN_MS };
    }
    case 'executing':
      return {
        do: 'look up',
        ...executionTimeLimits(draft),
        atMs: (draft.begunAtMs ?? nowMs) + OTHERS_ATTEMPT_MS,
        withinMs: FIRST_LOOK_WITHIN_MS,
      };
    case 'needs_reconciliation':
      return draft.lookAtMs === undefined
        ? { do: 'wait' }
        : { do: 'look up', ...executionTimeLimits(draft), atMs: draft.lookAtMs };
    default:
      if (question !== undefined) return createWaitStep(state, getExpiryMs(draft));
      // The draft is judged again, because it lacked its facts, or its rule or standing approval didn't cover it.
      return { do: 'wait', untilMs: draft.deferred?.untilMs ?? nowMs };
  }
}

function executionTimeLimits({ request, expiresAtMs }: DraftState): {
  readonly timeoutSeconds: number;
  readonly expiresAtMs: number;
} {
  return {
    timeoutSeconds: getClaimSeconds(request.action.kind, request.timeoutSeconds, request.ttlSeconds),
    expiresAtMs,
  };
}

function createWaitStep(state: RequestState, latestMs: number): NextRequestStep {
  const { question } = state;
  const wakeMs = question && new ApprovalLifecycle(state, question, createEmptyChanges()).nextWakeMs();
  const untilMs = Math.min(wakeMs ?? Infinity, latestMs);
  return untilMs === Infinity ? { do: 'wait' } : { do: 'wait', untilMs, moment: describeNextEvent(state, untilMs) };
}
