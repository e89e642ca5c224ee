import { readAppliedPlans } from '../../activities/run/read-plans.ts';
import type { InboxItem } from '../../contract/approval/request.ts';
import type { AppliedPlan } from '../../contract/run/applied-plan.ts';
import { toInboxItem } from '../../policy/approval/inbox-item.ts';
import { readRequestedPlan } from '../../policy/plan/requested-plan.ts';
import type { Store } from '../../store/open.ts';

// A finding, or a request of a parallel stage, can come between a plan and its revision.
const MAX_SEARCHED = 5;

/** Returns how far an approved exact plan has got. */
export async function findProgress(item: InboxItem, store: Store): Promise<AppliedPlan | undefined> {
  if (item.runId === undefined || item.status !== 'approved' || readRequestedPlan(item) === undefined) return undefined;
  const plans = await readAppliedPlans(item.runId, store, Infinity);
  return plans?.find(({ requestId }) => requestId === item.requestId);
}

/** Returns the request of the plan that a revision replaces. */
export async function findLastPlan(item: InboxItem, { requests }: Store): Promise<InboxItem | undefined> {
  if (item.runId === undefined || readRequestedPlan(item)?.removed === undefined) return undefined;
  const ids = (await requests.listOpened(item.runId)).map(({ requestId }) => requestId);
  const older = ids.slice(ids.indexOf(item.requestId) + 1);
  for (const id of older.slice(0, MAX_SEARCHED)) {
    const state = (await requests.get(id))?.state;
    if (state?.question === undefined) continue;
    const other = toInboxItem(state, state.question);
    if (other.stage === item.stage && readRequestedPlan(other) !== undefined) return other;
  }
  return undefined;
}
