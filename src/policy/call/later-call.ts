import type { LaterOutcome } from '../../contract/call/due.ts';
import { codingAgentSessionLedgerRun } from '../../contract/ids.ts';
import type { Json, JsonObject } from '../../contract/json.ts';
import { omitUndefined } from '../../values/omit-undefined.ts';
import { truncate } from '../../contract/text.ts';
import { isErased } from '../retention.ts';
import { explainActionEnd } from './answer.ts';
import { findChanges, getArguments, type CallRequest } from './call-request.ts';
import { getCallStatus, isReplaceable } from './call-status.ts';

/** A call with `later` that had to wait. It is stored until its application has learned how it has ended. */
export interface LaterCall {
  readonly id: string;
  readonly agent: string;
  readonly session: string;
  readonly tool: string;
  /** Changes if another request replaces that of the call. */
  readonly actionId: string;
  /** Missing after retention. */
  readonly content: LaterContent | undefined;
  /** Set if the call has ended without its action, as when the rules deny one of two sessions that share a key. */
  readonly endedAs: 'denied' | 'failed' | undefined;
  /** Whether the application has learned that the outcome is unknown. */
  readonly knowsUnknown: boolean;
}

export interface LaterContent {
  readonly callId: string;
  readonly input: JsonObject;
  readonly hints?: JsonObject | undefined;
  /** Explains `endedAs`. */
  readonly reason?: string | undefined;
}

type Ending = LaterOutcome['status'];

const MAX_QUOTED_ARGUMENTS = 500;
const MAX_QUOTED_RESULT = 2_000;

/** Returns what a poller must do for a call: run it (`approved`), deliver its outcome, or nothing. */
export function findDueWork(later: LaterCall, action: CallRequest, nowMs: number): 'approved' | Ending | undefined {
  if (later.endedAs !== undefined) return later.endedAs;
  const { draft } = action;
  const status = getCallStatus(action);
  switch (status) {
    case 'pending':
    case 'running':
      return undefined;
    case 'approved':
      return (draft.deferred?.untilMs ?? 0) > nowMs ? undefined : 'approved';
    case 'unknown':
      return later.knowsUnknown ? undefined : 'unknown';
    case 'done':
    case 'failed':
    case 'rejected':
      return status;
    case 'lapsed':
      return draft.status === 'expired' ? 'expired' : 'failed';
    case 'withdrawn':
    case 'interrupted':
      if (draft.call.endedAs !== undefined) return draft.call.endedAs;
      if (isReplaceable(action, nowMs)) return 'approved';
      return isErased(draft.call) ? 'failed' : 'expired';
  }
}

export function identifyOutcome({ id, actionId }: LaterCall, status: Ending): string {
  return `${id}/${actionId}/${status}`;
}

/** Describes how a call has ended. `stored` is the stored result of its action. */
export function toLaterOutcome(later: LaterCall, action: CallRequest, status: Ending, stored?: Json): LaterOutcome {
  const { session, tool, actionId, content } = later;
  const { draft } = action;
  const changes = content && findChanges(content.input, getArguments(draft));
  // The rules have judged a session that joined by its key only for its own arguments.
  const mayRead = later.endedAs === undefined && (changes === undefined || isOwnAction(later, action));
  const edits = mayRead ? changes : undefined;
  const result = mayRead && status === 'done' ? stored : undefined;
  const hasToolError = mayRead && draft.begunAtMs !== undefined && (status === 'failed' || status === 'unknown');
  const error = hasToolError ? draft.error : undefined;

  const sentences = [`${nameCall(later)} ${describeEnding(later, action, status)}`];
  if (edits !== undefined) sentences.push(`An approver changed these arguments: ${quote(edits)}.`);
  if (typeof result === 'string') sentences.push(`Result: ${truncate(result, MAX_QUOTED_RESULT)}`);
  if (content === undefined) sentences.push('Retention has removed its arguments.');
  return {
    id: identifyOutcome(later, status),
    status,
    actionId,
    session,
    tool,
    callId: content?.callId ?? '',
    message: sentences.join(' '),
    ...omitUndefined({ input: content?.input, edits, result, error }),
  };
}

function isOwnAction({ agent, session }: LaterCall, { draft }: CallRequest): boolean {
  const sessionId = `${agent}/${session}`;
  return draft.call.sessionId === sessionId || draft.request.run === codingAgentSessionLedgerRun(sessionId);
}

function nameCall({ tool, content }: LaterCall): string {
  const hasArguments = content !== undefined && Object.keys(content.input).length > 0;
  return hasArguments ? `The call ${tool} ${quote(content.input)}` : `The call ${tool}`;
}

function quote(values: JsonObject): string {
  return truncate(JSON.stringify(values), MAX_QUOTED_ARGUMENTS);
}

function describeEnding({ endedAs, content }: LaterCall, action: CallRequest, status: Ending): string {
  if (endedAs !== undefined) return `was not executed. ${content?.reason ?? ''}`.trim();
  if (status === 'done') return 'was executed.';
  if (status === 'unknown')
    return 'was started, but it is not known whether it took effect. A person will check that. Do not call it again.';
  if (status === 'expired') {
    const isUndecided = action.question?.approval.status === 'expired';
    const cause = isUndecided ? 'no approver decided before the deadline' : 'it expired before it could run';
    return `was not executed, because ${cause}.`;
  }
  if (getCallStatus(action) === 'failed') return 'has failed, and did not take effect.';
  return `was not executed. ${explainActionEnd(action)}`;
}
