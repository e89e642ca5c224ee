import { Context } from '@temporalio/activity';
import { ApplicationFailure } from '@temporalio/common';
import { HELD, isFinal } from '../activity.ts';
import { askOnce, withdrawQuietly } from '../ask.ts';
import { AccessError, CallError, classifyFailure } from '../errors.ts';
import { addNote } from '../hosts/results.ts';
import { explain, OutageError } from '../outage.ts';
import { findEffect } from '../outcome.ts';
import { runCall, type ModelCall } from '../own-host.ts';
import { abortAfter, evaluate } from '../values.ts';
import { setActivityActionId } from './action-id.ts';
import { readActivityCall, type PluginCall } from './activity-call.ts';
import type { OpenRequests } from './open-requests.ts';
import { DEFAULT_POLL_SECONDS, type PluginOptions } from './options.ts';
import { findOwnError, rememberOwnError } from './own-error.ts';
import {
  ACTION_ID_PREFIX,
  FAILURE_PREFIX,
  NOT_STARTED_FAILURE,
  WAIT_SUFFIX,
  WAITING_FAILURE,
  WITHDRAW_SUFFIX,
  type WaitOrder,
} from './protocol.ts';
import { Heartbeats } from './timeouts.ts';

type Activity = (...args: unknown[]) => Promise<unknown>;
type Options = PluginOptions<never>;

// Mandate may need 15 seconds to open a request.
const ANSWER_SECONDS = 30;
// Without a turn, all waiting activities would start together, and all but one would make their workflows back off.
const TURN_SECONDS = 5;
const UNCONFIRMED_RETRY =
  'Not confirmed. Mandate is unavailable, and an earlier attempt of this activity may have taken effect. Do not try it in another way.';
const ACTION_CANNOT_WAIT =
  "MandatePlugin also governs this activity, and would make it wait. Run the kind's task queue on a worker without the plugin.";

/** Returns the governed activity, and the two with which its workflow waits and withdraws the request. */
export function governActivity(
  name: string,
  activity: Activity,
  given: Options,
  requests: OpenRequests,
): Record<string, Activity> {
  // The members of an activity tell the SDK how to decode its arguments.
  const define = (run: (each: PluginCall) => Promise<unknown>): Activity =>
    Object.assign(async (...args: unknown[]) => run(readActivityCall(name, args, given)), activity);
  return {
    [name]: define((each) => executeActivity(each, activity, given, requests)),
    [name + WAIT_SUFFIX]: define((each) => pollRequest(each, requests)),
    [name + WITHDRAW_SUFFIX]: define(withdrawRequest),
  };
}

async function executeActivity(
  activityCall: PluginCall,
  activity: Activity,
  given: Options,
  requests: OpenRequests,
): Promise<unknown> {
  const { call, callId, options, toArgs } = activityCall;
  requests.delete(callId);
  const context = Context.current();
  const { startToCloseTimeoutMs } = context.info;
  // A permission that arrives after the timeout is given back, because the workflow has gone on.
  const timeout = startToCloseTimeoutMs > 0 ? [abortAfter(Math.min(startToCloseTimeoutMs, 2 ** 31 - 1))] : [];
  const signal = AbortSignal.any([context.cancellationSignal, ...timeout]);
  const heartbeats = new Heartbeats(context);
  heartbeats.beforeActivity();
  const thrown: unknown[] = [];
  let hasStarted = false;
  const run = async (input: unknown, actionId: string): Promise<unknown> => {
    heartbeats.stop();
    hasStarted = true;
    setActivityActionId(actionId);
    try {
      return await activity(...toArgs(input));
    } catch (error) {
      thrown.push(error);
      throw error;
    } finally {
      heartbeats.afterActivity();
    }
  };
  try {
    const finished = await runCall({ ...call, signal } as ModelCall<unknown>, run, options);
    return given.forModel === true ? addNote(finished) : finished.result;
  } catch (error) {
    // The activity's own error keeps its type, so that retry policies and compensations work as before.
    if (thrown.length > 0) throwOwnError(callId, thrown[0]);
    context.cancellationSignal.throwIfAborted();
    if (!(error instanceof CallError)) throw error;
    if (!hasStarted && context.info.activityId.startsWith(ACTION_ID_PREFIX)) await refuseAction(error, options);
    const earlier = error.status === 'unknown' ? await findOwnError(context, callId) : undefined;
    if (earlier !== undefined) {
      context.log.warn(`Mandate: this retry executes nothing, and repeats the last error. ${error.message}`);
      throwOwnError(callId, earlier);
    }
    if (error.status === 'waiting' && error.actionId !== undefined) requests.add(activityCall, error.actionId);
    return refuseActivity(error, activityCall, given);
  } finally {
    heartbeats.stop();
  }
}

