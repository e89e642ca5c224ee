import { setTimeout as sleep } from 'node:timers/promises';
import type { ActivityOptions, Client } from '@temporalio/client';
import { readAttempt, type AttemptState } from './attempt-state.ts';

interface SingleAttempt extends Pick<
  ActivityOptions,
  'id' | 'taskQueue' | 'args' | 'scheduleToStartTimeout' | 'startToCloseTimeout'
> {
  readonly activity: string;
  /** When Temporal must have received the activity. */
  readonly scheduleByMs: number;
}

const POLL_MS = 5_000;
const RECONNECT_MS = 500;

/**
 * Runs a standalone activity with one attempt, and returns its state when it ends or `signal` aborts. If the ID was used
 * before, this starts nothing and reports on that activity. Throws if it's unclear whether Temporal has the activity.
 */
export async function runActivityOnce(
  client: Client,
  { activity, scheduleByMs, ...options }: SingleAttempt,
  signal: AbortSignal,
): Promise<AttemptState> {
  const { id } = options;
  try {
    await client.withDeadline(scheduleByMs, () =>
      client.activity.start(activity, {
        ...options,
        // Without these types, Temporal would retry an activity that times out while an operator has paused it.
        retry: { maximumAttempts: 1, nonRetryableErrorTypes: ['TemporalTimeout:StartToClose'] },
        idReusePolicy: 'REJECT_DUPLICATE',
        idConflictPolicy: 'FAIL',
      }),
    );
  } catch (error) {
    if ((await readAttempt(client, id)) === undefined) throw error;
  }

  // A worker's connection ignores abort signals.
  const aborted = new Promise((resolve) => signal.addEventListener('abort', resolve, { once: true }));
  while (!signal.aborted) {
    const result = client.withDeadline(Date.now() + POLL_MS, () => client.activity.getHandle(id).result());
    await Promise.race([result.catch(() => undefined), aborted]);
    // The activity keeps running while Temporal is unavailable.
    const attempt = await readAttempt(client, id).catch(() => undefined);
    if (attempt !== undefined && attempt.is !== 'open') return attempt;
    await Promise.race([sleep(RECONNECT_MS), aborted]);
  }
  return { id, is: 'open' };
}
