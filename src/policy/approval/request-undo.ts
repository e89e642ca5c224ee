import type { InboxItem } from '../../contract/approval/request.ts';
import { parseReversibility, getReversibility } from '../../contract/dispatch/kinds.ts';
import type { Reversibility } from '../../contract/dispatch/kinds.ts';
import { isHookCall } from '../../contract/dispatch/subject.ts';
import { actionWorkflowId } from '../../contract/ids.ts';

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
  // The rule that asks about the call of a hook says whether it can be undone.
  const known = isHookCall(action) ? undefined : getReversibility(action.kind);
  if (known !== undefined) return known;
  const { undo } = context;
  // Other programs write the context of their requests themselves, so it is not trusted.
  const recorded =
    workflowId === actionWorkflowId(requestId) && typeof undo === 'string' ? parseReversibility(undo) : undefined;
  return recorded ?? (irreversible ? { possible: 'no', how: 'The requester says so.' } : undefined);
}
