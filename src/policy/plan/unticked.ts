import { readExactPlan, selectTicked } from '../../contract/agent/exact-plan.ts';
import type { ApprovalState } from '../approval/state.ts';

/** Returns the digests of the actions that an approved plan leaves out. They count as rejected. */
export function listUntickedDigests({ status, action }: Pick<ApprovalState, 'status' | 'action'>): string[] {
  const plan = status === 'approved' ? readExactPlan(action) : undefined;
  if (plan === undefined) return [];
  const digests = plan.steps.map(({ digest }) => digest);
  // In "restart, migrate, restart", one restart may stay.
  const ticked = selectTicked(digests, plan.skip);
  return [...new Set(digests)].filter((digest) => !ticked.includes(digest));
}
