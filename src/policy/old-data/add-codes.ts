// Gives data of 0.5.0 and earlier the codes that live code reads. The migration of rows calls these functions, and so
// does a restore, because Temporal keeps what those versions sent. Data that has its codes stays as it is.

import { AGENT_CALL_KIND } from '../../contract/agent/agent-call.ts';
import { TOOL_CALL } from '../../contract/call/call.ts';
import type { StoredError } from '../../contract/dispatch/error-cause.ts';
import type { StageResult } from '../../contract/run/run.ts';
import { asText } from '../../values/own-value.ts';
import type { ApprovalQuestion, RequestState } from '../approval/request-state.ts';
import type { ApprovalState } from '../approval/state.ts';
import type { CallState } from '../call/call-state.ts';
import type { DraftState } from '../dispatch/draft-state.ts';
import { isErased } from '../retention.ts';
import {
  isLegacyGiveBack,
  isLegacyLostClaim,
  isLegacyTakeBack,
  readErrorCause,
  readGateCode,
  readGrounds,
  readLegacyWarnings,
} from './sentences.ts';

interface OldCall extends CallState {
  /** The part of `concern` that names possible duplicates. */
  readonly repeatConcern?: string;
}

export function addRequestCodes<State extends RequestState>(state: State): State {
  const { question, draft } = state;
  return {
    ...state,
    ...(question && { question: addQuestionCodes(question, draft?.call) }),
    ...(draft && { draft: addDraftCodes(draft) }),
  };
}

export function addErrorCause<Stored extends StoredError>(stored: Stored): Stored {
  return stored.error === undefined ? stored : { ...stored, errorCause: readErrorCause(stored) };
}

export function addStageCode<Stage extends Pick<StageResult, 'error' | 'errorCode'>>(stage: Stage): Stage {
  const errorCode = stage.errorCode ?? readGateCode(stage.error);
  return errorCode === undefined ? stage : { ...stage, errorCode };
}

function addQuestionCodes(question: ApprovalQuestion, call: OldCall | undefined): ApprovalQuestion {
  const { concern, found, because } = question.subject.context;
  const warnings = question.warnings ?? [
    ...readLegacyWarnings(asText(concern), call),
    ...readLegacyWarnings(asText(found)),
  ];
  // In other requests, `because` may be the requester's own field.
  const isAboutCall = [TOOL_CALL, AGENT_CALL_KIND].includes(question.approval.action.kind);
  const hasReason = isAboutCall && typeof because === 'string';
  return {
    ...question,
    approval: addTakeBack(question.approval),
    ...(warnings.length > 0 && { warnings }),
    ...(hasReason && { grounds: readGrounds({ because, grounds: question.grounds }) }),
  };
}

function addTakeBack(approval: ApprovalState): ApprovalState {
  if (Object.hasOwn(approval, 'takenBackBy')) return approval;
  // A take-back is the last vote of its request.
  const takeBack = approval.rejections.findLast(({ reason }) => isLegacyTakeBack(reason));
  return { ...approval, takenBackBy: takeBack?.by ?? null };
}

function addDraftCodes(draft: DraftState): DraftState {
  if (draft.call === undefined) return addErrorCause(draft);
  // Marking it as interrupted instead would pass its approval on to the next duplicate call.
  const isGivenBack = draft.status === 'completed_with_error' && isLegacyGiveBack(draft);
  return {
    ...addErrorCause(draft),
    ...(isGivenBack && { isGivenBack }),
    call: { ...addCallCodes(draft.call), ...(isLegacyLostClaim(draft) && { hasLostClaim: true }) },
  };
}

function addCallCodes(old: OldCall): CallState {
  const { repeatConcern: _repeatConcern, ...call } = old;
  // With grounds, an erased call would count as one that still has its arguments.
  if (isErased(call)) return call;
  const concerns = call.concerns ?? readLegacyWarnings(call.concern, old);
  return { ...addNote(call), grounds: readGrounds(call), ...(concerns.length > 0 && { concerns }) };
}

function addNote(call: CallState): CallState {
  const { earlierError, ...context } = call.question.context ?? {};
  const [note] = readLegacyWarnings(asText(earlierError));
  return note === undefined ? call : { ...call, question: { ...call.question, context }, note };
}
