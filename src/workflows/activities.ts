import { ActivityFailure, ApplicationFailure, TimeoutFailure } from '@temporalio/common';
import { proxyActivities, workflowInfo } from '@temporalio/workflow';
import type { ActivityOptions } from '@temporalio/workflow';
import type {
  AgentActivities,
  ExecutorActivities,
  ReplyActivities,
  RequestActivities,
  RunActivities,
  EndAgentActivities,
} from '../activities/index.ts';
import type { AgentOutcome } from '../contract/agent/agent.ts';
import type { NextAgentStep, PreparedAgent, Turn, StepAfterInterruptedTurn } from '../contract/agent/next.ts';
import type {
  EffectStep,
  RequestProgress,
  JudgedMessages,
  RequestMessage,
} from '../contract/approval/request-progress.ts';
import { TASK_QUEUES } from '../contract/ids.ts';
import type { JudgedReply } from '../contract/reply.ts';
import { ATTEMPT_MS, DEFAULT_RETRY } from '../contract/retry.ts';
import type { RunProgress, JudgedRunMessages, RunMessage, StageOutcome } from '../contract/run/run-progress.ts';

// This file defines every timeout and retry of the workflows.

/** For activities that judge and record. They are idempotent, and retried until they succeed. */
const JUDGE = {
  taskQueue: TASK_QUEUES.worker,
  // The longest delay of a decision after a worker has crashed.
  startToCloseTimeout: '10 seconds',
  // Short intervals, because people wait for the answer to their decision.
  retry: { initialInterval: '200 milliseconds', backoffCoefficient: 2, maximumInterval: '10 seconds' },
} satisfies ActivityOptions;

const requests = proxyActivities<RequestActivities>({
  ...JUDGE,
  summary: 'check and record the decisions and deadlines of a request',
});

/** Opens the request of this workflow. Throws the failure of the activity, with its type. */
export function openRequest(kind: 'approval' | 'action', input: unknown): Promise<RequestProgress> {
  return unwrapActivityFailure(
    requests.open({ kind, given: replaceIfNotSerializable(input), execution: workflowInfo().firstExecutionRunId }),
  );
}

/** Judges messages in order. Then applies passed deadlines, unless there are more messages. */
export function applyRequestMessagesAndDeadlines(
  { version: seen, waiting }: RequestProgress,
  messages: readonly RequestMessage[],
  { hasMore = false, mayHaveBegun = false } = {},
): Promise<JudgedMessages> {
  const said = messages.map(({ kind, payload, atMs }) => ({ kind, payload, atMs }));
  const until = hasMore ? {} : { untilMs: Date.now() };
  const shownOn = waiting?.shownOn;
  return unwrapActivityFailure(
    requests.judge({
      seen,
      messages: said,
      ...until,
      ...(mayHaveBegun ? { mayHaveBegun } : {}),
      ...(shownOn === undefined ? {} : { shownOn }),
    }),
  );
}

/** Settles an unknown outcome as a person reports it. */
export function reconcileOutcome(payload: unknown): ReturnType<RequestActivities['settle']> {
  return unwrapActivityFailure(requests.settle({ payload: replaceIfNotSerializable(payload) }));
}

/**
 * Makes untrusted input safe to pass to an activity. Input that is nested too deeply to be serialised would fail the
 * task forever, so a value that fits no schema replaces it.
 */
function replaceIfNotSerializable(value: unknown): unknown {
  try {
    JSON.stringify(value);
    return value;
  } catch {
    return { tooDeep: true };
  }
}

/** Rethrows the cause of an activity's failure, so that callers of the workflow can read its type. */
async function unwrapActivityFailure<T>(work: Promise<T>): Promise<T> {
  try {
    return await work;
  } catch (error) {
    if (error instanceof ActivityFailure && error.cause instanceof ApplicationFailure) throw error.cause;
    throw error;
  }
}

export function getFailureReason(error: unknown): string {
  // Only the execution of an action has a schedule-to-start timeout.
  if (hasNeverStarted(error))
    return 'No executor started the action in time. Start an executor with: mandate worker --roles executor';
  const cause = error instanceof ActivityFailure ? error.cause : error;
  if (cause instanceof TimeoutFailure)
    return 'The machine of the worker stopped responding. Check that the worker is running.';
  return cause instanceof Error ? cause.message : String(cause);
}

/** Returns true only if the server knows that no worker has started the activity. */
export function hasNeverStarted(error: unknown): boolean {
  const cause = error instanceof ActivityFailure ? error.cause : undefined;
  return cause instanceof TimeoutFailure && cause.timeoutType === 'SCHEDULE_TO_START';
}

