import { retryDelayMs } from '../../contract/retry.ts';
import { errorMessage } from '../../contract/text.ts';
import type { ExecutionFailure, ExecutionResult } from '../../kinds/define-kind.ts';
import { MissingWorker } from '../../kinds/kind.ts';
import { LostSession } from '../../kinds/tool-servers.ts';
import { abortAfter } from '../../lib/abort-after.ts';
import { sanitizeError } from '../../lib/without-secrets.ts';
import { BEGIN_WITHIN_MS, sleepUntil, type ActivityLink } from './activity-link.ts';
import { createAttemptEntry, type AttemptEntry } from './attempt-log.ts';
import type { ClaimedDraft } from './claim-draft.ts';
import type { ExecutorDeps } from './executor-deps.ts';
import { releaseSubjects } from './look-up-facts.ts';
import { giveUpIfOverdue, logIfOverdue } from './overdue-attempt.ts';
import {
  describeFailedCheck,
  findInterruption,
  findLateStart,
  findRetryObstacle,
  findStopReason,
  SUSPENDED,
} from './retry-obstacle.ts';
import { waitForServer } from './server-wait.ts';

// An attempt that the timeout cuts short turns a certain failure into an unknown outcome. A retry therefore needs at
// least this long, or as long as the previous attempt took.
const MIN_ATTEMPT_MS = 1_000;
// The retry policy doesn't apply to an activity that no worker has taken. It's offered until the claim's time is up.
const NEXT_OFFER_MS = 1_000;

export interface LastAttempt {
  readonly result: ExecutionResult;
  /** For a temporary failure, a sentence that says why there was no further attempt. */
  readonly whyNoRetry?: string;
  /** Set if an MCP call wasn't sent, because its session has ended. */
  readonly isSessionLost?: boolean;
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
    const {
      missingWorker = false,
      isSessionLost = false,
      ...result
    } = await runAttempt(claimed, number, attempt, deps, link);
    if (!isTemporary(result)) return { result, isSessionLost };

    const failed = { number, failure: result, startedMs, endedMs: Date.now() };
    if (!missingWorker) failures += 1;
    if (failures >= retry.attempts) return number === 1 ? { result } : giveUp(failed);
    const delayMs = missingWorker ? NEXT_OFFER_MS : retryDelayMs(retry, failures);
    const next =
      claimed.session === undefined
        ? await prepareRetry(failed, delayMs, claimed, deps, link).catch(describeFailedCheck)
        : await prepareNextCall(failed, claimed, deps, link);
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
): Promise<ExecutionResult & { readonly missingWorker?: boolean; readonly isSessionLost?: boolean }> {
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
    if (error instanceof LostSession) return { failed: error.message, isSessionLost: true };
    if (isLogged) await entry.saveEnd('unknown', errorMessage(error));
    throw error;
  });
  // Most actions have one attempt. The ledger already records it, so it isn't worth another write.
  if (!isLogged && !isTemporary(result)) return result;
  await ('failed' in result ? entry.saveEnd('failed', result.failed) : entry.saveEnd('ok'));
  return result;
}

/** An MCP call is only attempted again if its server hasn't taken it. */
function prepareNextCall(
  { number, failure }: FailedAttempt,
  claimed: ClaimedDraft,
  deps: ExecutorDeps,
  link: ActivityLink,
): Promise<NextAttempt | string> {
  // The wait may be long, and the next attempt fetches its facts again.
  releaseSubjects(deps);
  return waitForServer(failure, retryDelayMs(claimed.action.retry, number), { claimed, deps, link }, async () => {
    const waited = { number, failure: { failed: failure.failed }, startedMs: Date.now(), endedMs: Date.now() };
    let next: NextAttempt | string | undefined;
    try {
      next = await prepareRetry(waited, 0, claimed, deps, link);
      return next;
    } finally {
      if (typeof next !== 'object') releaseSubjects(deps);
    }
  });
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
    await sleepUntil(retryAtMs, link);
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
