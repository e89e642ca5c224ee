import { AgentSessionCall, type AgentSessionView } from '../contract/agent/session.ts';
import { isHookCall } from '../contract/dispatch/subject.ts';
import { codingAgentSessionLedgerRun, toAnswerId } from '../contract/ids.ts';
import type { LedgerEntry } from '../contract/ledger.ts';
import { getLoggedCallId } from '../policy/call/logged-call.ts';
import { omitUndefined } from '../values/omit-undefined.ts';
import { truncate } from '../contract/text.ts';
import type { RequestState } from '../policy/approval/request-state.ts';
import { getArguments, getTool } from '../policy/call/call-request.ts';
import { redactSecrets } from '../values/secrets.ts';
import type { Store } from '../store/open.ts';
import { summarizeCall } from '../kinds/tool-call.ts';

const MAX_CALLS = 200;
const MAX_OUTPUT_LENGTH = 200;

/** Returns a session with its latest calls from the ledger, newest first, and the status of their requests. */
export async function viewCodingAgentSession(
  sessionId: string,
  store: Pick<Store, 'agentSessions' | 'ledger' | 'requests'>,
  maxCalls = MAX_CALLS,
): Promise<AgentSessionView | null> {
  const session = await store.agentSessions.get(sessionId);
  if (session === undefined) return null;
  const entries = await listSessionEntries(sessionId, store, maxCalls);
  return { ...session, calls: entries.map(({ call }) => call) };
}

interface SessionEntry {
  /** For a denied call, this is also its ID in the call log. */
  readonly id: string;
  readonly call: AgentSessionCall;
  readonly state: RequestState | undefined;
}

/** Returns a session's latest calls with their requests, newest first. */
export async function listSessionEntries(
  sessionId: string,
  store: Pick<Store, 'ledger' | 'requests'>,
  maxCalls = MAX_CALLS,
): Promise<SessionEntry[]> {
  const run = codingAgentSessionLedgerRun(sessionId);
  const all = await store.ledger.listEntries({
    run,
    beforePosition: Number.MAX_SAFE_INTEGER,
    // The session also has the entries of each call's action.
    limit: maxCalls * 10,
  });
  const entries = all.filter(({ type }) => type.startsWith('call.') && type !== 'call.answered').slice(0, maxCalls);
  const entriesById = new Map(all.map((entry) => [entry.entryId, entry]));
  const ids = entries.flatMap(({ body }) => (typeof body['request'] === 'string' ? [body['request']] : []));
  const states = await store.requests.listStates({ ids, limit: maxCalls });
  const statesById = new Map<unknown, RequestState>(states.map((state) => [state.requestId, state]));
  const calls = entries.flatMap((entry) => {
    const answer = entriesById.get(toAnswerId(entry.entryId));
    const state = statesById.get(entry.body['request']);
    const call = toSessionCall(entry, state, answer);
    return call === undefined ? [] : { id: getLoggedCallId(entry), call, state };
  });
  const used = new Set<string | undefined>(
    calls.flatMap(({ call: { result, requestId = [] } }) =>
      result === 'approved' || result === 'allowed' ? requestId : [],
    ),
  );
  // An approved call replaces the earlier entry of its request.
  return calls.filter(({ call }) => call.result !== 'asked' || !used.has(call.requestId));
}

/** Returns the title of an edited call. The ledger's entry about asking has the call as the model made it. */
function describeEditedCall({ question, draft }: RequestState): string | undefined {
  if (question?.subject.context['titleBeforeEdit'] !== undefined) return draft?.call?.question.title;
  // Up to 0.2.0, an edit left the title as it was. The only edit of a hook's call is how long its approval lasts.
  const isEdited = draft?.edited !== undefined && draft.request.action.target['client'] === undefined;
  return isEdited ? summarizeCall(getTool(draft), getArguments(draft)) : undefined;
}

function describeState(state: RequestState): object {
  const { question, draft } = state;
  const result = draft?.receipt?.['result'];
  const output = draft?.error ?? (result === undefined || typeof result === 'string' ? result : JSON.stringify(result));
  return omitUndefined({
    call: describeEditedCall(state),
    status: question?.approval.status,
    approvedBy: question?.approval.status === 'approved' ? question.approval.approvals.map(({ by }) => by) : undefined,
    draftStatus: draft?.status,
    isFromHook: draft === undefined || isHookCall(draft.request.action) ? true : undefined,
    output: output && truncate(redactSecrets(output), MAX_OUTPUT_LENGTH),
  });
}

/**
 * Returns the call in a ledger entry of a session. `state` is that of the entry's request, and `answer` the entry that
 * follows a question in the terminal.
 */
export function toSessionCall(
  { type, time, body }: LedgerEntry,
  state?: RequestState,
  answer?: LedgerEntry,
): AgentSessionCall | undefined {
  const { request: requestId, call, rule, because, grounds, askedIn } = body;
  return AgentSessionCall.safeParse({
    result: type.replace('call.', ''),
    time,
    call,
    rule,
    because,
    ...omitUndefined({ grounds, requestId, askedIn, hasRun: answer?.body['hasRun'] }),
    ...(state && describeState(state)),
  }).data;
}

/** Returns an action as the call of its session, or undefined for the action of another kind. */
export function describeCallAction(state: RequestState, time: string): AgentSessionCall | undefined {
  const { requestId, question, draft } = state;
  if (draft?.call === undefined) return undefined;
  const { rule, because, grounds } = draft.call;
  const claimed = question === undefined ? 'allowed' : 'approved';
  const result = draft.begunAtMs === undefined ? 'asked' : claimed;
  return {
    result,
    time,
    call: draft.call.question.title,
    rule,
    because,
    requestId,
    ...omitUndefined({ grounds }),
    ...describeState(state),
  };
}
