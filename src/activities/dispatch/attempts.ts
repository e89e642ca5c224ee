import { setTimeout as sleep } from 'node:timers/promises';
import { retryDelayMs } from '../../contract/retry.ts';
import { errorMessage } from '../../contract/text.ts';
import type { ExecutionFailure, ExecutionResult } from '../../kinds/define-kind.ts';
import { MissingWorker } from '../../kinds/kind.ts';
import { abortAfter } from '../../lib/abort-after.ts';
import { sanitizeError } from '../../lib/without-secrets.ts';
import { BEGIN_WITHIN_MS, type ActivityLink } from './activity-link.ts';
import { createAttemptEntry, type AttemptEntry } from './attempt-log.ts';
import type { ClaimedDraft } from './claim-draft.ts';
import type { ExecutorDeps } from './executor-deps.ts';
import { giveUpIfOverdue, logIfOverdue } from './overdue-attempt.ts';
import {
  describeFailedCheck,
  findInterruption,
  findLateStart,
  findRetryObstacle,
  findStopReason,
  SUSPENDED,
} from './retry-obstacle.ts';
import { isWaitOver, showServerWait } from './server-wait.ts';

// An attempt that the timeout cuts short turns a certain failure into an unknown outcome. A retry therefore needs at
// least this long, or as long as the previous attempt took.
const MIN_ATTEMPT_MS = 1_000;
// The retry policy doesn't apply to an activity that no worker has taken. It's offered until the claim's time is up.
const NEXT_OFFER_MS = 1_000;
const CHECK_STOPS_EVERY_MS = 5_000;

export interface LastAttempt {
  readonly result: ExecutionResult;
  /** For a temporary failure, a sentence that says why there was no further attempt. */
  readonly whyNoRetry?: string;
}

interface NextAttempt {
  readonly entry: AttemptEntry;
  readonly beginByMs: number;
}

interface FailedAttempt {
  readonly number: number;
  readonly failure: ExecutionFailure;
  readonly startedMs: number;
  readonly endedMs: number;
}

/**
 * Executes a claimed action, and retries it after temporary failures. Throws only if `execute` does, which means that
 * the outcome is unknown.
 */
export async function runAttempts(claimed: ClaimedDraft, deps: ExecutorDeps, link: ActivityLink): Promise<LastAttempt> {
  let attempt: NextAttempt = {
    entry: createAttemptEntry(claimed.draft, 1, deps.store),
    beginByMs: claimed.claimedMs + BEGIN_WITHIN_MS,
  };
  const { retry } = claimed.action;
  let failures = 0;
  for (let number = 1; ; number += 1) {
    const startedMs = Date.now();
    const { missingWorker = false, ...result } = await runAttempt(claimed, number, attempt, deps, link);
    if (!isTemporary(result)) return { result };

    const failed = { number, failure: result, startedMs, endedMs: Date.now() };
    if (!missingWorker) failures += 1;
    if (failures >= retry.attempts) return number === 1 ? { result } : giveUp(failed);
    const offerMs = claimed.session === undefined ? NEXT_OFFER_MS : retryDelayMs(retry, number);
    const delayMs = missingWorker ? offerMs : retryDelayMs(retry, failures);
    const next = await prepareRetry(failed, delayMs, claimed, deps, link).catch(describeFailedCheck);
    if (typeof next === 'string') return giveUp(failed, next);
    attempt = next;
  }
}

/** Returns the deadline of an attempt that starts now. An MCP call's wait for its server doesn't use up its timeout. */
export function getAttemptDueMs({ session, dueMs, timeoutSeconds }: ClaimedDraft): number {
  return session === undefined ? dueMs : Date.now() + timeoutSeconds * 1_000;
}

async function runAttempt(
  claimed: ClaimedDraft,
  number: number,
  { entry, beginByMs }: NextAttempt,
  deps: ExecutorDeps,
  link: ActivityLink,
): Promise<ExecutionResult & { readonly missingWorker?: boolean }> {
  const { draft, action, timeoutSeconds, session } = claimed;
  const dueMs = getAttemptDueMs(claimed);
  const signal = abortAfter(Math.max(dueMs - Date.now(), 0));
  const attempt = { number, beginByMs: Math.min(beginByMs, dueMs, Date.parse(draft.expiresAt)), timeoutSeconds };
  const running = action.execute({ ...deps, draft, signal, attempt, session });
  if (session !== undefined) void giveUpIfOverdue(running, claimed, dueMs, link);
  const isLogged = (await logIfOverdue(running, entry, dueMs)) || number > 1;
  const result = await running.catch(async (error: unknown) => {
    if (error instanceof MissingWorker)
      return { failed: error.message, temporary: true, holdSeconds: error.holdSeconds, missingWorker: true };
    if (isLogged) await entry.saveEnd('unknown', errorMessage(error));
    throw error;
  });
  // Most actions have one attempt. The ledger already records it, so it isn't worth another write.
  if (!isLogged && !isTemporary(result)) return result;
  await ('failed' in result ? entry.saveEnd('failed', result.failed) : entry.saveEnd('ok'));
  return result;
}

