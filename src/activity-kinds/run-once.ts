import { setTimeout as sleep } from 'node:timers/promises';
import type { ActivityOptions, Client } from '@temporalio/client';
import { CALLS_QUEUE } from '../contract/ids.ts';
import { errorMessage } from '../contract/text.ts';
import { waitUnlessAborted } from '../lib/wait.ts';
import type { AskedAction } from '../../packages/tools/shared/guessed-error.ts';
import { readAttempt, type AttemptState } from './attempt-state.ts';
import { sealArguments } from './seal-arguments.ts';

interface SingleAttempt extends Pick<
  ActivityOptions,
  'id' | 'taskQueue' | 'args' | 'summary' | 'scheduleToStartTimeout' | 'startToCloseTimeout'
> {
  readonly activity: string;
  /** Missing if the activity only looks up facts. */
  readonly action?: AskedAction;
  /** When Temporal must have received the activity. */
  readonly scheduleByMs: number;
  /** How long to wait for it once a worker has taken it. Default: until it ends. */
  readonly waitMs?: number;
}

const POLL_MS = 5_000;
const RECONNECT_MS = 500;
const ONCE = {
  // Without this type, Temporal may retry an activity that times out while an operator has paused it.
  retry: { maximumAttempts: 1, nonRetryableErrorTypes: ['TemporalTimeout:StartToClose'] },
  idReusePolicy: 'REJECT_DUPLICATE',
  idConflictPolicy: 'FAIL',
} satisfies Partial<ActivityOptions>;

/**
 * Runs a standalone activity with one attempt, and returns its state when it ends, `waitMs` has passed or `signal`
 * aborts. If the ID was used before, this starts nothing and reports on that activity. It outlasts an outage of
 * Temporal.
 */
export async function runActivityOnce(
  client: Client,
  { activity, action, scheduleByMs, waitMs = Infinity, ...options }: SingleAttempt,
  signal: AbortSignal,
): Promise<AttemptState> {
  const { id } = options;
  const args = sealArguments(client, activity, options.args ?? []);
  const starting = client.withDeadline(scheduleByMs, () =>
    client.activity.start(activity, { ...options, args, ...ONCE }),
  );
  const startError = await starting.then(() => undefined, errorMessage);
  // Someone else may reuse the ID once the activity has closed.
  const runId = startError === undefined ? (await starting).runId : undefined;
  const scheduledMs = Date.now();

  while (!signal.aborted) {
    if (startError !== undefined && (await occupyId(client, id)))
      return { id, is: 'not_started', message: `Temporal didn't accept it (${startError})`, isFinal: false };
    const pollMs = Math.min(Math.max(scheduledMs + waitMs - Date.now(), RECONNECT_MS), POLL_MS);
    const result = client.withDeadline(Date.now() + pollMs, () => client.activity.getHandle(id, runId).result());
    // A worker's connection ignores abort signals.
    await waitUnlessAborted(result, signal).catch(() => undefined);
    const attempt = await readAttempt(client, id, action, runId).catch(() => undefined);
    if (attempt !== undefined && attempt.is !== 'open') return attempt;
    if (attempt?.queuedMs !== undefined && Date.now() >= scheduledMs + attempt.queuedMs + waitMs) return attempt;
    await sleep(RECONNECT_MS, undefined, { signal }).catch(() => undefined);
  }
  return { id, is: 'open' };
}

/**
 * Uses the ID for an activity that no worker runs, so that a start that is still on its way can't succeed later. Returns
 * false if the ID may already be in use.
 */
function occupyId(client: Client, id: string): Promise<boolean> {
  const options = { ...ONCE, id, taskQueue: CALLS_QUEUE, scheduleToCloseTimeout: 1_000 };
  return client
    .withDeadline(Date.now() + POLL_MS, () => client.activity.start('placeholder', options))
    .then(
      () => true,
      () => false,
    );
}
