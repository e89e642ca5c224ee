import { MAIL_PROOF_PREFIX, salvageRejection } from '../../contract/approval/decision.ts';
import {
  ANY_APPROVER,
  applyObjections,
  approvesOnTimeout,
  preventApprovalOnTimeout,
} from '../../policy/approval/objection.ts';
import type { ApprovalState } from '../../policy/approval/state.ts';
import type { Store } from '../../store/open.ts';
import { signalToContinue } from '../run/continue-run.ts';
import { verifyDecider, type VerifyDeps } from './verify-decision.ts';

// Further requests learn of an objection at their deadline.
const MAX_UPDATED = 200;

/** Returns the verified author of a rejection that cannot count, or undefined. `requestId` is what its proof covers. */
export async function findObjector(
  payload: unknown,
  { requestId, arrivedAtMs }: { readonly requestId: string; readonly arrivedAtMs: number },
  deps: VerifyDeps,
): Promise<string | undefined> {
  const { wire: decision, requestId: named = requestId } = salvageRejection(payload);
  if (decision.by === undefined && decision.proof === undefined) return deps.trustNamespace ? ANY_APPROVER : undefined;
  // Only Mandate sends decisions by e-mail, and it reads the answer.
  if (decision.proof?.startsWith(MAIL_PROOF_PREFIX) === true) return undefined;
  const times = { createdAt: new Date(0).toISOString(), arrivedAt: new Date(arrivedAtMs).toISOString() };
  const author = await verifyDecider({ requestId: named, ...times, decision }, deps);
  return author.ok ? author.by : undefined;
}

/** Saves objections, and has the open requests of the run show that their timeout no longer approves. */
export async function recordObjections(run: string, objectors: readonly string[], store: Store): Promise<void> {
  if (objectors.length === 0 || !(await store.rejections.addObjectors(run, objectors))) return;
  for (const { workflowId, question } of await store.requests.listStates({
    run,
    openStatus: 'pending',
    limit: MAX_UPDATED,
  })) {
    if (question !== undefined && applyObjections(question.approval, objectors) !== question.approval)
      await signalToContinue(workflowId);
  }
}

/** Returns the change that the objections in its run make to a request. */
export async function readObjections(
  approval: ApprovalState | undefined,
  run: string | undefined,
  { rejections, runs }: Pick<Store, 'rejections' | 'runs'>,
): Promise<(state: ApprovalState) => ApprovalState> {
  if (approval === undefined || run === undefined || !approvesOnTimeout(approval)) return (state) => state;
  if ((await runs.get(run))?.restoredFrom !== undefined)
    return (state) => preventApprovalOnTimeout(state, 'a restored backup may lack rejections of its run');
  const objectors = await rejections.listObjectors(run);
  return (state) => applyObjections(state, objectors);
}
