import { ActivityNotFoundError, type ActivityExecutionDescription, type Client } from '@temporalio/client';
import { ApplicationFailure, TimeoutFailure } from '@temporalio/common';
import type { Draft } from '../contract/dispatch/draft.ts';
import { effectActivityId } from '../contract/ids.ts';
import type { JsonObject } from '../contract/json.ts';
import type { Origin } from '../contract/payload-origin.ts';
import { findGuard } from '../lib/payload-guard.ts';
import { errorMessage } from '../contract/text.ts';
import { looksLikeFailedAction, type AskedAction } from '../../packages/tools/shared/guessed-error.ts';
import { REFUSED_INPUT } from '../../packages/tools/shared/refused-input.ts';
import { isRecord } from '../values/own-value.ts';
import { isNestedTooDeeply, MAX_JSON_DEPTH } from '../values/recordable-json.ts';
import { describeReturnedError } from '../values/returned-error.ts';
import { toStoredValue } from '../kinds/adjustments/stored-value.ts';
import { createOutcomeReader } from './protobuf.ts';
import { isRefusalByWorker, readActivityError } from './sdks.ts';

/** What Temporal knows about one of the user's activities. */
export type AttemptState = { readonly id: string } &
  // `queuedMs` is set once a worker has taken it.
  (
    | { readonly is: 'open'; readonly queuedMs?: number }
    | {
        readonly is: 'completed';
        readonly result: JsonObject;
        readonly returnedError?: string | undefined;
        /** Set if the result only looks like an error. */
        readonly isGuessed?: true;
      }
    // It has completed, but its result can't be decoded.
    | { readonly is: 'unreadable'; readonly message: string }
    // No worker took it in time.
    | { readonly is: 'missed' }
    | {
        readonly is: 'not_started' | 'failed';
        readonly message: string;
        /** Missing if Temporal has closed it without an answer from its worker. */
        readonly type?: string;
        readonly isFinal: boolean;
      }
  );

const CLOSED_BY_TEMPORAL: ReadonlySet<string | undefined> = new Set(['TIMED_OUT', 'TERMINATED', 'CANCELED']);
const DESCRIBE_MS = 5_000;

/**
 * How much longer than its timeout an effect's activity stays open. Temporal can't stop the user's code, and would only
 * discard its result. `readTimeoutMs` subtracts this from activities that are already open, so don't change it.
 */
export const LATE_RESULT_MS = 65 * 60_000;

/** Returns undefined if Temporal has no such activity. An activity for facts has no `action`. */
export async function readAttempt(
  client: Client,
  id: string,
  action?: AskedAction,
  runId?: string,
): Promise<AttemptState | undefined> {
  try {
    const origins: (Origin | undefined)[] = [];
    const handle = createOutcomeReader(client, origins).getHandle(id, runId);
    const described = await client.withDeadline(Date.now() + DESCRIBE_MS, () =>
      handle.describe({ includeOutcome: true }),
    );
    const attempt = await toAttemptState(described, action);
    return refuseKeyless(client, described, origins) ?? (await doubtCopy(client, described, attempt)) ?? attempt;
  } catch (error) {
    if (error instanceof ActivityNotFoundError) return undefined;
    throw error;
  }
}

/**
 * Anyone can answer an activity, even while its real worker runs it. A forged failure would lead to a second attempt, so
 * an answer without the key always leaves the outcome unknown.
 */
function refuseKeyless(
  client: Client,
  { activityId: id, status, scheduleTime, taskQueue, lastWorkerIdentity = '' }: ActivityExecutionDescription,
  origins: readonly (Origin | undefined)[],
): AttemptState | undefined {
  const guard = findGuard(client);
  if (guard === undefined || (status !== 'COMPLETED' && status !== 'FAILED')) return undefined;
  if (scheduleTime !== undefined && scheduleTime.getTime() < guard.sinceMs) return undefined;
  // What Mandate wrote for this activity is its input, which anyone can copy.
  if (origins.length > 0 && origins.every((origin) => origin === 'user')) return undefined;
  guard.onKeylessWorker({ identity: lastWorkerIdentity, taskQueue });
  return { id, is: 'failed', message: KEYLESS_ANSWER, isFinal: true };
}

const KEYLESS_ANSWER = "Mandate refused its worker's answer, because that worker doesn't have the payload key";

/**
 * Anyone can reset an activity, or start another under its ID. That this copy had no effect says nothing about the
 * original, so the outcome is unknown.
 */
async function doubtCopy(
  client: Client,
  described: ActivityExecutionDescription,
  { id, is }: AttemptState,
): Promise<AttemptState | undefined> {
  const guard = findGuard(client);
  if (guard === undefined || (is !== 'missed' && is !== 'not_started')) return undefined;
  if (described.scheduleTime !== undefined && described.scheduleTime.getTime() < guard.sinceMs) return undefined;

  const failure = await described.getOutcomeFailure().catch(() => undefined);
  if ([failure, failure?.cause].some((each) => each instanceof ApplicationFailure && each.type === REFUSED_INPUT))
    return { id, is: 'failed', message: explainRefusal(failure), isFinal: true };
  const others = `ActivityId = ${JSON.stringify(id)} AND RunId != ${JSON.stringify(described.activityRunId)}`;
  const { count } = await client.withDeadline(Date.now() + DESCRIBE_MS, () => client.activity.count(others));
  if (count === 0) return undefined;
  return { id, is: 'failed', message: 'another program has started an activity with its ID', isFinal: true };
}

