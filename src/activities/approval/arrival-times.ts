import { Context } from '@temporalio/activity';
import type { temporal } from '@temporalio/proto';
import type { RequestMessage } from '../../contract/approval/request-progress.ts';
import { toUnknownSignal, VERDICT_OF_SIGNAL } from '../../contract/approval/signal-names.ts';
import type { StoredRequest } from '../../store/approval/requests.ts';
import { readPayload } from '../../lib/read-payload.ts';
import { joinArguments } from '../../contract/message-arguments.ts';

type HistoryEvent = temporal.api.history.v1.IHistoryEvent;

const CANCEL: RequestMessage['kind'] = 'cancel';
// Other signals can contain the same payload.
const KIND_OF_SIGNAL = new Map<string, RequestMessage['kind']>([...VERDICT_OF_SIGNAL, ['supersede', 'supersede']]);

/**
 * Returns whether the arrival times decide, because a worker received messages late. A rejection in time must win
 * against an approval by default, and a cancellation against later approvals. Decisions that the run has passed take
 * their place among the others.
 */
export function dependsOnArrivalTimes(
  messages: readonly RequestMessage[],
  existing: StoredRequest | undefined,
  hasPassed: boolean,
): boolean {
  const { status, deadlineMs = Infinity } = existing?.state.question?.approval ?? {};
  if (messages.length > 1 && messages.some(({ kind }) => kind === 'cancel')) return true;
  if (hasPassed && messages.some(({ kind }) => kind === CANCEL || KIND_OF_SIGNAL.has(kind))) return true;
  return status === 'pending' && messages.some(({ atMs }) => atMs >= deadlineMs);
}

/**
 * Replaces the time at which a worker received each message by the time at which it arrived at the server. Of equal
 * messages, the first arrival counts. Messages without an entry in the history keep their time.
 */
export async function replaceWithArrivalTimes(messages: readonly RequestMessage[]): Promise<readonly RequestMessage[]> {
  const { client } = Context.current();
  const arrivals = new Map<string, number>();
  for (const event of await fetchOwnHistory()) {
    const signaled = event.workflowExecutionSignaledEventAttributes;
    if (!signaled && !event.workflowExecutionCancelRequestedEventAttributes) continue;
    const reading = (signaled?.input?.payloads ?? []).map((each) => readPayload(client, each).catch(() => undefined));
    const payload = joinArguments(await Promise.all(reading));
    const key = signaled ? toSignalKey(signaled.signalName ?? '', payload) : CANCEL;
    if (!arrivals.has(key)) arrivals.set(key, readEventTime(event));
  }
  return messages.map((message) => {
    const key = message.kind === CANCEL ? CANCEL : toMessageKey(message.kind, message.payload);
    return { ...message, atMs: Math.min(message.atMs, arrivals.get(key) ?? Infinity) };
  });
}

/**
 * Returns when each decision in the history of a run arrived at the server, in order. A reset repeats signals without
 * their times, so these are undefined.
 */
export async function listDecisionArrivals(): Promise<(number | undefined)[]> {
  const arrivals: (number | undefined)[] = [];
  let isRepeating = false;
  for (const event of await fetchOwnHistory()) {
    // Only a reset gives a failed workflow task a new execution.
    if (event.workflowTaskFailedEventAttributes?.newRunId) isRepeating = true;
    if (event.workflowTaskScheduledEventAttributes) isRepeating = false;
    if (VERDICT_OF_SIGNAL.has(event.workflowExecutionSignaledEventAttributes?.signalName ?? ''))
      arrivals.push(isRepeating ? undefined : readEventTime(event));
  }
  return arrivals;
}

async function fetchOwnHistory(): Promise<HistoryEvent[]> {
  const { client, info } = Context.current();
  const { workflowId = '', runId } = info.workflowExecution ?? {};
  const { events } = await client.workflow.getHandle(workflowId, runId).fetchHistory();
  return events ?? [];
}

function readEventTime({ eventTime }: HistoryEvent): number {
  return Number(eventTime?.seconds ?? Infinity) * 1_000 + Math.floor((eventTime?.nanos ?? 0) / 1e6);
}

function toSignalKey(name: string, payload: unknown): string {
  const kind = KIND_OF_SIGNAL.get(name);
  return kind === undefined ? toMessageKey('unknown', toUnknownSignal(name, payload)) : toMessageKey(kind, payload);
}

/** Returns the same key for equal messages. An unreadable payload cannot be a decision, so it is left out. */
function toMessageKey(name: string, payload: unknown): string {
  try {
    return `${name} ${JSON.stringify(payload)}`;
  } catch {
    return name;
  }
}