/** Returns the last version of the request that a failed attempt has reported. */
export function getLastReportedVersion(error: unknown): number | undefined {
  const cause = error instanceof ActivityFailure ? error.cause : undefined;
  const details = cause instanceof ApplicationFailure ? cause.details?.[0] : undefined;
  const reported = cause instanceof TimeoutFailure ? cause.lastHeartbeatDetails : details;
  return typeof reported === 'number' ? reported : undefined;
}

/** For calls that are retried a few times and then given up. */
const REPEATABLE = {
  startToCloseTimeout: ATTEMPT_MS,
  retry: {
    maximumAttempts: DEFAULT_RETRY.attempts,
    initialInterval: DEFAULT_RETRY.initialSeconds * 1_000,
    backoffCoefficient: DEFAULT_RETRY.factor,
    maximumInterval: DEFAULT_RETRY.maxSeconds * 1_000,
  },
} satisfies ActivityOptions;

const runs = proxyActivities<RunActivities>({
  ...JUDGE,
  summary: 'check and record the orders and ended stages of a run',
});

/** Opens the run of this workflow, or loads its state. Throws the failure of the activity, with its type. */
export function openRun(input: unknown): Promise<RunProgress> {
  return unwrapActivityFailure(runs.openRun({ given: input, execution: workflowInfo().firstExecutionRunId }));
}

/** Judges the messages to a run in order. */
export function applyRunMessages(
  knownVersion: number,
  messages: readonly RunMessage[],
  runningStagePaths: readonly string[],
): Promise<JudgedRunMessages> {
  return unwrapActivityFailure(runs.judgeRun({ seen: knownVersion, messages, atWork: runningStagePaths }));
}

// The activity fails while the child is running. Otherwise it would occupy a worker for days.
const ended = proxyActivities<RunActivities>({
  ...JUDGE,
  retry: { ...JUDGE.retry, maximumInterval: '5 seconds' },
});

/** Waits for a child workflow that an earlier execution of this workflow has started. */
export function pollChildResult(workflowId: string): Promise<StageOutcome> {
  return ended.endOfChild({ workflowId });
}

/**
 * For activities of the role `agents`. Heartbeats deliver cancellations. They have no timeout, because the server would
 * count the time in which a laptop slept; workers watch them instead (worker/orphaned-activities.ts).
 */
const AT_WORK = {
  taskQueue: TASK_QUEUES.agents,
  // The activity enforces the timeout of the agent's program. Decisions about its proposals may take any time.
  startToCloseTimeout: '3650 days',
  cancellationType: 'WAIT_CANCELLATION_COMPLETED',
  // The activity counts interrupted attempts and ends the retries.
  retry: { initialInterval: '1 second', backoffCoefficient: 2, maximumInterval: '30 seconds' },
} satisfies ActivityOptions;

const agents = proxyActivities<AgentActivities>(AT_WORK);

/** BOOTSTRAP and PREFLIGHT: loads the agent's task and checks its folder, program, files and environment. */
export function bootstrapAndPreflight(): Promise<PreparedAgent> {
  return unwrapActivityFailure(agents.prepareAgent());
}

/** VERIFY, PACKAGE, REPORT and EXIT: checks the outputs, bundles them and writes the report. */
export function verifyAndReportAgentWork(secret: string | undefined): Promise<NextAgentStep> {
  return unwrapActivityFailure(agents.finishAgent({ secret }));
}

/**
 * Runs the agent's program once, or with retries if its stage is `repeatable`. `requestError` is the reason why a
 * request to people failed.
 */
export function runAgentTurn(turn: Turn, secret: string | undefined, requestError?: string): Promise<NextAgentStep> {
  const { phase, repeatable, summary, asked } = turn;
  const { takeTurn: take } = proxyActivities<AgentActivities>({
    ...AT_WORK,
    summary,
    ...(repeatable ? {} : { retry: { maximumAttempts: 1 } }),
  });
  return unwrapActivityFailure(
    take({
      phase,
      ...(secret === undefined ? {} : { secret }),
      ...(asked && { asked }),
      ...(requestError === undefined ? {} : { notAsked: requestError }),
    }),
  );
}

// The activity first waits until the agent's proposals are withdrawn.
const stops = proxyActivities<EndAgentActivities>({ ...JUDGE, startToCloseTimeout: '60 seconds' });

export type WhyEnded = Parameters<EndAgentActivities['endAgent']>[0];

