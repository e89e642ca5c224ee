import { AgentSessionCall } from '../../contract/agent/session.ts';
import type { AgentSessionView } from '../../contract/agent/session.ts';
import { codingAgentSessionLedgerRun } from '../../contract/ids.ts';
import type { LedgerEntry } from '../../contract/ledger.ts';
import { omitUndefined } from '../../contract/omit-undefined.ts';
import type { Store } from '../../store/open.ts';

const MAX_CALLS = 200;

/** Returns a session with its latest calls from the ledger, newest first, and the status of their requests. */
export async function viewCodingAgentSession(
  sessionId: string,
  store: Pick<Store, 'agentSessions' | 'ledger' | 'requests'>,
): Promise<AgentSessionView | null> {
  const session = await store.agentSessions.get(sessionId);
  if (session === undefined) return null;
  const entries = await store.ledger.listEntries({
    run: codingAgentSessionLedgerRun(sessionId),
    beforePosition: Number.MAX_SAFE_INTEGER,
    limit: MAX_CALLS,
  });
  const ids = entries.flatMap(({ body }) => (typeof body['request'] === 'string' ? [body['request']] : []));
  const states = ids.length === 0 ? [] : await store.requests.listStates({ ids, limit: MAX_CALLS });
  const statuses = new Map(states.map(({ requestId, question }) => [requestId, question?.approval.status]));
  const calls = entries.flatMap((entry) => toSessionCall(entry, statuses));
  const used = new Set(calls.flatMap(({ result, requestId }) => (result === 'approved' ? [requestId] : [])));
  // An approved call replaces the earlier entry of its request.
  return { ...session, calls: calls.filter(({ result, requestId }) => result !== 'asked' || !used.has(requestId)) };
}

function toSessionCall({ type, time, body }: LedgerEntry, statuses: ReadonlyMap<unknown, unknown>): AgentSessionCall[] {
  const { request: requestId, call, rule, because } = body;
  const { data } = AgentSessionCall.safeParse({
    result: type.replace('call.', ''),
    time,
    call,
    rule,
    because,
    ...omitUndefined({ requestId, status: statuses.get(requestId) }),
  });
  return data === undefined ? [] : [data];
}
