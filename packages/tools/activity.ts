import { AccessError, CallError, LaterError } from './errors.ts';
import { notDone, TELL_NOT_DONE } from './messages.ts';
import { field, invoke, isObject, toText, tryTo, type Fields } from './values.ts';

// A call can outlive the Temporal activity that made it: a timeout or the end of a workflow stops no code.

/** What this file reads of the `Context` of `@temporalio/activity`, which it cannot import. */
interface ActivityContext {
  readonly cancellationSignal: AbortSignal;
  readonly info: {
    readonly activityId: string;
    readonly attempt: number;
    readonly isLocal: boolean;
    readonly workflowExecution?: { readonly workflowId: string; readonly runId: string };
    readonly activityRunId?: string;
  };
  readonly client: Record<'workflow' | 'activity', { getHandle(id: string, runId?: string): Handle }>;
}

interface Handle {
  describe(): Promise<Fields>;
}

const CONTEXT_STORAGE = Symbol.for('__temporal_activity_context_storage__');
// The state of a pending activity that runs, and is neither being cancelled nor paused.
const STARTED = 2;
// The SDK recognizes its errors by these marks, because a program can have several copies of it.
const FAILURE_MARKS = ['TemporalFailure', 'ApplicationFailure'].map((name) => Symbol.for(`__temporal_is${name}`));

/** People can end each of these, whereas a failed workflow stays failed. */
export const HELD: readonly string[] = ['waiting', 'unknown', 'stopped', 'unreachable'];

/** Returns whether Temporal must not retry a refused call. After an expired request, it would ask people for ever. */
export function isFinal(error: CallError): boolean {
  // `runApproved` executes the call. The retry of a repeatable one would open a further request.
  if (error instanceof LaterError && error.status === 'waiting') return true;
  const { status, cause, isToolError } = error;
  const isPassing = status === 'failed' && (isToolError || (cause !== undefined && !field(cause, 'nonRetryable')));
  return !isPassing && !HELD.includes(status) && !(error instanceof AccessError);
}

/**
 * Throws an error. In an activity, a `CallError` also becomes an `ApplicationFailure`, so that Temporal does not retry
 * a denial, and retry policies see the type of the tool's own error.
 */
export function throwForActivity(error: unknown): never {
  if (!(error instanceof CallError) || findActivity() === undefined) throw error;
  const { status, cause, isToolError } = error;
  const own = isToolError && cause instanceof Error ? toFailure(cause) : undefined;
  const type = error instanceof LaterError ? 'Mandate.later' : `Mandate.${status}`;
  const failure = own ?? (isFinal(error) ? { type, nonRetryable: true } : undefined);
  throw failure ? Object.assign(error, failure, Object.fromEntries(FAILURE_MARKS.map((mark) => [mark, true]))) : error;
}

function toFailure(error: Error): Fields {
  if (!FAILURE_MARKS.every((mark) => mark in error)) return { type: error.constructor.name, nonRetryable: false };
  const names = ['type', 'nonRetryable', 'details', 'nextRetryDelay', 'category'];
  return Object.fromEntries(names.map((name) => [name, field(error, name)]));
}

/** Returns the context of the activity that is running, if any. */
export function findActivity(): ActivityContext | undefined {
  const storage = (globalThis as Fields)[CONTEXT_STORAGE];
  return isObject(storage) ? (invoke(storage, 'getStore') as ActivityContext | undefined) : undefined;
}

/** Returns whether this code runs in the sandbox of a workflow, which has no network. */
export function isInWorkflow(): boolean {
  return '__TEMPORAL__' in globalThis;
}

export function withActivitySignal(signal: AbortSignal | undefined): AbortSignal | undefined {
  const own = findActivity()?.cancellationSignal;
  return own && signal ? AbortSignal.any([own, signal]) : (own ?? signal);
}

/** Throws if a call has waited in an activity that is over. It only reads, because a heartbeat would replace details. */
export async function requireOpenActivity(actionId: string | undefined): Promise<void> {
  const activity = findActivity();
  // Temporal's environment for unit tests has no client.
  if (activity === undefined || tryTo(() => activity.client) === undefined) return;
  activity.cancellationSignal.throwIfAborted();
  let cause: unknown;
  if (await isOpen(activity).catch((error: unknown) => void (cause = error))) return;
  const reason = cause === undefined ? 'has ended' : `may have ended (${toText(cause)})`;
  const message = notDone(`the Temporal activity of this call ${reason}.`, TELL_NOT_DONE);
  throw new CallError('failed', message, actionId, cause);
}

async function isOpen({ info, client }: ActivityContext): Promise<boolean> {
  const { workflowExecution: workflow, activityId, attempt } = info;
  if (!workflow?.workflowId) {
    const found = await client.activity.getHandle(activityId, info.activityRunId).describe();
    return found['status'] === 'RUNNING' && found['attempt'] === attempt;
  }
  const { status, raw } = await client.workflow.getHandle(workflow.workflowId, workflow.runId).describe();
  const pending = (field(raw, 'pendingActivities') ?? []) as readonly Fields[];
  const isOwn = (each: Fields): boolean =>
    each['activityId'] === activityId && each['attempt'] === attempt && each['state'] === STARTED;
  return field(status, 'name') === 'RUNNING' && (info.isLocal || pending.some(isOwn));
}
