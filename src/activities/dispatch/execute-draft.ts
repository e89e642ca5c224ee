// The `carryOut` activity. It starts an effect only if this very call has stored the action's claim, and Temporal has
// confirmed that it knows of it. The steps, and what a crash after each of them leaves behind:
//
// 1. Claim the action (claim-draft.ts). Before the commit, nothing is used up, and the action is tried again. From the
//    commit on, it's `executing`, and no call can claim it again. A crash now leaves an unknown outcome, even though
//    the effect hasn't started, because no other process can tell.
// 2. Report the claim's version to Temporal, in a heartbeat that it has to acknowledge. The database can lose the claim
//    in a restore, so a second system has to know before the world changes. A reset of the workflow erases that, so
//    Temporal also gets a copy of the claim, under an ID that can only be used once. If that ID is taken, the action was
//    claimed before a restore, so it doesn't start, and its outcome is unknown.
// 3. Check the clock. A process that was suspended may wake up after an operator has answered "did not happen", so the
//    effect has to begin within ten seconds of the claim. It takes Temporal twenty to give up on a silent executor.
// 4. Run the effect (attempts.ts). It's only repeated if the kind itself reports a temporary failure, which means that
//    nothing happened. An exception or a crash leaves an unknown outcome.
// 5. Record the outcome. A crash before this commit loses a known result, so the outcome is unknown too.
//
// If Temporal doesn't answer or the time is up, this call knows that nothing has started, and records a failure. The
// claim is never given back: another try needs a new action.

import { randomUUID } from 'node:crypto';
import type { RequestProgress } from '../../contract/approval/request-progress.ts';
import { createFailure } from '../../failures.ts';
import { UnknownResult } from '../../kinds/unknown-result.ts';
import type { ActivityCall } from '../approval/activity-call.ts';
import { retryWhileUnavailable } from '../retry-while-unavailable.ts';
import { BEGIN_WITHIN_MS, retryUntil, type ActivityLink } from './activity-link.ts';
import { getAttemptDueMs, runAttempts, type LastAttempt } from './attempts.ts';
import { claimDraft, type ClaimedDraft } from './claim-draft.ts';
import { toShortRedactedErrorSentence } from './error-sentence.ts';
import type { ExecutorDeps } from './executor-deps.ts';
import { releaseSubjects } from './look-up-facts.ts';
import { saveActionSessionLoss } from './session-at-claim.ts';
import { recordOutcome } from './settle-outcome.ts';

// Added to the effect's own timeout. The sum stays within the activity's margin of 30 seconds.
const SETTLE_MS = 12_000;

/** Executes the approved draft of a request. Only its ID is trusted, and everything else is read from the database. */
export async function executeDraft(
  id: string,
  knownVersion: number,
  call: ActivityCall,
  givenDeps: ExecutorDeps,
  link: ActivityLink,
): Promise<RequestProgress> {
  // With the action's ID, a second call for it could release the subjects of the one that is running.
  const deps = { ...givenDeps, subjectHolder: randomUUID() };
  try {
    const outcome = await claimDraft(id, knownVersion, call, deps, link.checkAwaited);
    if (outcome.kind === 'unclaimed') return outcome.nextStep;
    const claimed = outcome.draft;
    const last = await executeInTime(claimed, deps, link).finally(() => claimed.session?.leave());
    return await recordOutcomeWithRetries(claimed, last, call, deps);
  } finally {
    releaseSubjects(deps);
  }
}

async function executeInTime(claimed: ClaimedDraft, deps: ExecutorDeps, link: ActivityLink): Promise<LastAttempt> {
  const { draft, claimedMs, version, copy } = claimed;
  const beginByMs = claimedMs + BEGIN_WITHIN_MS;
  const answer = await retryUntil(beginByMs, async () => {
    await link.report(version);
    return (await link.copyClaim(copy, deps.store)) ? 'confirmed' : 'claimed before';
  });
  if (answer === 'claimed before')
    throw createUnknownOutcomeError(`Action ${draft.id} may have run before the database was restored.`, version);
  if (answer === 'too late') {
    const failed = `Action ${draft.id} was not started: the executor could not reach the Temporal server. Propose the action again.`;
    return { result: { failed } };
  }
  if (Date.now() >= Math.min(beginByMs, Date.parse(draft.expiresAt))) {
    const failed = `Action ${draft.id} was not started in time, because its executor was delayed, for example by a computer in standby. Propose the action again.`;
    return { result: { failed } };
  }
  try {
    return await runAttempts(claimed, deps, link);
  } catch (error) {
    // The cause is left out, because its text may contain secrets.
    const details = error instanceof UnknownResult ? [version, error.errorCause] : [version];
    throw createFailure('OutcomeUnknown', toShortRedactedErrorSentence(error), undefined, details);
  }
}

/** Retries until the effect's timeout has passed, so that a known outcome survives a short outage of the database. */
async function recordOutcomeWithRetries(
  claimed: ClaimedDraft,
  { result: acted, whyNoRetry, isSessionLost = false }: LastAttempt,
  call: ActivityCall,
  deps: ExecutorDeps,
): Promise<RequestProgress> {
  const {
    draft,
    action: { provider },
    version,
    written,
  } = claimed;
  const giveUpAt = Math.max(getAttemptDueMs(claimed), Date.now()) + SETTLE_MS;
  const isInTime = (): boolean => Date.now() < giveUpAt;
  try {
    const source = { kind: 'attempt', provider, whyNoRetry, isSessionLost } as const;
    // If this fails, the agent's next call finds the loss again.
    if (isSessionLost) await saveActionSessionLoss(claimed, deps).catch(() => undefined);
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
