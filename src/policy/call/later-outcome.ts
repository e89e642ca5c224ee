import type { LaterOutcome } from '../../contract/call/due.ts';
import type { Json } from '../../contract/json.ts';
import { truncate } from '../../contract/text.ts';
import { omitUndefined } from '../../values/omit-undefined.ts';
import { explainActionEnd } from './answer.ts';
import { findChanges, getArguments, type CallRequest } from './call-request.ts';
import { getCallStatus, hasEndedWithdrawn } from './call-status.ts';
import { summarizeEdits } from './edit-summary.ts';
import type { Ending, LaterCall } from './later-call.ts';
import {
  adviseOnRejection,
  askForCorrection,
  explainFailed,
  explainLeft,
  explainStartedUnknown,
  joinSentences,
  nameCall,
  TELL_FAILURE,
  type CallCorrection,
} from './model-messages.ts';
import { REQUESTED_ELSEWHERE, TELL_DONE_ELSEWHERE } from './other-session.ts';
import { hasLeft } from './waiters.ts';

const MAX_QUOTED_RESULT = 2_000;

/** What has happened to a call, and what to tell the user. */
type Wording = readonly [state: string, advice?: string];

export function identifyOutcome({ id, actionId }: LaterCall, status: Ending): string {
  return `${id}/${actionId}/${status}`;
}

/** Describes how a call has ended. `stored` is the stored result of its action. */
export function toLaterOutcome(
  later: LaterCall,
  action: CallRequest,
  status: Ending,
  stored?: Json,
  correction?: CallCorrection,
): LaterOutcome {
  const { session, tool, actionId, content } = later;
  const { firstActionId, input } = content ?? {};
  const { draft } = action;
  const changes = content && findChanges(content.input, getArguments(draft));
  const mayRead = later.endedAs === undefined && !isElsewhere(later, action);
  const edits = mayRead ? changes : undefined;
  const result = mayRead && status === 'done' ? stored : undefined;
  const hasToolError =
    mayRead && draft.begunAtMs !== undefined && ['failed', 'unknown'].includes(getCallStatus(action));
  const error = hasToolError ? draft.error : undefined;
  const isWithdrawn = (status === 'failed' && wasWithdrawn(later, action)) || undefined;
  const requestedChanges = mayRead ? correction?.guidance : undefined;

  const [state, advice] = describeEnding(later, action, status, correction);
  const summary = joinSentences(
    state,
    edits && summarizeEdits(input ?? {}, edits),
    content === undefined ? 'Retention has removed its arguments.' : undefined,
    advice,
  );
  return {
    id: identifyOutcome(later, status),
    status,
    actionId,
    session,
    tool,
    callId: content?.callId ?? '',
    message: typeof result === 'string' ? `${summary} Result: ${truncate(result, MAX_QUOTED_RESULT)}` : summary,
    summary,
    ...omitUndefined({ firstActionId, input, edits, result, error, isWithdrawn, requestedChanges }),
  };
}

function isElsewhere({ agent, session }: LaterCall, { draft }: CallRequest): boolean {
  return draft.call.sessionId !== `${agent}/${session}`;
}

function wasWithdrawn({ agent, session, endedAs, content }: LaterCall, action: CallRequest): boolean {
  if (endedAs !== undefined) return content?.reason === undefined && hasLeft(action, `${agent}/${session}`);
  return action.draft.call.isWithdrawnByAgent === true;
}

function describeEnding(later: LaterCall, action: CallRequest, status: Ending, correction?: CallCorrection): Wording {
  const call = nameCall({ tool: later.tool, input: later.content?.input });
  if (later.endedAs !== undefined) return describeOwnEnd(later, action, call);
  const isWithheld = isElsewhere(later, action) && !(status === 'failed' && wasWithdrawn(later, action));
  const withheld = isWithheld ? describeEndElsewhere(call, status) : undefined;
  if (withheld !== undefined) return withheld;
  switch (status) {
    case 'done':
      // The result may be a refusal, such as "discount too large".
      return [`Finished: ${call} has run.`, 'Tell the user what came of it, and do not repeat the call.'];
    case 'unknown':
      return explainStartedUnknown(call);
    case 'expired': {
      const isUndecided = action.question?.approval.status === 'expired';
      const cause = isUndecided ? 'nobody reviewed it before the deadline' : 'it expired before it could run';
      return [`Not done: ${call} was dropped, because ${cause}.`, TELL_FAILURE];
    }
    case 'rejected':
      if (correction !== undefined) return [askForCorrection(correction, call)];
      return [
        `Not done: ${call} was declined. ${explainActionEnd(action)}`,
        adviseOnRejection(action.draft.call.earlier),
      ];
    case 'denied':
    case 'failed':
      if (wasWithdrawn(later, action)) return describeWithdrawn(call);
      if (action.draft.errorCause?.code === 'facts_changed') return describeReplaced(call);
      // The error is the tool's, which the application may hide from its model.
      if (getCallStatus(action) === 'failed' || action.draft.call.retryAtMs !== undefined)
        return [explainFailed(call), TELL_FAILURE];
      return [`Not done: ${call} did not run. ${explainActionEnd(action)}`, TELL_FAILURE];
  }
}

/** Describes the end of an action that a session only shares through its key. */
function describeEndElsewhere(call: string, status: Ending): Wording | undefined {
  if (status === 'done')
    return [`Already ran: ${call} was not run a second time. ${REQUESTED_ELSEWHERE}`, TELL_DONE_ELSEWHERE];
  if (status === 'rejected')
    return [`Not done: ${call} was declined. ${REQUESTED_ELSEWHERE}`, adviseOnRejection(undefined)];
  if (status === 'denied' || status === 'failed')
    return [`Not done: ${call} had no effect. ${REQUESTED_ELSEWHERE}`, TELL_FAILURE];
  return undefined;
}

/** Describes a call that has ended for its session, while its action may go on for another. */
function describeOwnEnd(later: LaterCall, action: CallRequest, call: string): Wording {
  if (!wasWithdrawn(later, action)) {
    // The reason is the gate's answer, which has an opening of its own.
    const reason = later.content?.reason?.replace(/^Not (?:done|executed)[.:] /, '');
    return [`Not done: ${call} did not run.`, reason ?? TELL_FAILURE];
  }
  return hasEndedWithdrawn(action) ? describeWithdrawn(call) : explainLeft(call);
}

/** The newer request may be pending, or may have run by the time that this is delivered. */
function describeReplaced(call: string): Wording {
  return [
    `Replaced: ${call} did not run as first requested, because its facts changed.`,
    'A newer request took its place and has its own result. Tell the user only what you know of that one.',
  ];
}

function describeWithdrawn(call: string): Wording {
  return [
    `Not done: ${call} was withdrawn. This does not affect any call made since.`,
    'Tell the user that it was cancelled, unless you already have.',
  ];
}
