import { truncate } from '../../contract/text.ts';
import type { Warning } from '../../contract/warning.ts';
import { getArguments, getTool } from '../../policy/call/call-request.ts';
import { getCallStatus, hasCallEnded, isReplaceable, type CallStatus } from '../../policy/call/call-status.ts';
import { digestGist } from '../../policy/call/remarks.ts';
import { isFinalStatus, isLeftUnknown } from '../../policy/dispatch/draft-state.ts';
import type { McpCallRow, StoredMcpCall } from '../../store/call/mcp-calls.ts';

/** For this long, an error or a result that a client has missed has a bearing on duplicate calls. */
export const MISSED_MS = 7 * 86_400_000;

// A client that has crashed comes back within this time, in a new session.
const RETRY_MS = 3_600_000;
const MAX_ERROR = 500;

export interface UnfinishedCall extends StoredMcpCall {
  /** Whether a client of this process waits for it now. */
  readonly isAwaited: boolean;
}

/** An earlier call with the same tool and arguments. */
export interface DuplicateCall extends UnfinishedCall {
  /** Whether the data folder has the note that it was sent. */
  readonly isSent: boolean;
  /** Whether that note says that the server has reported a timeout of its own. */
  readonly hasErred: boolean;
  /** Whether the database lacks the claim of which that note speaks. */
  readonly isLost: boolean;
}

export type Match = { readonly continues: DuplicateCall } | Pick<McpCallRow, 'concern' | 'follows'>;

/**
 * Tells a retry from a new call, which MCP cannot. A message continues a duplicate call whose client has not received
 * the final answer. If it could be either, it is a new call with a concern, about which a person decides.
 */
export function matchCall(
  { message, session }: Pick<McpCallRow, 'message' | 'session'>,
  duplicates: readonly DuplicateCall[],
  nowMs: number,
): Match {
  // Such a call is over. Instead of asking whether it happened, and then about its repetition, one request asks both.
  const erred = duplicates.filter((call) => !call.isAnswered && !call.isLost && hasEndedUnknown(call));
  const unanswered = duplicates.filter((call) => !call.isAnswered && !erred.includes(call));
  const left = unanswered.filter(({ isAwaited }) => !isAwaited);
  const continues =
    duplicates.find((call) => call.message === message) ??
    duplicates.find(({ rejectedIn, changedMs }) => rejectedIn === session && nowMs - changedMs < MISSED_MS) ??
    unanswered.find((call) => call.isLost || hasStatus(call, 'unknown')) ??
    left.find((call) => isContinued(call, session, nowMs));
  if (continues !== undefined) return { continues };

  const last = erred.findLast((call) => !hasToolError(call) || nowMs - getEndMs(call) < MISSED_MS);
  if (last !== undefined) return { concern: warnOfError('erred', last.action?.draft.error ?? ''), follows: last.key };
  const missed = left.findLast((call) => hasStatus(call, 'done') && nowMs - getEndMs(call) < MISSED_MS);
  if (missed !== undefined) {
    const what = `An equal call took effect as action ${missed.action?.requestId}, and its client may not know that.`;
    return { concern: { code: 'answer_lost', text: `${what} An approval executes it again.` }, follows: missed.key };
  }
  if (left.length === unanswered.length) return {};
  const text = 'An equal call had no answer yet, so this one may be its retry. An approval can execute it twice.';
  return { concern: { code: 'unanswered', text } };
}

/** Returns the group of the latest call that a new one may be a reworded retry of. The gate compares calls within it. */
export function findRetryGroup(
  { scope, gist }: Pick<McpCallRow, 'scope' | 'gist'>,
  unfinished: readonly UnfinishedCall[],
  nowMs: number,
): string | undefined {
  const repeated = unfinished.findLast((call) => {
    const { action } = call;
    // The gate is about to create its action.
    if (action === undefined) return call.isAwaited;
    const editedGist = digestGist(scope, getTool(action.draft), getArguments(action.draft), true);
    if (call.gist !== gist && editedGist !== gist) return false;
    if (hasToolError(call)) return nowMs - getEndMs(call) < MISSED_MS;
    if (call.isAwaited || !hasCallEnded(action)) return true;
    const mayRunAgain = isReplaceable(action, nowMs);
    const isDecided = hasStatus(call, 'done') || hasStatus(call, 'rejected');
    return mayRunAgain || (isDecided && nowMs - getEndMs(call) < MISSED_MS);
  });
  if (repeated === undefined) return undefined;
  // An edit may have moved the action to another call's group.
  const editedGroup = repeated.gist === gist ? undefined : repeated.action?.draft.call.retryGroup;
  return editedGroup ?? repeated.retryGroup ?? repeated.key;
}

/** Returns whether a call has ended without an effect after its client left. */
export function hasFailedUnseen(call: UnfinishedCall): boolean {
  return !call.isAwaited && (hasStatus(call, 'failed') || hasStatus(call, 'lapsed'));
}

export function warnOfError(code: 'erred' | 'failed', reported: string): Warning {
  const error = truncate(reported.replaceAll(/\s+/g, ' ').trim(), MAX_ERROR).toWellFormed();
  const consequence = code === 'erred' ? ' It may have taken effect. An approval executes it again.' : '';
  return { code, text: `An equal call has ended with the error "${error}".${consequence}`, error };
}

/** Returns whether a message is surely the retry of a call whose client has left. */
function isContinued(call: DuplicateCall, session: string, nowMs: number): boolean {
  if (call.action !== undefined && !isFinalStatus(call.action.draft.status)) return true;
  const ageMs = nowMs - call.changedMs;
  if (!hasStatus(call, 'done')) return ageMs < MISSED_MS;
  // Without the note, the client has had the result, and a restored database has forgotten that.
  return call.isSent && ageMs < (call.lastSession === session ? MISSED_MS : RETRY_MS);
}

/** Returns whether a call's tool has returned an ordinary error, and may have had its effect. */
function hasToolError({ action }: StoredMcpCall): boolean {
  return action !== undefined && isLeftUnknown(action.draft);
}

function hasEndedUnknown(call: DuplicateCall): boolean {
  return hasToolError(call) || (call.hasErred && hasStatus(call, 'unknown'));
}

function hasStatus({ action }: StoredMcpCall, status: CallStatus): boolean {
  return action !== undefined && getCallStatus(action) === status;
}

function getEndMs({ changedMs, settledMs = 0 }: StoredMcpCall): number {
  return Math.max(changedMs, settledMs);
}
