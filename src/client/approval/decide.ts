import {
  WorkflowNotFoundError,
  WorkflowUpdateFailedError,
  WorkflowUpdateRPCTimeoutOrCancelledError,
  type Client,
} from '@temporalio/client';
import { ApplicationFailure } from '@temporalio/common';
import { newId } from '../../lib/new-id.ts';
import { parseDecision, type IncomingDecision } from '../../contract/approval/decision.ts';
import type { DecisionAnswer, InboxItem } from '../../contract/approval/request.ts';
import type { ApprovalStatus } from '../../contract/approval/terms.ts';
import { sha256Hex } from '../../contract/canonical.ts';
import { createClosedRequestAnswer, answerLateDecision } from '../../policy/approval/request-state.ts';
import { findLargeInteger } from '../../contract/large-integer.ts';
import { GRPC, getGrpcCode } from '../../lib/grpc-status.ts';
import { retry } from '../../lib/retry.ts';
import { signals, updates } from '../../workflows/messages.ts';
import { MandateError } from '../error.ts';
import { explainMissingServer } from '../unavailable.ts';
import { lookUpRequest, findRequestWorkflow } from './look-up-request.ts';

/**
 * The result of a decision. `Recorded` means that no worker answered in time: the decision is stored and will be
 * judged when a worker runs. Check the request later.
 */
export type DecisionOutcome = DecisionAnswer | { readonly outcome: 'Recorded'; readonly status: ApprovalStatus };

/** Timeouts for an answer, in milliseconds. */
interface DecisionTimeouts {
  /** Then the decision is sent as a signal, which needs no worker. */
  readonly answerMs: number;
  /** Then the request is checked once more, since the worker was probably only busy. */
  readonly lookMs: number;
}

const DEFAULT_TIMEOUTS: DecisionTimeouts = { answerMs: 5_000, lookMs: 5_000 };

// Random delays spread retries, because Temporal rejects more than ten parallel updates per workflow.
const MAX_RETRY_DELAY_MS = 300;
const PAUSES = { minTimeout: MAX_RETRY_DELAY_MS / 2, factor: 1, randomize: true };

/** Sends a decision and returns its result. Throws `UnknownRequest`, or the reason if the request was refused. */
export async function sendDecision(
  client: Client,
  requestId: string,
  decision: IncomingDecision,
  { answerMs, lookMs }: DecisionTimeouts = DEFAULT_TIMEOUTS,
): Promise<DecisionOutcome> {
  // The same id for the update and the signal, so that the decision counts once.
  const decisionId = decision.decisionId ?? newId();
  const fetchInboxItem = (): Promise<InboxItem> => lookUpRequest(client, requestId);
  // Without a deadline, Temporal's client would try a missing server for 20 seconds.
  const request = await client
    .withDeadline(Date.now() + answerMs + lookMs, () => findRequestWorkflow(client, requestId))
    .catch((error: unknown) => {
      if (error instanceof MandateError && error.type === 'UnknownRequest') return undefined;
      throw (
        explainMissingServer(error, 'Your decision was not recorded. Check the server, then decide again.') ?? error
      );
    });
  // Temporal deletes ended workflows after the retention of the namespace. The database keeps their requests.
  if (request === undefined) return createClosedRequestAnswer(await fetchInboxItem());
  const sent = { ...decision, decisionId };
  const asJson = JSON.stringify(sent);
  // Invalid decisions are not sent, because Temporal limits the size of messages.
  const read = parseDecision(JSON.parse(asJson));
  if (!read.ok) return createInvalidDecisionAnswer(read.message, (await fetchInboxItem()).status);
  const large = findLargeInteger(decision.edits);
  if (large !== undefined)
    return createInvalidDecisionAnswer(`edits.${large.path}: ${large.message}`, (await fetchInboxItem()).status);
  // The id covers the whole decision, because a different decision must not receive the answer of an earlier one.
  const updateId = `decide/${sha256Hex(asJson)}`;
  const sendDecisionUpdate = (withinMs: number): Promise<UpdateResult> =>
    retryUpdateWhileOverloaded(client, withinMs, () =>
      request.executeUpdate<DecisionAnswer, [IncomingDecision]>(updates.decide.name, { updateId, args: [sent] }),
    );

  const first = await sendDecisionUpdate(answerMs);
  if (typeof first === 'object' && 'refused' in first)
    return createInvalidDecisionAnswer(first.refused, (await fetchInboxItem()).status);
  if (first === 'ended') return createClosedRequestAnswer(await fetchInboxItem());
  if (first !== 'unanswered') return first;

  const { verdict, ...rest } = decision;
  try {
    await request.signal(signals[verdict].name, { ...rest, decisionId });
  } catch (error) {
    // The update may have been executed although no answer arrived, and may have ended the request.
    if (error instanceof WorkflowNotFoundError) return findOutcomeInEndedRequest(await fetchInboxItem(), decision);
    throw error;
  }
  // The signal is queued before this update, which therefore returns the result of the same decision.
  try {
    const second = await sendDecisionUpdate(lookMs);
    if (second === 'ended') return findOutcomeInEndedRequest(await fetchInboxItem(), decision);
    if (second !== 'unanswered' && !('refused' in second)) return second;
  } catch {
    // The result is unknown, but the decision is stored.
  }
  return { outcome: 'Recorded', status: 'pending' };
}

type UpdateResult = DecisionAnswer | { readonly refused: string } | 'ended' | 'unanswered';

async function retryUpdateWhileOverloaded(
  client: Client,
  timeoutMs: number,
  sendUpdate: () => Promise<DecisionAnswer>,
): Promise<UpdateResult> {
  const giveUpAt = Date.now() + timeoutMs;
  const isOverloaded = (error: unknown): boolean => getGrpcCode(error) === GRPC.RESOURCE_EXHAUSTED;
  try {
    return await retry(() => client.connection.withDeadline(giveUpAt, sendUpdate), {
      ...PAUSES,
      shouldRetry: (error) => isOverloaded(error) && Date.now() + MAX_RETRY_DELAY_MS < giveUpAt,
    });
  } catch (error) {
    if (error instanceof WorkflowNotFoundError) return 'ended';
    if (error instanceof WorkflowUpdateFailedError)
      return isEndedDuringUpdate(error) ? 'ended' : { refused: (error.cause ?? error).message };
    if (error instanceof WorkflowUpdateRPCTimeoutOrCancelledError || isOverloaded(error)) return 'unanswered';
    // Temporal responds like this while the workflow task fails, which is temporary.
    if (getGrpcCode(error) === GRPC.FAILED_PRECONDITION) return 'unanswered';
    throw error;
  }
}

/** Returns whether the workflow ended before it finished an accepted update. */
function isEndedDuringUpdate({ cause }: WorkflowUpdateFailedError): boolean {
  return cause instanceof ApplicationFailure && cause.type === 'AcceptedUpdateCompletedWorkflow';
}

function createInvalidDecisionAnswer(message: string, status: ApprovalStatus): DecisionAnswer {
  return { outcome: 'Invalid', status, message };
}

/** Returns the result from the votes of a request that has ended. */
function findOutcomeInEndedRequest(item: InboxItem, { by, verdict }: IncomingDecision): DecisionOutcome {
  return by === undefined ? { outcome: 'Recorded', status: item.status } : answerLateDecision(item, by, verdict);
}
