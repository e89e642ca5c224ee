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
import { verifyOneDecision, type VerifyDeps } from './verify-decision.ts';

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
  const author = await verifyOneDecision({ requestId: named, ...times, decision }, deps);
  return author.ok ? author.by : undefined;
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
