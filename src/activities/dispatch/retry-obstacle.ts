import type { Draft } from '../../contract/dispatch/draft.ts';
import { errorMessage } from '../../contract/text.ts';
import { waitAtMost } from '../../lib/wait.ts';
import { reportClaimWithRetries, type ActivityLink } from './activity-link.ts';
import type { Charge } from '../../store/call/budgets.ts';
import type { Stop } from '../../store/run/stops.ts';
import type { ClaimedDraft } from './claim-draft.ts';
import { describePause } from './claim-refusal.ts';
import type { ExecutorDeps } from './executor-deps.ts';
import { checkBeforeRetry, checkProposingRun, type DraftRefusal } from './claim-checks.ts';
import { judgeByRules } from './rules-at-claim.ts';

// Each reason in this file continues the sentence "Gave up after 2 attempts, because".
export const SUSPENDED = 'the executor was suspended or delayed for too long';
export const ACTION_CANCELLED = 'the action was cancelled';
const UNCONFIRMED = 'the executor could not confirm its claim with Temporal';

const WAITING_RESULTS: readonly DraftRefusal['result'][] = ['postponed', 'missing_worker', 'paused'];

/** Says why the rules can't judge the next attempt of an MCP call yet. */
export class NotJudged extends Error {}

export function findInterruption({ shuttingDown, cancelled }: ActivityLink): string | undefined {
  if (shuttingDown.aborted) return 'the executor was shutting down';
  return cancelled.aborted ? 'its activity was cancelled, paused or timed out in Temporal' : undefined;
}

export function describeFailedCheck(error: unknown): string {
  return `the executor could not check whether it may continue (${errorMessage(error)})`;
}

/** Returns why it's too late for an attempt that starts at `startMs` and takes `neededMs`. */
export function findLateStart({ draft, dueMs }: ClaimedDraft, startMs: number, neededMs: number): string | undefined {
  if (startMs >= Date.parse(draft.expiresAt)) return 'the action would expire before the next one';
  return startMs + neededMs > dueMs ? "the next one would not fit into the action's timeout" : undefined;
}

/**
 * Checks a claimed action like one that is about to start, and returns what prevents a retry. Rate limits don't apply,
 * because all attempts share the claim's permit. Throws if the database or Temporal fails.
 */
export async function findRetryObstacle(
  claimed: ClaimedDraft,
  beginByMs: number,
  deps: ExecutorDeps,
  link: ActivityLink,
): Promise<string | undefined> {
  const untilMs = Math.min(beginByMs, claimed.dueMs);
  // A request to Temporal can hang for longer than the activity may run, and the known failure would be lost with it.
  const obstacle = await waitAtMost(askTemporal(claimed, untilMs, deps, link), untilMs - Date.now(), UNCONFIRMED);
  return obstacle ?? askDatabase(claimed, deps);
}

async function askTemporal(
  { draft, approved, version }: ClaimedDraft,
  untilMs: number,
  deps: ExecutorDeps,
  link: ActivityLink,
): Promise<string | undefined> {
  if (!(await reportClaimWithRetries(link, version, untilMs))) return UNCONFIRMED;
  if ((await checkProposingRun(approved, deps)) !== undefined) return `run ${draft.run} has ended`;
  return (await link.isCancelRequested()) ? ACTION_CANCELLED : findInterruption(link);
}

async function askDatabase(
  { draft, action, approved, version, written, session }: ClaimedDraft,
  deps: ExecutorDeps,
): Promise<string | undefined> {
  // Facts can take seconds, so stops are checked afterwards.
  const ruled = await judgeByRules(written.request.state, draft, action, deps);
  const judged = await checkBeforeRetry(approved, deps);
  const request = await deps.store.requests.get(draft.id);
  if (request === undefined || request.version < version) return 'the database was restored from a backup';
  // Once the outcome is marked as unknown, an operator may record that nothing happened and propose the action again.
  if (request.state.draft?.status !== 'executing') return 'the action was no longer recorded as running';
  const stop = await findStopReason(draft, deps);
  if (stop !== undefined) return stop;
  // An MCP call keeps waiting until it can be judged.
  if (session && ruled && 'result' in ruled && WAITING_RESULTS.includes(ruled.result)) throw new NotJudged(ruled.error);
  if (ruled !== undefined && 'result' in ruled) return `the rules didn't permit another (${ruled.error})`;
  const charged = (request.state.draft.charges ?? []).map(identifyCharge);
  if (ruled?.charges.some((charge) => !charged.includes(identifyCharge(charge))))
    return 'its budget had changed since the first';
  return judged.ok ? undefined : `the action is no longer permitted (${judged.refusal.error})`;
}

function identifyCharge({ name, part, amount, max, seconds }: Charge): string {
  return JSON.stringify([name, part, amount, max, seconds]);
}

export async function findStopReason(draft: Draft, { store }: ExecutorDeps): Promise<string | undefined> {
  const stop = await store.claims.findStopOfEffects(draft);
  return stop && describeRetryStop(stop, draft);
}

export function describeRetryStop(stop: Stop, draft: Draft): string {
  switch (stop.kind) {
    case 'revoked':
      return `agent ${draft.agent} was revoked`;
    case 'finding':
      return `run ${draft.run} was paused for a problem that agent ${stop.by} reported`;
    case 'overdue':
      return `run ${draft.run} was waiting for the overdue request ${stop.requestId}`;
    case 'paused':
      return describePause(stop, draft);
  }
}
