// A call that its MCP server hasn't taken keeps its claim, and is offered again until its approval expires. That can
// take a day. So people have to see the wait, and only something final ends it: a pause or an outage just extends it.
import { randomUUID } from 'node:crypto';
import type { RequestProgress } from '../../contract/approval/request-progress.ts';
import type { ExecutionFailure } from '../../kinds/define-kind.ts';
import { sanitizeError } from '../../lib/without-secrets.ts';
import { awaitResume, awaitServer, endDelay } from '../../policy/dispatch/draft-delays.ts';
import type { DraftLifecycle } from '../../policy/dispatch/draft-lifecycle.ts';
import { deferForRecheck, isGuardedStep, isRecheckDue } from '../../policy/plan/first-step.ts';
import { buildDraftUpdate, buildRequestUpdate } from '../approval/request-change.ts';
import { sleepUntil, type ActivityLink } from './activity-link.ts';
import type { ClaimedDraft } from './claim-draft.ts';
import { refuseStopped } from './claim-refusal.ts';
import type { ExecutorDeps } from './executor-deps.ts';
import { hasAged, wakeForRecheck } from './recheck-at-claim.ts';
import { ACTION_CANCELLED, describeRetryStop, findInterruption, findLateStart, NotJudged } from './retry-obstacle.ts';

// As for a missing worker.
const ALERT_AFTER_MS = 180_000;
const CHECK_EVERY_MS = 5_000;
const RECHECK_LOOK_MS = 1_000;
const MAX_RECHECK_GAP_MS = 15 * 60_000;
const PLAN_STOPPED = "its plan didn't pass the recheck";

interface Wait {
  readonly claimed: ClaimedDraft;
  readonly deps: ExecutorDeps;
  readonly link: ActivityLink;
}

interface Hold {
  readonly untilMs: number;
  /** Describes the pause, if it's not the server that holds the action. */
  readonly pause?: string | undefined;
}

/**
 * Waits until `prepare` permits the next attempt, and returns its result. A string from either says why there will be
 * no further attempt.
 */
export async function waitForServer<Attempt extends object>(
  { failed, holdSeconds = 0 }: ExecutionFailure,
  delayMs: number,
  wait: Wait,
  prepare: () => Promise<Attempt | string>,
): Promise<Attempt | string> {
  const { draft, action } = wait.claimed;
  const reason = sanitizeError(failed);
  let shownReason = reason;
  let untilMs = Date.now() + Math.max(delayMs, holdSeconds * 1_000, getRecheckGapMs(wait));
  // Other actions have to wait too, even if this process dies.
  if (holdSeconds > 0) {
    const until = new Date(Date.now() + holdSeconds * 1_000).toISOString();
    await wait.deps.store.limits
      .pauseProvider({ tool: draft.kind, provider: action.provider, until, reason })
      .catch(() => undefined);
  }
  for (let wasRefused = false; ;) {
    const end = (await sleepWhileHeld(untilMs, shownReason, wait)) ?? (await awaitFreshReads(wait));
    if (end !== undefined) return end;
    await change(wait, endDelay);
    const next = await prepare().catch((error: unknown) => {
      if (error instanceof NotJudged) shownReason = sanitizeError(error.message);
      return undefined;
    });
    // A pause or a failed query may only have lasted a moment, so a refusal has to come twice in a row.
    if (typeof next === 'object' || (next !== undefined && wasRefused)) return next;
    wasRefused = next !== undefined;
    untilMs = Date.now() + Math.max(CHECK_EVERY_MS, getRecheckGapMs(wait));
  }
}

/** Each offer of a plan's first step costs a recheck, and perhaps a turn, so they get rarer as the wait goes on. */
function getRecheckGapMs({ claimed: { claimedMs, isFirstStep } }: Wait): number {
  return isFirstStep ? Math.round(Math.min((Date.now() - claimedMs) / 4, MAX_RECHECK_GAP_MS)) : 0;
}

