import { AgentSessionCall } from '../../contract/agent/session.ts';
import type { AgentSessionView } from '../../contract/agent/session.ts';
import { codingAgentSessionLedgerRun } from '../../contract/ids.ts';
import type { LedgerEntry } from '../../contract/ledger.ts';
import { omitUndefined } from '../../contract/omit-undefined.ts';
import { truncate } from '../../contract/text.ts';
import type { RequestState } from '../../policy/approval/request-state.ts';
import { redactSecrets } from '../../policy/secrets.ts';
import type { Store } from '../../store/open.ts';

const MAX_CALLS = 200;
const MAX_OUTPUT_LENGTH = 200;

/** Returns a session with its latest calls from the ledger, newest first, and the status of their requests. */
export async function viewCodingAgentSession(
  sessionId: string,
  store: Pick<Store, 'agentSessions' | 'ledger' | 'requests'>,
): Promise<AgentSessionView | null> {
  const session = await store.agentSessions.get(sessionId);
  if (session === undefined) return null;
  const all = await store.ledger.listEntries({
    run: codingAgentSessionLedgerRun(sessionId),
    beforePosition: Number.MAX_SAFE_INTEGER,
    // The session also has the entries of each call's action.
    limit: MAX_CALLS * 10,
  });
  const entries = all.filter(({ type }) => type.startsWith('call.')).slice(0, MAX_CALLS);
  const ids = entries.flatMap(({ body }) => (typeof body['request'] === 'string' ? [body['request']] : []));
  const states = ids.length === 0 ? [] : await store.requests.listStates({ ids, limit: MAX_CALLS });
  const statuses = new Map(states.map(({ requestId, question, draft }) => [requestId, describeState(question, draft)]));
  const calls = entries.flatMap((entry) => toSessionCall(entry, statuses));
  const used = new Set(
    calls.flatMap(({ result, requestId }) => (result === 'approved' || result === 'allowed' ? [requestId] : [])),
  );
  // An approved call replaces the earlier entry of its request.
  return { ...session, calls: calls.filter(({ result, requestId }) => result !== 'asked' || !used.has(requestId)) };
}

function describeState(question: RequestState['question'], draft: RequestState['draft']): object {
  const result = draft?.receipt?.['result'];
  const output = draft?.error ?? (result === undefined || typeof result === 'string' ? result : JSON.stringify(result));
  return omitUndefined({
    status: question?.approval.status,
    draftStatus: draft?.status,
    output: output && truncate(redactSecrets(output), MAX_OUTPUT_LENGTH),
  });
}

function toSessionCall({ type, time, body }: LedgerEntry, statuses: ReadonlyMap<unknown, object>): AgentSessionCall[] {
  const { request: requestId, call, rule, because } = body;
  const { data } = AgentSessionCall.safeParse({
    result: type.replace('call.', ''),
    time,
    call,
    rule,
    because,
    ...omitUndefined({ requestId }),
    ...statuses.get(requestId),
  });
  return data === undefined ? [] : [data];
}
