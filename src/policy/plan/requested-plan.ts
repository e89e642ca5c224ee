import { readExactPlan, type ExactPlan } from '../../contract/agent/exact-plan.ts';
import type { InboxItem } from '../../contract/approval/request.ts';
import { actionWorkflowId } from '../../contract/ids.ts';
import { countText } from '../review/phrases.ts';

export type PlanRequest = Pick<InboxItem, 'requestId' | 'workflowId' | 'action' | 'editable'>;

/** Returns the list that approvers tick. An agent's action never counts as one, whatever its kind and payload. */
export function readRequestedPlan({ requestId, workflowId, action, editable }: PlanRequest): ExactPlan | undefined {
  return workflowId !== actionWorkflowId(requestId) && editable.join() === 'skip' ? readExactPlan(action) : undefined;
}

/** Returns `14 actions` or `13 of 14 actions`. */
export function countTickedText(total: number, skipped: number): string {
  return skipped === 0 ? countText(total, 'action') : `${total - skipped} of ${countText(total, 'action')}`;
}