/** Holds a plan's first step until a new recheck has passed. Returns early, with the reason, if the action has to end. */
async function awaitFreshReads(wait: Wait): Promise<string | undefined> {
  const { claimed, deps, link } = wait;
  if (!claimed.isFirstStep) return undefined;
  const { id, kind } = claimed.draft;
  let outdated: string | undefined;

  const look = async (): Promise<'passed' | 'due' | 'stopped'> => {
    const agent = await deps.store.agents.findProposingAgent(id);
    const recheck = agent?.planProgress?.recheck;
    if (agent === undefined || recheck === undefined || !isGuardedStep(agent, id)) return 'stopped';
    outdated ??= recheck.id;
    if (!isRecheckDue(agent, outdated) && !(await hasAged(agent, kind, deps.store))) return 'passed';
    if (recheck.status !== 'passed') return 'due';
    outdated = recheck.id;
    await change(wait, (changing) => deferForRecheck(changing, recheck.id, Date.now() + RECHECK_LOOK_MS));
    await wakeForRecheck({ agent, outdated });
    return 'due';
  };
  for (;;) {
    const found = await look().catch(() => 'due');
    if (found !== 'due') return found === 'stopped' ? PLAN_STOPPED : undefined;
    await sleepUntil(Date.now() + RECHECK_LOOK_MS, link);
    const end = findInterruption(link) ?? findLateStart(claimed, Date.now(), 0);
    if (end !== undefined) return end;
    if (await link.isCancelRequested().catch(() => false)) return ACTION_CANCELLED;
  }
}

/** Returns early, with the reason, if the action has to end. */
async function sleepWhileHeld(firstMs: number, reason: string, wait: Wait): Promise<string | undefined> {
  const { claimed, link } = wait;
  let hold: Hold = { untilMs: firstMs };
  for (let shown: string | undefined; ;) {
    const { untilMs, pause } = hold;
    const end = findInterruption(link) ?? findLateStart(claimed, Math.max(untilMs, Date.now()), 0);
    if (end !== undefined) return end;
    const isLong = untilMs - claimed.claimedMs >= ALERT_AFTER_MS;
    if (shown !== (pause ?? reason))
      await change(wait, (changing) =>
        pause === undefined
          ? awaitServer(changing, { reason, untilMs, isLong })
          : awaitResume(changing, pause, untilMs),
      );
    shown = pause ?? reason;

    await sleepUntil(Math.min(untilMs, Date.now() + CHECK_EVERY_MS), link);
    const found = await checkHolds(wait).catch((): Hold => ({ pause, untilMs: Date.now() + CHECK_EVERY_MS }));
    if (typeof found === 'string') return found;
    hold = { ...found, untilMs: Math.max(untilMs, found.untilMs) };
    if (Date.now() >= hold.untilMs) return undefined;
  }
}

/** Returns why the action has to end, or what holds it. */
async function checkHolds({ claimed: { draft, action }, deps: { store }, link }: Wait): Promise<string | Hold> {
  const stop = await store.claims.findStopOfEffects(draft);
  if (stop?.kind === 'revoked') return describeRetryStop(stop, draft);
  if (await link.isCancelRequested()) return ACTION_CANCELLED;
  if (stop !== undefined) return { untilMs: Date.now() + CHECK_EVERY_MS, pause: refuseStopped(stop, draft).error };
  // The server may have asked another action to wait in the meantime.
  return { untilMs: (await store.limits.findProviderPauseEndMs({ tool: draft.kind, provider: action.provider })) ?? 0 };
}

/** The wait goes on even if it can't be shown. */
async function change({ claimed, deps }: Wait, update: (changing: DraftLifecycle) => void): Promise<void> {
  const { id } = claimed.draft;
  const nowMs = Date.now();
  await deps.store.requests
    .updateRequest<RequestProgress>({ id, call: `wait/${randomUUID()}`, nowMs }, (current) => {
      // A version from before a restore must stay behind the claim's, or the next attempt wouldn't notice it.
      if (current === undefined || current.version < claimed.version) throw new Error(`Action ${id} was restored.`);
      return current.state.draft?.status === 'executing'
        ? buildDraftUpdate(current.state, nowMs, update)
        : buildRequestUpdate(current.state, undefined, nowMs);
    })
    .catch(() => undefined);
}