function throwOwnError(callId: string, error: unknown): never {
  rememberOwnError(Context.current(), callId, error);
  throw error;
}

/** The executor doesn't wait for a second approval, and would take a returned message for a success. */
async function refuseAction({ status, actionId, message }: CallError, options: PluginCall['options']): Promise<never> {
  const reason = status === 'waiting' ? ACTION_CANNOT_WAIT : message;
  if (status === 'waiting' && actionId !== undefined)
    await withdrawQuietly(options, actionId, { session: String(evaluate(options.session)), reason });
  throw ApplicationFailure.create({
    message: reason,
    type: NOT_STARTED_FAILURE,
    nonRetryable: status !== 'unreachable',
  });
}

function refuseActivity(error: CallError, { callId, canWait }: PluginCall, given: Options): unknown {
  const { status } = error;
  const { log, info } = Context.current();
  const message = status === 'unreachable' && info.attempt > 1 ? UNCONFIRMED_RETRY : error.message;
  if (HELD.includes(status)) {
    log[status === 'waiting' ? 'info' : 'warn'](`Mandate: ${message}`);
    const order: WaitOrder = { callId, maxPollSeconds: given.maxPollSeconds ?? DEFAULT_POLL_SECONDS };
    // If no workflow waits, the activity's own retry policy does.
    const waiting = { type: WAITING_FAILURE, nonRetryable: canWait, details: [order] };
    throw ApplicationFailure.create({ message, category: 'BENIGN', ...waiting });
  }
  const nonRetryable = isFinal(error);
  if (nonRetryable && given.forModel === true) return message;
  if (status !== 'done') throw ApplicationFailure.create({ message, type: FAILURE_PREFIX + status, nonRetryable });
  // A failure would make the workflow compensate, or repeat, what has happened.
  log.warn(`Mandate: ${message}`);
  return undefined;
}

/** Fails, and so is retried, until the activity can run or has been refused. It claims nothing. */
async function pollRequest(activityCall: PluginCall, requests: OpenRequests): Promise<void> {
  const { call, callId, options } = activityCall;
  requests.renew(callId);
  const answer = await askOnce({ ...options, retrySeconds: 0 }, call, ANSWER_SECONDS, TURN_SECONDS).catch(
    (error: unknown) => {
      if (error instanceof AccessError || error instanceof OutageError) keepWaiting(explain(error));
    },
  );
  // The activity itself reports any other error.
  if (answer === undefined) return;
  const { status, id = '', message = '', cause, edits } = answer;
  if (status === 'waiting' || status === 'ready') requests.add(activityCall, id);
  if (status === 'unknown' && (await findEffect(options, call, { id, edits })) !== undefined) return;
  const lacksFacts = status === 'failed' && cause !== undefined && classifyFailure(options, cause) !== 'final';
  if (HELD.includes(status) || lacksFacts) keepWaiting(message);
}

function keepWaiting(message: string): never {
  throw ApplicationFailure.create({ message, type: WAITING_FAILURE, category: 'BENIGN' });
}

async function withdrawRequest({ call, options }: PluginCall): Promise<void> {
  // Stricter rules may have replaced the first request by one with another id.
  const { status, id } = await askOnce({ ...options, retrySeconds: 0 }, call, ANSWER_SECONDS);
  if (id === undefined || (status !== 'waiting' && status !== 'ready')) return;
  await withdrawQuietly(options, id, {
    session: String(evaluate(options.session)),
    reason: 'The workflow was cancelled.',
  });
}
