import { digestOf } from '../../contract/canonical.ts';
import type { DispatchInput } from '../../contract/dispatch/dispatch.ts';
import { DEFAULT_TTL_SECONDS, readExplicitTtl } from '../../contract/dispatch/ttl.ts';
import type { ActionRule } from '../../contract/run/pipeline.ts';
import { advanceRequest, openUndecidedRequest, type Timing } from '../approval/deadline.ts';
import type { DraftState, PlanApproval } from './draft-state.ts';

/** Returns when an action expires. Without an explicit `ttlSeconds`, it never does while it waits for a decision. */
export function getExpiryMs({ request, status, expiresAtMs }: DraftState): number {
  return status === 'pending' && readExplicitTtl(request) === undefined ? Infinity : expiresAtMs;
}

/** Returns when an action expires once its request is approved. */
export function getExpiryAfterApproval({ request, expiresAtMs }: DraftState, approvedAtMs: number): number {
  return readExplicitTtl(request) === undefined ? approvedAtMs + DEFAULT_TTL_SECONDS * 1_000 : expiresAtMs;
}

export function expireWithPlan(draft: DraftState, approval: PlanApproval | undefined): DraftState {
  return { ...draft, expiresAtMs: Math.min(draft.expiresAtMs, approval?.expiresAtMs ?? Infinity) };
}

/** Returns the digest by which a repeated dispatch is recognized. Those stored by 0.6.0 include the default TTL. */
export function digestDispatchInput({ hasDefaultTtl: _mark, ttlSeconds, ...input }: DispatchInput): string {
  return digestOf({ ...input, ttlSeconds: ttlSeconds ?? DEFAULT_TTL_SECONDS });
}

/** Returns a warning if an explicit `ttlSeconds` ends an action before its `onTimeout` has had its full effect. */
export function explainDefeatedTimeout(rule: ActionRule): string | undefined {
  const { kind, approval } = rule;
  const ttlSeconds = readExplicitTtl(rule);
  if (approval === 'none' || ttlSeconds === undefined) return undefined;

  const { onTimeout } = approval;
  const openSeconds = getOpenSeconds(approval);
  // An action that its timeout approves still needs time to run.
  const isLongEnough = onTimeout === 'approve' ? ttlSeconds > openSeconds : ttlSeconds >= openSeconds;
  if (isLongEnough) return undefined;

  const expiry = `${kind} expires ${ttlSeconds} seconds after it's proposed`;
  if (onTimeout === 'suspend')
    return `${expiry}, so "onTimeout: suspend" can't keep its request open any longer. To wait for a decision, remove ttlSeconds.`;
  return `${expiry}, which is too early for "onTimeout: ${onTimeout}". Remove ttlSeconds, or raise it above ${openSeconds}.`;
}

/** Returns how long a request stays open if nobody decides. */
function getOpenSeconds(timing: Timing): number {
  const { endedAtMs = Infinity } = advanceRequest(openUndecidedRequest(timing), Infinity);
  return endedAtMs / 1_000;
}
