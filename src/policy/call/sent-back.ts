import { joinRequestedChanges } from '../../contract/agent/rounds.ts';
import { digestOf } from '../../contract/canonical.ts';
import type { Warning } from '../../contract/warning.ts';
import type { ActionRequest } from '../approval/request-state.ts';
import { listConcerns, listRequestWarnings } from '../approval/warnings.ts';
import { getArguments, getTool, type CallRequest } from './call-request.ts';
import { getCallStatus } from './call-status.ts';
import { splitRemarks } from './remarks.ts';

// A tool call or a run's action is sent back by a rejection whose reason starts with "Request changes:". The model then
// makes a corrected call. That has other arguments, so it's no duplicate of the first one.

const MAY_HAVE_RUN: readonly Warning['code'][] = [
  'already_ran',
  'may_have_run',
  'answer_lost',
  'unanswered',
  'erred',
  'gap',
  'restored',
];

/** Returns whether a corrected call could take effect on top of a copy of this one. */
export function risksSecondEffect(request: ActionRequest, possibleDuplicates: readonly ActionRequest[]): boolean {
  const { call } = request.draft;
  const warnings = [...listRequestWarnings(request), ...(call ? listConcerns(call) : [])];
  if (warnings.some(({ code }) => MAY_HAVE_RUN.includes(code))) return true;
  return possibleDuplicates.some((other) => {
    // Only the first copy that is sent back gets a correction.
    const wasSentBack = readGuidance(other) !== undefined && getDecidedAtMs(other) <= getDecidedAtMs(request);
    return wasSentBack || getCallStatus(other) !== 'rejected';
  });
}

/** Returns whether two actions of one tool or kind differ only in remarks, before or after edits. */
export function sharesGist(one: ActionRequest, other: ActionRequest): boolean {
  const gists = listGists(one);
  return listGists(other).some((gist) => gists.includes(gist));
}

function listGists({ draft }: ActionRequest): string[] {
  const { target, payload } = draft.request.action;
  // A call's target only says where the call came from.
  const subject = draft.call === undefined ? target : null;
  return [...new Set([payload, getArguments(draft)])].map((input) => digestOf([subject, splitRemarks(input).others]));
}

/** Returns what approvers have asked the agent to change, if they sent this call back. */
export function readGuidance({ draft }: ActionRequest): string | undefined {
  const { code, rejections = [] } = draft.errorCause ?? {};
  return code === 'rejected' ? joinRequestedChanges(rejections) : undefined;
}

export function isSentBack(call: CallRequest, tool: string): boolean {
  return getTool(call.draft) === tool && readGuidance(call) !== undefined;
}

export function getDecidedAtMs({ question }: ActionRequest): number {
  return question?.approval.endedAtMs ?? Infinity;
}

/** Returns whether another call has the same session and tool. */
export function isSibling(call: CallRequest, other: CallRequest): boolean {
  return (
    call.requestId !== other.requestId &&
    call.draft.call.sessionId === other.draft.call.sessionId &&
    getTool(call.draft) === getTool(other.draft)
  );
}
