import { setTimeout as sleep } from 'node:timers/promises';
import type { RequestProgress } from '../../contract/approval/request-progress.ts';
import { createFailure } from '../../failures.ts';
import type { ActivityCall } from '../approval/activity-call.ts';
import type { ExecutionResult } from '../../kinds/define-kind.ts';
import { retryWhileUnavailable } from '../retry-while-unavailable.ts';
import { claimDraft, type ClaimedDraft } from './claim-draft.ts';
import { toShortRedactedErrorSentence } from './error-sentence.ts';
import type { ExecutorDeps } from './executor-deps.ts';
import { recordOutcome } from './settle-outcome.ts';

// A process that was suspended for longer after its claim does not start the effect. Its workflow may have given up,
// and a person may have settled the outcome. This is half of the heartbeat timeout.
const BEGIN_WITHIN_MS = 10_000;
const REPORT_EVERY_MS = 250;

// Added to the effect's own timeout. The sum stays within the activity's margin of 30 seconds.
const SETTLE_MS = 12_000;

/**
 * Executes the approved draft of a request. Only the id of the request is trusted: everything else is read from the
 * database. The draft is signed, judged and claimed, then executed once, then settled. A failure before the claim uses
 * up nothing. An uncertain outcome after it is looked up.
 *
 * `report` has the Temporal server store the version of the request, and nothing is claimed without it. With the
 * version of the claim, the workflow notices a restored database and does not start the effect again. Every later
 * failure includes it.
 */
export async function executeDraft(
  id: string,
  knownVersion: number,
  call: ActivityCall,
  deps: ExecutorDeps,
  report: (version: number) => Promise<void>,
): Promise<RequestProgress> {
  const claimed = await claimDraft(id, knownVersion, call, deps, report);
  if ('next' in claimed) return claimed;
  const acted = (await reportClaimWithRetries(claimed, report))
    ? await executeInTime(claimed, deps)
    : {
        failed: `Action ${id} was not started: the executor could not reach the Temporal server. Propose the action again.`,
      };
  return recordOutcomeWithRetries(claimed, acted, call, deps);
}

/** Retries the report until it is too late to start the effect, then returns false. */
async function reportClaimWithRetries(
  { version, claimedMs }: ClaimedDraft,
  report: (version: number) => Promise<void>,
): Promise<boolean> {
  for (;;) {
    try {
      await report(version);
      return true;
    } catch {
      if (Date.now() >= claimedMs + BEGIN_WITHIN_MS) return false;
      await sleep(REPORT_EVERY_MS);
    }
  }
}

async function executeInTime(
  { draft, action, claimedMs, dueMs, version }: ClaimedDraft,
  deps: ExecutorDeps,
): Promise<ExecutionResult> {
  if (Date.now() >= Math.min(claimedMs + BEGIN_WITHIN_MS, Date.parse(draft.expiresAt))) {
    return {
      failed: `Action ${draft.id} was not started in time, because its executor was delayed, for example by a computer in standby. Propose the action again.`,
    };
  }
  const signal = AbortSignal.timeout(Math.max(dueMs - Date.now(), 0));
  try {
    return await action.execute({ ...deps, draft, signal });
  } catch (error) {
    // The cause is left out, because its text may contain secrets.
    throw createUnknownOutcomeError(`Action ${draft.id}: ${toShortRedactedErrorSentence(error)}`, version);
  }
}

/** Retries until the effect's timeout has passed, so that a known outcome survives a short outage of the database. */
async function recordOutcomeWithRetries(
  { draft, action: { provider }, dueMs, version, written }: ClaimedDraft,
  acted: ExecutionResult,
  call: ActivityCall,
  deps: ExecutorDeps,
): Promise<RequestProgress> {
  const giveUpAt = Math.max(dueMs, Date.now()) + SETTLE_MS;
  const isInTime = (): boolean => Date.now() < giveUpAt;
  try {
    const source = { kind: 'attempt', provider } as const;
    const settled = await retryWhileUnavailable(isInTime, () =>
      recordOutcome(draft, acted, source, `${call.call}/settle`, deps, written),
    );
    return settled.nextStep;
  } catch (error) {
    const known = 'happened' in acted ? 'happened' : 'did not happen';
    const message = `Action ${draft.id} ${known}, but its outcome could not be recorded in the database. Mandate does not repeat the action. Check the connection to the database.`;
    throw createUnknownOutcomeError(message, version, error);
  }
}

function createUnknownOutcomeError(message: string, version: number, cause?: unknown): Error {
  return createFailure('OutcomeUnknown', message, cause, [version]);
}
