import type { RequestRow } from '../contract/request-table.ts';
import type { RequestState } from './approval/request-state.ts';
import { UNUSED_AFTER_MS } from './call/unused-approval.ts';

const HOUR_MS = 3_600_000;
// Longer than a meeting or lunch, and shorter than a night.
const PAUSE_MS = 4 * HOUR_MS;
// Ends the visit of a screen that reloads itself.
const LONGEST_VISIT_MS = 12 * HOUR_MS;

export const LOOK_BACK_DAYS = 7;
const LOOK_BACK_MS = LOOK_BACK_DAYS * 24 * HOUR_MS;

/** A person's looks at her inbox or the overview, on any device, without a long pause. Times are ISO 8601 in UTC. */
export interface Visit {
  readonly startedAt: string;
  readonly seenAt: string;
  /** Null during the first visit. */
  readonly previousStartedAt: string | null;
  /** The last look of the visit before, or the time at which she dismissed the notice during this one. */
  readonly previousSeenAt: string | null;
}

export function isVisitOver({ startedAt, seenAt }: Visit, nowMs: number): boolean {
  return nowMs - Date.parse(seenAt) > PAUSE_MS || nowMs - Date.parse(startedAt) > LONGEST_VISIT_MS;
}

/** Returns the visit after a further look. */
export function continueVisit(visit: Visit | undefined, nowMs: number): Visit {
  const now = toIso(nowMs);
  if (visit !== undefined && !isVisitOver(visit, nowMs)) return { ...visit, seenAt: now };
  return {
    startedAt: now,
    seenAt: now,
    previousStartedAt: visit?.startedAt ?? null,
    previousSeenAt: visit?.seenAt ?? null,
  };
}

/** Returns the visit after she has dismissed a notice. What has happened since `shownAtMs` is still news. */
export function dismissNews(stored: Visit | undefined, nowMs: number, shownAtMs: number): Visit {
  const visit = continueVisit(stored, nowMs);
  if (shownAtMs <= Date.parse(getNewsPeriod(visit, nowMs).missedSince)) return visit;
  const shownAt = toIso(Math.min(shownAtMs, nowMs));
  return { ...visit, previousStartedAt: shownAt, previousSeenAt: shownAt };
}

/** Returns the visit for a tab that she has left open. Its notice only grows, because she may not have read it yet. */
export function extendVisit(stored: Visit, nowMs: number): Visit {
  // The tab asks after each change, and the store reuses its work while the start stays the same.
  const startMs = nowMs - (nowMs % UNUSED_AFTER_MS);
  return isDismissed(stored) ? continueVisit(stored, startMs) : { ...stored, startedAt: toIso(startMs) };
}

function isDismissed({ startedAt, previousSeenAt }: Visit): boolean {
  return previousSeenAt !== null && previousSeenAt >= startedAt;
}

/** The times that select what a person is told during a visit. */
export interface NewsPeriod {
  /** Requests that expired since then. */
  readonly missedSince: string;
  /** Approvals that were given in this time are followed up. */
  readonly approvedSince: string;
  readonly approvedUntil: string;
  /** Actions that ended earlier were reported during an earlier visit. */
  readonly endedSince: string;
  /** The count of executed actions stops at the start of the visit, so that it does not grow with each approval. */
  readonly countedUntil: string;
}

export function getNewsPeriod(visit: Visit, nowMs: number): NewsPeriod {
  const { startedAt, previousStartedAt, previousSeenAt } = visit;
  const startMs = Date.parse(startedAt);
  const missedSince = previousSeenAt ?? toIso(startMs - LOOK_BACK_MS);
  // An agent needs a moment to use an approval, and the approver has just seen how it stands.
  const settledAt = (atMs: number): string => toIso(Math.max(startMs, atMs - UNUSED_AFTER_MS));
  const ends = { missedSince, approvedUntil: settledAt(nowMs), countedUntil: startedAt };
  if (isDismissed(visit)) {
    const dismissedUntil = settledAt(Date.parse(missedSince));
    return { ...ends, approvedSince: dismissedUntil, endedSince: dismissedUntil };
  }
  // She may have left right after an approval, so all of the last visit counts.
  const endedSince = previousStartedAt ?? missedSince;
  return { ...ends, approvedSince: toIso(Date.parse(endedSince) - LOOK_BACK_MS), endedSince };
}

/** Returns whether the action of a request rests on an approval of this person. */
export function isApprovedBy({ answer, decisions }: RequestRow, person: string): boolean {
  // Her vote may have been one of two that were needed.
  if (!['approved', 'edited', 'earlier_approval', 'standing_approval'].includes(answer)) return false;
  return decisions.some(({ by, verdict, counts }) => by === person && verdict === 'approve' && counts);
}

/** Returns whether an approved action has not run, and either still can or has ended since `since`. */
export function isStillNews({ time, outcome }: RequestRow, { draft }: RequestState, since: string): boolean {
  if (draft === undefined || outcome === 'done' || outcome === 'running') return false;
  if (draft.hasErred === true) return false;
  if (outcome === 'waiting' || outcome === 'unknown') return true;
  // No end is stored. An action that never started has ended with its approval at the latest.
  const endedAtMs = outcome === 'not_run' ? draft.expiresAtMs : (draft.begunAtMs ?? Date.parse(time));
  return time >= since || endedAtMs >= Date.parse(since);
}

function toIso(ms: number): string {
  return new Date(ms).toISOString();
}
