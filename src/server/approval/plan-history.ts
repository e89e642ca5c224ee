import { readAppliedPlans } from '../../activities/run/read-plans.ts';
import type { InboxItem } from '../../contract/approval/request.ts';
import type { AppliedPlan } from '../../contract/run/applied-plan.ts';
import { toInboxItem } from '../../policy/approval/inbox-item.ts';
import { readRequestedPlan } from '../../policy/plan/requested-plan.ts';
import type { Store } from '../../store/open.ts';

/** Returns how far an approved exact plan has got. */
export async function findProgress(item: InboxItem, store: Store): Promise<AppliedPlan | undefined> {
  const mayBeApproved = item.status === 'approved' || item.default === 'approve';
  if (item.runId === undefined || !mayBeApproved || readRequestedPlan(item) === undefined) return undefined;
  const plans = await readAppliedPlans(item.runId, store, Infinity);
  return plans?.find(({ requestId }) => requestId === item.requestId);
}

/** Returns the request of the plan that a revision replaces. */
export async function findLastPlan(item: InboxItem, { agents, requests }: Store): Promise<InboxItem | undefined> {
  if (readRequestedPlan(item)?.removed === undefined) return undefined;
  const ids = await agents.listPlanRequestIds(item.runId ?? '', item.stage ?? '');
  const id = ids[ids.indexOf(item.requestId) - 1];
  const state = id === undefined ? undefined : (await requests.get(id))?.state;
  return state?.question && toInboxItem(state, state.question);
}