/** Waits until the next attempt may start. Returns a reason instead if it must not start. */
async function prepareRetry(
  failed: FailedAttempt,
  delayMs: number,
  claimed: ClaimedDraft,
  deps: ExecutorDeps,
  link: ActivityLink,
): Promise<NextAttempt | string> {
  const { draft, action } = claimed;
  const { store } = deps;
  const { number, failure, startedMs, endedMs } = failed;
  const provider = { tool: draft.kind, provider: action.provider };
  const holdEndMs = getHoldEndMs(failed);
  // Saved before the delay, because other actions must wait too, even if this process dies.
  if (failure.holdSeconds !== undefined) {
    const until = new Date(holdEndMs).toISOString();
    await store.limits.pauseProvider({ ...provider, until, reason: sanitizeError(failure.failed) });
  }

  const neededMs = Math.max(endedMs - startedMs, MIN_ATTEMPT_MS);
  let retryAtMs = Math.max(endedMs + delayMs, holdEndMs);
  for (;;) {
    const tooLate = findLateStart(claimed, retryAtMs, neededMs);
    if (tooLate !== undefined) return tooLate;
    if (claimed.session === undefined) await sleepUntil(retryAtMs, link);
    else if (!(await waitForServer(claimed, sanitizeError(failure.failed), retryAtMs, deps, link))) {
      const obstacle = await findRetryObstacle(claimed, Date.now() + BEGIN_WITHIN_MS, deps, link);
      if (obstacle !== undefined) return obstacle;
      continue;
    }
    // The provider may have asked another action to wait in the meantime.
    const pauseEndMs = (await store.limits.findProviderPauseEndMs(provider)) ?? 0;
    if (pauseEndMs <= Date.now() || findInterruption(link) !== undefined) break;
    retryAtMs = pauseEndMs;
  }

  const beginByMs = retryAtMs + BEGIN_WITHIN_MS;
  const findLocalObstacle = (): string | undefined =>
    findInterruption(link) ?? (Date.now() >= beginByMs ? SUSPENDED : findLateStart(claimed, Date.now(), neededMs));
  const obstacle = findLocalObstacle() ?? (await findRetryObstacle(claimed, beginByMs, deps, link));
  if (obstacle !== undefined) return obstacle;

  // Without this row, an operator could conclude from the earlier failures that a crashed action did nothing.
  const entry = createAttemptEntry(draft, number + 1, store);
  await entry.saveStart();
  // That write may have waited for the transaction of a stop, and the process may have been suspended at any `await`.
  const lastObstacle = (await findStopReason(draft, deps).catch(describeFailedCheck)) ?? findLocalObstacle();
  if (lastObstacle === undefined) return { entry, beginByMs };
  await entry.saveEnd('failed', `Not started, because ${lastObstacle}.`);
  return lastObstacle;
}

/** Returns false if something may have ended the action before that time. */
async function waitForServer(
  claimed: ClaimedDraft,
  reason: string,
  untilMs: number,
  deps: ExecutorDeps,
  link: ActivityLink,
): Promise<boolean> {
  await showServerWait(claimed, reason, untilMs, deps);
  for (;;) {
    await sleepUntil(Math.min(untilMs, Date.now() + CHECK_STOPS_EVERY_MS), link);
    if (Date.now() >= untilMs || findInterruption(link) !== undefined) return true;
    if (await isWaitOver(claimed, deps, link)) return false;
  }
}

/** Returns early if the activity is cancelled or the worker shuts down. */
async function sleepUntil(timeMs: number, { shuttingDown, cancelled }: ActivityLink): Promise<void> {
  const signal = AbortSignal.any([shuttingDown, cancelled]);
  // Timers can fire a little early, and they stand still while the computer sleeps.
  while (Date.now() < timeMs && !signal.aborted) {
    await sleep(Math.min(timeMs - Date.now(), 1_000), undefined, { signal }).catch(() => undefined);
  }
}

function giveUp(failed: FailedAttempt, reason?: string): LastAttempt {
  const { number, failure } = failed;
  const attempts = number === 1 ? '1 attempt' : `${number} attempts`;
  const because = reason === undefined ? '' : `, because ${sanitizeError(reason)}`;
  // The outcome starts its hold when it's recorded, so it only gets the part that hasn't passed.
  const leftSeconds = (getHoldEndMs(failed) - Date.now()) / 1_000;
  return {
    result: { failed: failure.failed, holdSeconds: leftSeconds > 0 ? leftSeconds : undefined },
    whyNoRetry: `Gave up after ${attempts}${because}.`,
  };
}

function getHoldEndMs({ failure: { holdSeconds = 0 }, endedMs }: FailedAttempt): number {
  return endedMs + Math.ceil(holdSeconds * 1_000);
}

function isTemporary(result: ExecutionResult): result is ExecutionFailure & { readonly temporary: true } {
  return 'failed' in result && result.temporary === true;
}
