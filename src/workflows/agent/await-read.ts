import { CancellationScope, isCancellation } from '@temporalio/workflow';
import type { ReadAnswer } from '../../contract/agent/reads.ts';
import { dropRead, holdRead, readTool } from '../shared/activities.ts';
import { hasNeverStarted } from '../shared/failures.ts';

const NO_EXECUTOR = "Mandate's executor didn't answer, so there is no result. Try once more.";

export function isRead(event: unknown): boolean {
  return (event as { readonly type?: unknown } | null | undefined)?.type === 'read';
}

/** Has an executor call a read's tool, once no stop holds it. */
export async function awaitRead(event: unknown): Promise<ReadAnswer> {
  try {
    const answer = await askExecutors(event);
    if (answer !== undefined) return answer;
  } catch (error) {
    if (!isCancellation(error)) throw error;
    await CancellationScope.nonCancellable(() => dropRead(event, 'cancelled'));
    return { outcome: 'failed', reason: 'The read was cancelled.' };
  }
  await CancellationScope.nonCancellable(() => dropRead(event, 'no_executor'));
  return { outcome: 'failed', reason: NO_EXECUTOR };
}

async function askExecutors(event: unknown): Promise<ReadAnswer | undefined> {
  for (;;) {
    const answer = await readInSession(event).catch((error: unknown) => {
      if (isCancellation(error)) throw error;
      return undefined;
    });
    if (answer?.outcome === 'elsewhere') continue;
    if (answer !== undefined && answer.outcome !== 'held') return answer;
    // During a stop, the executors may be switched off too. This also throws if the sender isn't an agent.
    const hasWaited = await holdRead(event);
    if (answer === undefined && !hasWaited) return undefined;
  }
}

async function readInSession(event: unknown): ReturnType<typeof readTool> {
  const answer = await readTool(event);
  if (answer.outcome !== 'elsewhere') return answer;
  try {
    return await readTool(event, answer.taskQueue);
  } catch (error) {
    if (hasNeverStarted(error)) return answer;
    throw error;
  }
}
