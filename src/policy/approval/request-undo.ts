import { readExactPlan, selectTicked } from '../../contract/agent/exact-plan.ts';
import type { InboxItem } from '../../contract/approval/request.ts';
import { TOOL_CALL } from '../../contract/call/call.ts';
import { parseReversibility, getReversibility, type Reversibility } from '../../contract/dispatch/kinds.ts';
import { isHookCall } from '../../contract/dispatch/subject.ts';
import { actionWorkflowId } from '../../contract/ids.ts';
import { cannotBeUndone, IRREVERSIBLE_MARK, UNKNOWN_UNDO_MARK } from '../plan/step-undo.ts';

type Asked = Pick<InboxItem, 'action' | 'context' | 'irreversible' | 'requestId' | 'workflowId'>;

/**
 * Returns whether and how an action can be undone: from its kind, from the worker that has the kind's module, or from
 * the program that requested it. Returns undefined if that is unknown.
 */
export function findActionReversibility({
  action,
  context,
  irreversible,
  requestId,
  workflowId,
}: Asked): Reversibility | undefined {
  if (workflowId !== actionWorkflowId(requestId) && skipsAllIrreversible(action)) return undefined;
  // The rule that asks about a call says whether it can be undone.
  const known = action.kind === TOOL_CALL ? undefined : getReversibility(action.kind);
  const { undo } = context;
  // Other programs write the context of their requests themselves, so it is not trusted.
  const recorded =
    workflowId === actionWorkflowId(requestId) && typeof undo === 'string' ? parseReversibility(undo) : undefined;
  // A rule can declare an action irreversible although its kind isn't.
  if (recorded?.possible === 'no' && (known?.possible !== 'no' || known.isUnknown)) return recorded;
  return known ?? recorded ?? (irreversible ? { possible: 'no', how: '' } : undefined);
}

/** A plan is marked as irreversible when it's requested, before anyone has unticked a step. */
function skipsAllIrreversible(action: Asked['action']): boolean {
  const { steps = [], skip = [] } = readExactPlan(action) ?? {};
  return steps.some(({ irreversible }) => irreversible) && !selectTicked(steps, skip).some(cannotBeUndone);
}

/** Returns whether an action is irreversible, or is the call of a tool that no line declares reversible. */
export function mayBeIrreversible(item: Asked): boolean {
  const isOfTool = item.action.kind === TOOL_CALL && !isHookCall(item.action);
  return item.irreversible || (isOfTool && findActionReversibility(item)?.possible !== 'yes');
}

export const UNDO_UNKNOWN = "Mandate doesn't know whether this can be undone.";

/** Returns the badge of an action that is treated as irreversible. */
export function labelFinality(undo: Reversibility | undefined): string {
  return undo?.isUnknown ? UNKNOWN_UNDO_MARK : IRREVERSIBLE_MARK;
}
