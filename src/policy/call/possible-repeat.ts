import { digestOf } from '../../contract/canonical.ts';
import type { JsonObject } from '../../contract/json.ts';
import { truncateWithEllipsis } from '../../values/truncate.ts';
import type { Warning } from '../../contract/warning.ts';
import { formatMinute } from '../../values/format-minute.ts';
import { escapeControls, toEscapedJson } from '../../values/plain-text.ts';
import { isErased } from '../retention.ts';
import { redactSecretsIn } from '../../values/secrets.ts';
import { getApprovalId, getArguments, type CallRequest } from './call-request.ts';
import type { CallQuestion, EarlierCall } from './call-state.ts';
import { getCallStatus, hasStarted, keepsApproval } from './call-status.ts';

// A possible repeat differs only in remarks from another call of its session, or corrects the same draft. It may be a
// retry, or a second broken mug, so a person decides.

const MAX_NAMED = 3;
const MAX_ARGUMENTS_LENGTH = 300;
const RETRY_WARNINGS: readonly Warning['code'][] = ['answer_lost', 'unanswered', 'erred'];

/** Returns those of some similar actions that another call can repeat, each once. */
export function selectRepeatable(alike: readonly CallRequest[], nowMs: number): CallRequest[] {
  // The approval of an interrupted action has passed to its successor, whose state is the one that matters.
  const replacedIds = new Set(alike.map(({ draft }) => draft.call.replaces));
  const distinct = [...new Map(alike.map((other) => [other.requestId, other])).values()];
  return distinct.filter((other) => !replacedIds.has(other.requestId) && canBeRepeated(other, nowMs));
}

/** Returns whether an action has had its effect, may have, or may yet have, or whether people have rejected it. */
function canBeRepeated(other: CallRequest, nowMs: number): boolean {
  const status = getCallStatus(other);
  if (status === 'interrupted') return keepsApproval(other, nowMs);
  return status !== 'failed' && status !== 'lapsed' && status !== 'withdrawn';
}

/**
 * Identical calls only meet here if they came over MCP, where each has its own key. The later one already has a warning
 * from its entrance, and the earlier one needs none until the later one starts.
 */
export function needsWarning(other: CallRequest, input: JsonObject, concerns: readonly Warning[] = []): boolean {
  if (!isIdenticalRetry(other, input)) return true;
  return hasStarted(other) && !concerns.some(({ code }) => RETRY_WARNINGS.includes(code));
}

export function isIdenticalRetry({ draft }: CallRequest, input: JsonObject): boolean {
  return draft.call.retryGroup !== undefined && digestOf(draft.request.action.payload) === digestOf(input);
}

export function isApproved(other: CallRequest): boolean {
  return !['pending', 'rejected'].includes(getCallStatus(other));
}

/**
 * Returns whether a request may quote another call: everyone whom it asks could have been asked about that one too.
 * Calls are only compared within one agent.
 */
export function mayQuoteCall({ approvers }: CallQuestion, other: CallRequest): boolean {
  const theirs = other.draft.call.question.approvers;
  if (approvers === undefined || theirs === undefined) return approvers === theirs;
  const digests = theirs.map((each) => digestOf(each));
  return approvers.every((each) => digests.includes(digestOf(each)));
}

export function toDuplicateWarning(others: readonly CallRequest[], own: CallQuestion): Warning {
  return {
    code: 'possible_duplicate',
    text: warnOfRepeat(others, own),
    ids: others.map(({ requestId }) => requestId),
    approvedIds: others.filter(isApproved).map(getApprovalId),
  };
}

/** Returns the warning that is stored and sent to programs. People read `listDuplicateWarnings` instead. */
export function warnOfRepeat(others: readonly CallRequest[], own: CallQuestion): string {
  if (others.length === 0)
    return 'This repeats an earlier call, which has since been withdrawn or has ended without an effect.';
  const named = selectNamed(others).map(
    (other) => `${quoteCall(other, own)} ${describeState(other)} (action ${other.requestId}).`,
  );
  const more = others.length > MAX_NAMED ? ` ${others.length - MAX_NAMED} more such calls are in this session.` : '';
  return `This may be a reworded repeat. ${named.join(' ')}${more} An approval executes this call too.`;
}

const BY_IMPORTANCE: readonly EarlierCall[] = ['done', 'unknown', 'running', 'open'];

/** Returns the state that matters most to the user. `others` isn't empty. */
export function summarizeEarlier(others: readonly CallRequest[]): EarlierCall {
  const states: string[] = others.map((other) =>
    hasStarted(other) || isRejected(other) ? getCallStatus(other) : 'open',
  );
  return BY_IMPORTANCE.find((state) => states.includes(state)) ?? 'rejected';
}

function isRejected(other: CallRequest): boolean {
  return getCallStatus(other) === 'rejected';
}

/** Puts those that have started first, because they matter most. */
export function selectNamed(others: readonly CallRequest[]): CallRequest[] {
  const newestFirst = others.toSorted((a, b) => b.createdAtMs - a.createdAtMs);
  const started = newestFirst.filter(hasStarted);
  const unstarted = newestFirst.filter((other) => !hasStarted(other));
  return [...started, ...unstarted].slice(0, MAX_NAMED);
}

function quoteCall(other: CallRequest, own: CallQuestion): string {
  const { draft } = other;
  if (!mayQuoteCall(own, other)) return 'A call with other approvers';
  if (isErased(draft.call)) return 'An earlier call';
  const input = Object.entries(redactSecretsIn(getArguments(draft)));
  const quoted = input.map(([name, value]) => `${escapeControls(name)}: ${toEscapedJson(value)}`);
  return input.length === 0
    ? 'A call without arguments'
    : `A call with ${truncateWithEllipsis(quoted.join(', '), MAX_ARGUMENTS_LENGTH)}`;
}

function describeState(other: CallRequest): string {
  const status = getCallStatus(other);
  if (status === 'done') return `was executed on ${formatMinute(other.draft.begunAtMs ?? other.createdAtMs)}`;
  if (status === 'running') return 'is running';
  if (status === 'unknown') return 'may have taken effect';
  if (status === 'rejected') return 'was rejected';
  if (status === 'pending') return 'waits for approval';
  return 'is approved, and has not run yet';
}
