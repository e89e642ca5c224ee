import type { InboxItem } from '../../contract/approval/request.ts';
import { TOOL_CALL } from '../../contract/call/call.ts';
import { isKnownKind } from '../../contract/dispatch/kinds.ts';
import type { StandingApprovalScope } from '../../contract/standing-approval.ts';
import { actionWorkflowId } from '../../contract/ids.ts';
import { TargetPattern } from '../../contract/target-pattern.ts';
import { findActionReversibility } from '../approval/request-undo.ts';
import type { RequestState } from '../approval/request-state.ts';
import { isUnderExactPlan } from '../plan/requested-plan.ts';
import { matchesTarget } from './target-pattern.ts';

/** The maximum uses and hours of a standing approval that follows from a single approval. */
export const REPEAT_LIMITS = { uses: 5, hours: 8 } as const;

/**
 * Returns the scope that lets an agent repeat an action on the same target in the rest of its run. Returns undefined if
 * people must decide each time: for irreversible and restricted actions, for actions outside an agent's run, and if one
 * approver is not enough.
 */
export function findRepeatScope(item: InboxItem, state?: RequestState): StandingApprovalScope | undefined {
  const { action, context, runId, needs, votes, requestId, workflowId } = item;
  // Other programs can name any agent, and execute the approved action themselves.
  if (workflowId !== actionWorkflowId(requestId)) return undefined;
  // Beside an exact plan, a repeat would need approval anyway.
  if (state !== undefined && isUnderExactPlan(state)) return undefined;
  if (needs['approvals'] !== 1 || votes.length > 0) return undefined;
  const { agent, nonDelegable } = context;
  const { kind } = action;
  // A project's line cannot make a call reversible for a standing approval.
  if (kind === TOOL_CALL) return undefined;
  // The scope has no amounts, so it would promise more than the rules permit.
  if (item.isRuled) return undefined;
  if (!isKnownKind(kind) || (findActionReversibility(item)?.possible ?? 'no') === 'no') return undefined;
  if (typeof agent !== 'string' || runId === undefined || nonDelegable !== undefined) return undefined;
  const target = TargetPattern.safeParse(
    Object.fromEntries(
      Object.entries(action.target).map(([name, value]) => [
        name,
        typeof value === 'string' ? value : JSON.stringify(value),
      ]),
    ),
  ).data;
  // A star in the target would match other targets.
  const isExact = target !== undefined && !Object.values(target).some((text) => text.includes('*'));
  if (!isExact || !matchesTarget(target, action.target)) return undefined;
  return { kinds: [kind], targets: [target], agents: [agent], run: runId, maxAmounts: {} };
}