/** Ends an agent as FAILED or REVOKED. `why` is used if its record has no reason. */
export function failOrRevokeAgent(why: WhyEnded): Promise<AgentOutcome> {
  return unwrapActivityFailure(stops.endAgent(why));
}

/** Returns the next step of an agent whose machine was lost during a turn. */
export function recoverTurn(why: WhyEnded): Promise<StepAfterInterruptedTurn> {
  return unwrapActivityFailure(stops.recoverTurn(why));
}

// Failures of a worker that was stopped or killed. The second type is from the SDK.
const LOST_TYPES: readonly unknown[] = ['AgentFailed', 'WorkerShutdown'];

export function isWorkerStoppedOrLost(failed: unknown): boolean {
  if (failed instanceof ApplicationFailure) return LOST_TYPES.includes(failed.type);
  const cause = failed instanceof ActivityFailure ? failed.cause : undefined;
  return cause instanceof TimeoutFailure && cause.timeoutType === 'HEARTBEAT';
}

export function toAgentEndReason(failed: unknown): WhyEnded {
  const error = getFailureReason(failed);
  const last = findLastHeartbeat(failed) as { readonly isWaiting?: boolean } | undefined;
  return last === undefined ? { error } : { error, fellSilent: last.isWaiting !== true };
}

/** Returns the details of the last heartbeat if an agent's machine fell silent. */
function findLastHeartbeat(failed: unknown): unknown {
  if (failed instanceof ApplicationFailure) return failed.type === 'AgentFailed' ? failed.details?.[0] : undefined;
  // Activities that earlier versions scheduled have a heartbeat timeout.
  const cause = failed instanceof ActivityFailure ? failed.cause : undefined;
  const isSilent = cause instanceof TimeoutFailure && cause.timeoutType === 'HEARTBEAT';
  return isSilent ? (cause.lastHeartbeatDetails ?? {}) : undefined;
}

// For calls that can wait until a worker or a service is available again.
const PATIENT = {
  startToCloseTimeout: '60 seconds',
  retry: { initialInterval: '1 second', backoffCoefficient: 2, maximumInterval: '30 seconds' },
} satisfies ActivityOptions;

const replies = proxyActivities<ReplyActivities>({ ...PATIENT, taskQueue: TASK_QUEUES.worker });

/** Judges the reply of a person and waits for the answer of its request. */
export function applyDecisionFromReply(input: unknown): Promise<JudgedReply> {
  return unwrapActivityFailure(replies.judgeReply(input));
}

/** Sends the result to the author of a reply. */
export const { answerSender } = proxyActivities<ReplyActivities>({ ...REPEATABLE, taskQueue: TASK_QUEUES.worker });

/**
 * Creates the activity that looks up the outcome of an effect. It limits and logs its calls to the provider. `withinMs`
 * limits the time for all attempts (default: no limit).
 */
export function createLookUpActivities(withinMs: number | undefined): Pick<ExecutorActivities, 'lookUp'> {
  return proxyActivities<ExecutorActivities>({
    ...PATIENT,
    taskQueue: TASK_QUEUES.executor,
    startToCloseTimeout: '5 minutes',
    // An unknown outcome must be visible within a minute, even without an executor.
    ...(withinMs === undefined ? {} : { scheduleToCloseTimeout: withinMs }),
    summary: 'look up the outcome of the effect',
  });
}

/**
 * Creates the activity that executes the effect in a single attempt. Its claim guarantees at most one execution, and
 * these options prevent retries by the server. The schedule-to-start timeout ends with the draft's life. If it expires,
 * the effect has never started.
 */
export function createExecutionActivities({
  timeoutSeconds,
  expiresAtMs,
}: EffectStep): Pick<ExecutorActivities, 'carryOut'> {
  return proxyActivities<ExecutorActivities>({
    taskQueue: TASK_QUEUES.executor,
    // The effect itself may take timeoutSeconds. The rest is for checks before it and for recording its outcome.
    startToCloseTimeout: (timeoutSeconds + 30) * 1_000,
    // Heartbeats are sent every 5 seconds, so a dead executor is noticed long before a long effect times out.
    heartbeatTimeout: '20 seconds',
    scheduleToStartTimeout: Math.max(expiresAtMs - Date.now(), 1),
    allowEagerDispatch: false,
    cancellationType: 'ABANDON',
    retry: {
      maximumAttempts: 1,
      nonRetryableErrorTypes: ['TemporalTimeout:StartToClose', 'TemporalTimeout:Heartbeat'],
    },
    summary: 'execute the action, at most once',
  });
}
