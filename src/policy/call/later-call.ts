import type { LaterOutcome } from '../../contract/call/due.ts';
import type { JsonObject } from '../../contract/json.ts';
import { isErased } from '../retention.ts';
import { getDueMs, type CallRequest } from './call-request.ts';
import { getCallStatus, isReplaceable } from './call-status.ts';
import { isRetryDelayed } from './retry.ts';

/** A call with `later` that had to wait. It is stored until its application has learned how it has ended. */
export interface LaterCall {
  /** Sorts the calls in the order in which they were made. */
  readonly id: string;
  readonly agent: string;
  readonly session: string;
  readonly tool: string;
  /** Changes if another request replaces that of the call. */
  readonly actionId: string;
  /** Missing after retention. */
  readonly content: LaterContent | undefined;
  /** Set if the call has ended without its action, as when the rules deny one of two sessions that share a key. */
  readonly endedAs: 'denied' | 'failed' | undefined;
  /** Whether the application has learned that the outcome is unknown. */
  readonly knowsUnknown: boolean;
  /** Set while pollers fail to run the call: until when it still holds up the later ones. */
  readonly keepsTurnUntilMs: number | undefined;
}

export interface LaterCallWithAction {
  readonly later: LaterCall;
  readonly action: CallRequest;
}

export interface LaterContent {
  readonly callId: string;
  /** The ID that the caller was given. Missing in calls that version 0.5.0 or earlier has stored. */
  readonly firstActionId?: string;
  readonly input: JsonObject;
  readonly hints?: JsonObject | undefined;
  /** Set once a repeat was told to wait. The first request may still be running then, if its client has timed out. */
  readonly isJoined?: true;
  /** Explains `endedAs`. */
  readonly reason?: string | undefined;
}

export type Ending = LaterOutcome['status'];

const KEEP_TURN_MS = 300_000;

/** Returns what a poller must do for a call: run it (`approved`), deliver its outcome, or nothing. */
export function findDueWork(later: LaterCall, action: CallRequest, nowMs: number): 'approved' | Ending | undefined {
  if (later.endedAs !== undefined) return later.endedAs;
  const { draft } = action;
  const status = getCallStatus(action);
  switch (status) {
    case 'pending':
    case 'running':
      return undefined;
    case 'approved':
      return (draft.deferred?.untilMs ?? 0) > nowMs ? undefined : 'approved';
    case 'unknown':
      return later.knowsUnknown ? undefined : 'unknown';
    case 'done':
    case 'failed':
    case 'rejected':
      return status;
    case 'lapsed':
      return draft.status === 'expired' ? 'expired' : 'failed';
    case 'withdrawn':
    case 'interrupted':
      if (draft.call.endedAs !== undefined) return draft.call.endedAs;
      if (isReplaceable(action, nowMs)) return isRetryDelayed(draft, nowMs) ? undefined : 'approved';
      return isErased(draft.call) ? 'failed' : 'expired';
  }
}

/**
 * Returns until when a call that a poller has failed to run holds up the later ones. A brief outage must not change their
 * order, and a fault that needs a new deployment must not block them for days.
 */
export function planTurnEndMs(isToolMissing: boolean, nowMs: number): number {
  return isToolMissing ? nowMs : nowMs + KEEP_TURN_MS;
}

/** Returns whether a call keeps another approved call of its session from starting. */
export function holdsUp({ later, action }: LaterCallWithAction, other: LaterCall, nowMs: number): boolean {
  if (later.endedAs !== undefined) return false;
  const status = getCallStatus(action);
  if (status === 'running') return nowMs <= getDueMs(action.draft);
  const isStuck = nowMs >= (later.keepsTurnUntilMs ?? Infinity);
  if (isStuck || later.id > other.id) return false;
  return status === 'approved' || isReplaceable(action, nowMs);
}
