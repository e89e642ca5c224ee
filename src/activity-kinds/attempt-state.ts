import { ActivityNotFoundError, type ActivityExecutionDescription, type Client } from '@temporalio/client';
import { ApplicationFailure, TimeoutFailure } from '@temporalio/common';
import type { Draft } from '../contract/dispatch/draft.ts';
import { effectActivityId } from '../contract/ids.ts';
import type { Json, JsonObject } from '../contract/json.ts';
import { validateIntegerSize } from '../contract/large-integer.ts';
import { errorMessage } from '../contract/text.ts';
import { isRecord } from '../values/own-value.ts';
import { toStoredValue } from '../kinds/adjustments/stored-value.ts';

/** What Temporal knows about one of the user's activities. */
export type AttemptState = { readonly id: string } & (
  | { readonly is: 'open' }
  | { readonly is: 'completed'; readonly result: JsonObject }
  // It has completed, but its result can't be decoded.
  | { readonly is: 'unreadable'; readonly message: string }
  // No worker took it in time.
  | { readonly is: 'missed' }
  | {
      readonly is: 'not_started' | 'failed';
      readonly message: string;
      readonly type: string;
      readonly isFinal: boolean;
    }
);

const CLOSED_BY_TEMPORAL: ReadonlySet<string | undefined> = new Set(['TIMED_OUT', 'TERMINATED', 'CANCELED']);
const DESCRIBE_MS = 5_000;

/** Returns undefined if Temporal has no such activity. */
export async function readAttempt(client: Client, id: string): Promise<AttemptState | undefined> {
  try {
    const handle = client.activity.getHandle(id);
    const described = await client.withDeadline(Date.now() + DESCRIBE_MS, () =>
      handle.describe({ includeOutcome: true }),
    );
    return await toAttemptState(described);
  } catch (error) {
    if (error instanceof ActivityNotFoundError) return undefined;
    throw error;
  }
}

/** Returns the attempt that determines an action's outcome: one that has completed or is open, or else the last. */
export async function findDecisiveAttempt(
  client: Client,
  draft: Pick<Draft, 'id' | 'digest'>,
): Promise<AttemptState | undefined> {
  let last: AttemptState | undefined;
  // The numbers have no gaps, because an attempt only follows one that Temporal has closed.
  for (let number = 1; ; number += 1) {
    const attempt = await readAttempt(client, effectActivityId(draft, number));
    if (attempt === undefined) return last;
    if (attempt.is === 'open' || hasCompleted(attempt)) return attempt;
    last = attempt;
  }
}

/** Returns why nobody can say that an action didn't happen. It needs no settings, which may have changed since. */
export async function explainPossibleEffect(
  client: Client,
  draft: Pick<Draft, 'id' | 'digest'>,
): Promise<string | undefined> {
  const attempt = await findDecisiveAttempt(client, draft);
  if (attempt?.is === 'open')
    return `The action may still happen, because its Temporal activity ${attempt.id} hasn't ended. Try again once it has finished or timed out.`;
  return attempt && hasCompleted(attempt)
    ? `The action happened: its Temporal activity ${attempt.id} has completed.`
    : undefined;
}

function hasCompleted({ is }: AttemptState): boolean {
  return is === 'completed' || is === 'unreadable';
}

async function toAttemptState(described: ActivityExecutionDescription): Promise<AttemptState> {
  const { activityId: id, activityType, status, lastStartedTime, lastWorkerIdentity } = described;
  if (status === 'COMPLETED') return readResult(described);
  if (status !== 'FAILED' && !CLOSED_BY_TEMPORAL.has(status)) return { id, is: 'open' };

  const failure = await described.getOutcomeFailure().catch(() => new Error(UNDECODABLE_ERROR));
  const wasTaken = status === 'FAILED' || (lastStartedTime ?? lastWorkerIdentity) !== undefined;
  // Another attempt follows, so missing fields aren't enough.
  if (!wasTaken && failure instanceof TimeoutFailure && failure.timeoutType === 'SCHEDULE_TO_START')
    return { id, is: 'missed' };
  if (status !== 'FAILED') {
    const message =
      status === 'TIMED_OUT' ? "its worker didn't answer in time" : 'it was cancelled or terminated in Temporal';
    return { id, is: wasTaken ? 'failed' : 'not_started', message, type: '', isFinal: true };
  }

  const { type, nonRetryable } = failure instanceof ApplicationFailure ? failure : {};
  const error = { message: errorMessage(failure), type: type ?? '', isFinal: nonRetryable === true };
  return { id, is: isRefusalByWorker(error, activityType) ? 'not_started' : 'failed', ...error };
}

const UNDECODABLE_ERROR = "Mandate can't decode its error. Give your worker the same codec and keys as Mandate";

async function readResult(described: ActivityExecutionDescription): Promise<AttemptState> {
  const id = described.activityId;
  try {
    const value = omitRoundedIntegers(toStoredValue((await described.getResult()) ?? {}));
    return { id, is: 'completed', result: isRecord(value) ? value : { result: value } };
  } catch (error) {
    return { id, is: 'unreadable', message: errorMessage(error) };
  }
}

/** Decoding has rounded a 64-bit ID, so it could name another payment. */
function omitRoundedIntegers(result: Json): Json {
  const isRounded = (value: unknown): boolean => typeof value === 'number' && validateIntegerSize(value) !== undefined;
  return JSON.parse(
    JSON.stringify(result, (_name, value: unknown) => (isRounded(value) ? '(an integer above 2^53)' : value)),
  ) as Json;
}

/** Recognizes the errors that MandatePlugin and the TypeScript and Python SDKs report instead of calling an activity. */
function isRefusalByWorker({ type, message }: Record<'type' | 'message', string>, activity: string): boolean {
  if (type === 'Mandate.notStarted') return true;
  if (type === 'NotFoundError') return message.startsWith(`Activity function ${activity} `);
  if (type === '' && message === 'Failed decoding arguments') return true;
  return message.startsWith(`Failed to parse activity args for activity ${activity}:`);
}
