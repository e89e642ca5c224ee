import type { RequestProgress } from '../../contract/approval/request-progress.ts';
import type { ActionError } from '../../contract/dispatch/error-cause.ts';
import { omitUndefined } from '../../values/omit-undefined.ts';
import { createEmptyChanges, type RequestChanges, type RequestState } from '../../policy/approval/request-state.ts';
import { nextRequestStep } from '../../policy/approval/next.ts';
import { ApprovalLifecycle } from '../../policy/approval/approval-lifecycle.ts';
import { isEnded } from '../../policy/approval/state.ts';
import { describeWaitReason } from '../../policy/approval/waiting.ts';
import { DraftLifecycle } from '../../policy/dispatch/draft-lifecycle.ts';
import { hasDraftEnded } from '../../policy/dispatch/draft-state.ts';
import type { RequestUpdate } from '../../store/approval/requests.ts';

/**
 * Builds an update of a request, whose result is the next step of its workflow. Without `changes`, nothing is saved.
 */
export function buildRequestUpdate(
  state: RequestState,
  changes: RequestChanges | undefined,
  nowMs: number,
): RequestUpdate<RequestProgress> {
  const next = nextRequestStep(state, nowMs);
  const shown = omitUndefined({ waiting: describeWaitReason(state) });
  return {
    ...(changes === undefined ? {} : { state, changes }),
    createCallerAnswer: (version) => ({ version, next, ...shown }),
  };
}

/** Builds an update of a request's draft, whose result is the next step of its workflow. */
export function buildDraftUpdate(
  state: RequestState,
  nowMs: number,
  updateDraft: (draft: DraftLifecycle) => void,
): RequestUpdate<RequestProgress> {
  if (state.draft === undefined) return buildRequestUpdate(state, undefined, nowMs);
  const changes: RequestChanges = createEmptyChanges();
  const draft = new DraftLifecycle(state.draft, changes);
  updateDraft(draft);
  return buildRequestUpdate({ ...state, draft: draft.draft }, changes, nowMs);
}

/** Applies a change to a request's question, if it has one. */
export function changeQuestion(
  state: RequestState,
  changes: RequestChanges,
  change: (asked: ApprovalLifecycle) => void,
): RequestState {
  if (state.question === undefined) return state;
  const asked = new ApprovalLifecycle(state, state.question, changes);
  change(asked);
  return { ...state, question: asked.question };
}

/** Cancels everything that has not started. The outcome of a started effect is looked up. */
export function cancelUnstartedParts(
  state: RequestState,
  { error, errorCause }: ActionError,
  changes: RequestChanges,
  nowMs: number,
): RequestState {
  const cancelled = changeQuestion(state, changes, (asked) => asked.cancel(nowMs));
  if (state.draft === undefined) return cancelled;
  const draft = new DraftLifecycle(state.draft, changes);
  draft.cancelUnstarted(error, errorCause);
  return { ...cancelled, draft: draft.draft };
}

export function isRequestClosed({ question, draft }: RequestState): boolean {
  if (draft !== undefined) return hasDraftEnded(draft);
  return question === undefined || isEnded(question.approval);
}
