import { joinRequestedChanges } from '../../contract/agent/rounds.ts';
import type { Warning } from '../../contract/warning.ts';
import { listConcerns, listRequestWarnings } from '../approval/warnings.ts';
import { readErrorCause } from '../legacy-sentences.ts';
import { getArguments, getTool, type CallRequest } from './call-request.ts';
import { getCallStatus } from './call-status.ts';
import { digestGist } from './remarks.ts';

// A call is sent back by a rejection whose reason starts with "Request changes:". The model then makes a corrected
// call. That has other arguments, so no check for duplicates connects it to the first one.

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
export function risksSecondEffect(request: CallRequest, possibleDuplicates: readonly CallRequest[]): boolean {
  const warnings = [...listRequestWarnings(request), ...listConcerns(request.draft.call)];
  if (warnings.some(({ code }) => MAY_HAVE_RUN.includes(code))) return true;
  return possibleDuplicates.some((other) => {
    // Only the first copy that is sent back gets a correction.
    const wasSentBack = readGuidance(other) !== undefined && getDecidedAtMs(other) <= getDecidedAtMs(request);
    return wasSentBack || getCallStatus(other) !== 'rejected';
  });
}

/** Returns the actions of a call's session that differ from it only in remarks, before or after edits. */
export function selectCopies(call: CallRequest, others: readonly CallRequest[]): CallRequest[] {
  const gists = listGists(call);
  return others.filter((other) => isSibling(call, other) && listGists(other).some((gist) => gists.includes(gist)));
}

function listGists({ draft }: CallRequest): string[] {
  const versions = new Set([draft.request.action.payload, getArguments(draft)]);
  return [...versions].map((input) => digestGist(draft.call.sessionId, getTool(draft), input, true));
}

/** Returns what approvers have asked the agent to change, if they sent this call back. */
export function readGuidance({ draft }: CallRequest): string | undefined {
  const { code, rejections = [] } = readErrorCause(draft);
  return code === 'rejected' ? joinRequestedChanges(rejections) : undefined;
}

export function getDecidedAtMs({ question }: CallRequest): number {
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