/** Returns the attempt that determines an action's outcome: one that has completed or is open, or else the last. */
export async function findDecisiveAttempt(
  client: Client,
  draft: Pick<Draft, 'id' | 'digest'> & AskedAction,
): Promise<AttemptState | undefined> {
  let last: AttemptState | undefined;
  // The numbers have no gaps, because an attempt only follows one that Temporal has closed.
  for (let number = 1; ; number += 1) {
    const attempt = await readAttempt(client, effectActivityId(draft, number), draft);
    if (attempt === undefined) return last;
    if (attempt.is === 'open' || hasCompleted(attempt)) return attempt;
    last = attempt;
  }
}

function hasCompleted({ is }: AttemptState): boolean {
  return is === 'completed' || is === 'unreadable';
}

async function toAttemptState(described: ActivityExecutionDescription, action?: AskedAction): Promise<AttemptState> {
  const { activityId: id, activityType, status, lastStartedTime, lastWorkerIdentity } = described;
  if (status === 'COMPLETED') return readResult(described, action);
  if (status !== 'FAILED' && !CLOSED_BY_TEMPORAL.has(status)) return toOpenState(described);

  const failure = await described.getOutcomeFailure().catch(() => new Error(UNDECODABLE_ERROR));
  const wasTaken = status === 'FAILED' || (lastStartedTime ?? lastWorkerIdentity) !== undefined;
  // Another attempt follows, so missing fields aren't enough.
  if (!wasTaken && failure instanceof TimeoutFailure && failure.timeoutType === 'SCHEDULE_TO_START')
    return { id, is: 'missed' };
  if (status !== 'FAILED') {
    const message =
      status === 'TIMED_OUT' ? "its worker didn't answer in time" : 'it was cancelled or terminated in Temporal';
    return { id, is: wasTaken ? 'failed' : 'not_started', message, isFinal: true };
  }

  const { type, nonRetryable } = failure instanceof ApplicationFailure ? failure : {};
  const isFinal = nonRetryable === true || hasEndedLate(described);
  const error = { message: errorMessage(failure), type: type ?? '' };
  if (isRefusalByWorker({ ...error, stack: failure?.stack ?? '' }, activityType))
    return { id, is: 'not_started', message: explainRefusal(failure), isFinal };
  return { id, is: 'failed', ...error, isFinal };
}

/** Python only says "Failed decoding arguments", and names the field in the last cause. */
function explainRefusal(failure: Error | undefined): string {
  const message = errorMessage(failure);
  if (!(failure?.cause instanceof Error)) return message;
  const cause = explainRefusal(failure.cause);
  return message.includes(cause) ? message : `${message}: ${cause}`;
}

function toOpenState({ activityId: id, scheduleTime, lastStartedTime }: ActivityExecutionDescription): AttemptState {
  if (scheduleTime === undefined || lastStartedTime === undefined) return { id, is: 'open' };
  return { id, is: 'open', queuedMs: lastStartedTime.getTime() - scheduleTime.getTime() };
}

/** A lookup may record a late failure as the outcome, so an executor that is still running mustn't retry it. */
function hasEndedLate(described: ActivityExecutionDescription): boolean {
  const { lastStartedTime, closeTime } = described;
  if (lastStartedTime === undefined || closeTime === undefined) return false;
  return closeTime.getTime() - lastStartedTime.getTime() > (readTimeoutMs(described) ?? Infinity);
}

/** Returns undefined for an activity that closes at its timeout: one for facts, or one that 0.7.0 has started. */
function readTimeoutMs({ startToCloseTimeoutMs = 0 }: ActivityExecutionDescription): number | undefined {
  return startToCloseTimeoutMs > LATE_RESULT_MS ? startToCloseTimeoutMs - LATE_RESULT_MS : undefined;
}

const UNDECODABLE_ERROR = "Mandate can't decode its error. Give your worker the same codec and keys as Mandate";

async function readResult(described: ActivityExecutionDescription, action?: AskedAction): Promise<AttemptState> {
  const id = described.activityId;
  try {
    const returned: unknown = await described.getResult();
    if (isNestedTooDeeply(returned))
      return { id, is: 'unreadable', message: `it's nested more than ${MAX_JSON_DEPTH} levels deep` };
    const value = toStoredValue(returned ?? {});
    const result = isRecord(value) ? value : { result: value };
    // In 0.7.0, any result was a success, and a lookup after a restore has to find the same outcome.
    const returnedError = readTimeoutMs(described) === undefined ? undefined : readActivityError(result);
    // Likewise, 0.8.0 didn't guess. Its activities have no summary.
    const mayGuess = action !== undefined && Boolean(described.rawInfo.userMetadata?.summary);
    if (returnedError === undefined && mayGuess && looksLikeFailedAction(result, action)) {
      const text = typeof value === 'object' ? describeReturnedError(result) : String(value);
      return { id, is: 'completed', result, returnedError: text, isGuessed: true };
    }
    return { id, is: 'completed', result, returnedError };
  } catch (error) {
    return { id, is: 'unreadable', message: errorMessage(error) };
  }
}
