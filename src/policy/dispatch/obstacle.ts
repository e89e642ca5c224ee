import type { Coverage } from '../standing-approval/coverage.ts';

/** What is read about an approved action before an executor or a caller claims it. */
export interface ClaimFacts {
  readonly expiresAtMs: number;
  /** Why the agent's trust tier or the scope of its stage excludes the action. */
  readonly scopeViolation?: string | undefined;
  /** Set if a standing approval has approved the action. */
  readonly coverage?: Coverage | undefined;
  /** Otherwise: how its approval falls short of the current approval rules. */
  readonly ruleViolation?: string | undefined;
}

export interface Obstacle {
  readonly why: 'expired' | 'out_of_scope' | 'not_covered' | 'approval_rules';
  readonly reason: string;
}

/** Returns the first reason not to claim an approved action. Stops and limits are checked with the claim. */
export function findObstacle(facts: ClaimFacts, nowMs: number): Obstacle | undefined {
  const { expiresAtMs, scopeViolation, coverage, ruleViolation } = facts;
  if (nowMs >= expiresAtMs) {
    const reason = `The action expired at ${new Date(expiresAtMs).toISOString()}. Propose the action again.`;
    return { why: 'expired', reason };
  }
  if (scopeViolation !== undefined) return { why: 'out_of_scope', reason: scopeViolation };
  if (coverage?.ok === false) return { why: 'not_covered', reason: coverage.reason };
  return ruleViolation === undefined ? undefined : { why: 'approval_rules', reason: ruleViolation };
}
