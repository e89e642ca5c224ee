import { applyObjections, approvesOnTimeout, preventApprovalOnTimeout } from '../../policy/approval/objection.ts';
import type { ApprovalState } from '../../policy/approval/state.ts';
import type { Store } from '../../store/open.ts';
import { signalToContinue } from '../run/continue-run.ts';

// Further requests learn of an objection at their deadline.
const MAX_UPDATED = 200;

/** Saves the objections that a run's own workflow has received. Safe to repeat. */
export async function saveRunObjections(run: string, objectors: readonly string[], store: Store): Promise<void> {
  if (objectors.length === 0) return;
  await store.rejections.addObjectors(run, objectors);
  await showObjections(run, objectors, store);
}

/** Has the open requests of a run show that their timeout no longer approves. */
export async function showObjections(run: string, objectors: readonly string[], { requests }: Store): Promise<void> {
  if (objectors.length === 0) return;
  const open = await requests.listStates({ run, openStatus: 'pending', limit: MAX_UPDATED });
  for (const { workflowId, question } of open) {
    if (question !== undefined && applyObjections(question.approval, objectors) !== question.approval)
      await signalToContinue(workflowId);
  }
}

/** Returns the change that the objections in its run make to a request. */
export async function readObjections(
  approval: ApprovalState | undefined,
  run: string | undefined,
  { rejections, runs }: Pick<Store, 'rejections' | 'runs'>,
  isRunStuck = false,
): Promise<(state: ApprovalState) => ApprovalState> {
  if (approval === undefined || run === undefined || !approvesOnTimeout(approval)) return (state) => state;
  if (isRunStuck) return (state) => preventApprovalOnTimeout(state, 'its run keeps failing, and may hold a rejection');
  if ((await runs.get(run))?.restoredFrom !== undefined)
    return (state) => preventApprovalOnTimeout(state, 'a restored backup may lack rejections of its run');
  const objectors = await rejections.listObjectors(run);
  return (state) => applyObjections(state, objectors);
}
