import { Context } from '@temporalio/activity';
import type { RequestMessage } from '../../contract/approval/request-progress.ts';
import type { StoredRequest } from '../../store/approval/requests.ts';
import { readPayload } from '../../lib/read-payload.ts';

const CANCEL: RequestMessage['kind'] = 'cancel';
// Other signals can contain the same payload.
const SIGNALS: ReadonlySet<string> = new Set<RequestMessage['kind']>(['approve', 'reject', 'supersede']);

/**
 * Returns whether the arrival times decide, because a worker received messages late. A rejection in time must win
 * against an approval by default, and a cancellation against later approvals.
 */
export function dependsOnArrivalTimes(
  messages: readonly RequestMessage[],
  existing: StoredRequest | undefined,
): boolean {
  const { status, deadlineMs = Infinity } = existing?.state.question?.approval ?? {};
  if (messages.length > 1 && messages.some(({ kind }) => kind === 'cancel')) return true;
  return status === 'pending' && messages.some(({ atMs }) => atMs >= deadlineMs);
}

/**
 * Replaces the time at which a worker received each message by the time at which it arrived at the server. Of equal
 * messages, the first arrival counts. Messages without an entry in the history keep their time.
 */
export async function replaceWithArrivalTimes(messages: readonly RequestMessage[]): Promise<readonly RequestMessage[]> {
  const { client, info } = Context.current();
  const { workflowId = '', runId } = info.workflowExecution ?? {};
  const { events } = await client.workflow.getHandle(workflowId, runId).fetchHistory();
  const arrivals = new Map<string, number>();
  for (const { eventTime, ...event } of events ?? []) {
    const signaled = SIGNALS.has(event.workflowExecutionSignaledEventAttributes?.signalName ?? '')
      ? event.workflowExecutionSignaledEventAttributes
      : undefined;
    const isCancel = event.workflowExecutionCancelRequestedEventAttributes;
    if (!signaled && !isCancel) continue;
    const payload = await readPayload(client, signaled?.input?.payloads?.[0]).catch(() => undefined);
    const key = signaled ? toMessageKey(signaled.signalName, payload) : CANCEL;
    const { seconds, nanos } = eventTime ?? {};
    if (arrivals.has(key) || seconds === undefined || seconds === null) continue;
    arrivals.set(key, Number(seconds) * 1_000 + Math.floor((nanos ?? 0) / 1e6));
  }
  return messages.map((message) => {
    const key = message.kind === CANCEL ? CANCEL : toMessageKey(message.kind, message.payload);
    return { ...message, atMs: Math.min(message.atMs, arrivals.get(key) ?? Infinity) };
  });
}

/** Returns the same key for equal messages. An unreadable payload cannot be a decision, so it is left out. */
function toMessageKey(name: string | null | undefined, payload: unknown): string {
  try {
    return `${name} ${JSON.stringify(payload)}`;
  } catch {
    return `${name}`;
  }
}
