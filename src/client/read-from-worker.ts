import { randomUUID } from 'node:crypto';
import { ActivityExecutionFailedError, type Client } from '@temporalio/client';
import { ApplicationFailure, TimeoutFailure } from '@temporalio/common';
import type { CheckActivities, StartRefusal } from '../activities/check-activities.ts';
import { collectParts, isPackedPart, type PackedPart } from '../contract/parts.ts';
import type { Read, ReadActivities, ReadPartQuery } from '../contract/read-activities.ts';
import { TASK_QUEUES } from '../contract/ids.ts';
import { unpackParts } from '../lib/pack-parts.ts';
import { MandateError } from './error.ts';
import { readWorkerAnswer } from './worker-answer.ts';

// Short, because a person is waiting and a running worker responds within milliseconds.
const START_TIMEOUT = '5 seconds';
// Without an answer, the workflow starts anyway and is checked then.
const CHECK_TIMEOUT = '2 seconds';
// The worker may be busy, or may be waiting for new events.
const ANSWER_TIMEOUT = '30 seconds';

const DELETE_TIMEOUT_MS = 500;

// For clients that run in a worker's process.
const localTables = new WeakMap<Client, ReadActivities>();

/** Makes this client read directly from the database instead of through Temporal. */
export function registerDirectReads(client: Client, activities: ReadActivities): void {
  localTables.set(client, activities);
}

/**
 * Reads from the database through an activity on a worker, so that the caller needs only a Temporal client. Throws
 * `NoWorker`.
 */
export async function readRecords<Name extends keyof ReadActivities>(
  client: Client,
  name: Name,
  ...args: Parameters<ReadActivities[Name]>
): Promise<Awaited<ReturnType<ReadActivities[Name]>>> {
  const direct = localTables.get(client)?.[name] as
    ((...given: typeof args) => ReturnType<ReadActivities[Name]>) | undefined;
  if (direct !== undefined) return await direct(...args);
  const answer = await executeTransient(client, name, args, START_TIMEOUT);
  const whole = isPackedPart(answer) ? await readOtherParts(client, { name, input: args[0] }, answer) : answer;
  return whole as Awaited<ReturnType<ReadActivities[Name]>>;
}

async function readOtherParts(client: Client, read: Omit<ReadPartQuery, 'index'>, first: PackedPart): Promise<unknown> {
  const fetchPart = async (index: number): Promise<PackedPart> =>
    (await executeTransient(client, 'readPart', [{ ...read, index }], START_TIMEOUT)) as PackedPart;
  const parts = await collectParts(fetchPart, first);
  if (parts === undefined)
    throw new MandateError('Unavailable', 'The data kept changing while it was read. Try again.');
  return unpackParts(parts);
}

export function readThrough(client: Client): Read {
  return (name, ...args) => readRecords(client, name, ...args);
}

/** Asks a worker whether it would refuse a request. If none answers, the request is checked after its start. */
export async function precheckInput<Name extends keyof CheckActivities>(
  client: Client,
  name: Name,
  input: Parameters<CheckActivities[Name]>[0],
  ignored?: StartRefusal['type'],
): Promise<void> {
  let refusal: StartRefusal | null;
  try {
    refusal = (await executeTransient(client, name, [input], CHECK_TIMEOUT)) as StartRefusal | null;
  } catch (error) {
    // No worker is running, or it has stopped during the check.
    if (error instanceof MandateError || error instanceof ActivityExecutionFailedError) return;
    throw error;
  }
  if (refusal === null || refusal.type === ignored) return;
  const { type, message, ...details } = refusal;
  throw new MandateError(type as MandateError['type'], message, details);
}

async function executeTransient(
  client: Client,
  name: string,
  args: unknown[],
  startTimeout: '5 seconds' | '2 seconds',
): Promise<unknown> {
  const id = `read/${randomUUID()}`;
  try {
    const handle = await client.activity.start(name, {
      id,
      args,
      taskQueue: TASK_QUEUES.worker,
      scheduleToStartTimeout: startTimeout,
      startToCloseTimeout: ANSWER_TIMEOUT,
      retry: { maximumAttempts: 1 },
    });
    return await readWorkerAnswer(client, handle);
  } catch (error) {
    if (!(error instanceof ActivityExecutionFailedError)) throw error;
    // The name of the activity would add nothing to the cause.
    if (error.cause instanceof ApplicationFailure && error.cause.type === 'StoreUnavailable') {
      const { message } = error.cause;
      throw new MandateError('Unavailable', `The workers cannot reach the database. ${message}`, { cause: error });
    }
    if (!(error.cause instanceof TimeoutFailure)) throw error;
    throw new MandateError('NoWorker', 'No worker answered. Start a worker with: mandate worker', {
      cause: error,
    });
  } finally {
    // Deletes the result, which is not read again and would otherwise stay until the namespace's retention ends.
    // Awaited, because closing the connection in the meantime would crash the process.
    const { namespace } = client.options;
    await client
      .withDeadline(Date.now() + DELETE_TIMEOUT_MS, () =>
        client.workflowService.deleteActivityExecution({ namespace, activityId: id }),
      )
      .catch(() => undefined);
  }
}
