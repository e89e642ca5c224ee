import { actionWorkflowId } from '../../contract/ids.ts';
import type { OrderAnswer } from '../../contract/orders.ts';
import { createEmptyChanges } from '../../policy/approval/request-state.ts';
import { digestReceipt, explainCorrectedPlan } from '../../policy/dispatch/correction.ts';
import { isBeforeClaim, type DraftState } from '../../policy/dispatch/draft-state.ts';
import { createCaller } from '../../store/approval/create-caller.ts';
import { NO_ANSWER } from '../../store/approval/requests.ts';
import type { Store } from '../../store/open.ts';
import { cancelUnstartedParts } from '../approval/request-change.ts';
import { signalToContinue } from '../run/continue-run.ts';
import type { Verified } from './handler.ts';

type Answer = OrderAnswer<'correct'>;

/** Records that a completed action didn't happen, and stops the running plans of its run. Safe to repeat. */
export async function correct(order: Verified<'correct'>, store: Store): Promise<Answer> {
  const { requestId: id, receipt, by, reason, time } = order;
  const draft = (await store.requests.get(id))?.state.draft;
  if (draft === undefined) return { outcome: 'Invalid', message: `Action ${id} was not found.` };
  const refusal = explainRefusal(draft, receipt);
  if (refusal !== undefined) return { outcome: 'Invalid', message: refusal };

  const { run } = draft.request;
  // A repeated order mustn't stop a plan that was approved after the correction.
  const isNew = draft.correction === undefined && (await store.corrections.correct({ id, run }, { by, reason, time }));
  const stepIds = await store.corrections.listStoppedSteps(run);
  for (const stepId of stepIds) await withdrawStep(stepId, id, store);
  if (!isNew) return { outcome: 'unchanged', message: `Action ${id} was already corrected.` };

  const stop =
    stepIds.length === 0 ? '' : ` Run ${run} stops its plan, but a step that has already started will finish.`;
  return {
    outcome: 'accepted',
    message: `Recorded that action ${id} did not happen. Repeating it needs approval.${stop}`,
  };
}

function explainRefusal(draft: DraftState, receipt: string): string | undefined {
  const { request, status, call, correction } = draft;
  const id = request.draftId;
  if (call !== undefined)
    return `Action ${id} is a tool call, and its caller already has the result. It can't be corrected.`;
  if (status === 'needs_reconciliation')
    return `The outcome of action ${id} is unknown. Record it with: mandate reconcile ${id} did-not-happen`;
  if (status !== 'completed' && correction === undefined)
    return `Only a completed action can be corrected, but the status of action ${id} is ${status}.`;
  if (receipt === digestReceipt(correction ?? draft)) return undefined;
  return `${receipt} isn't the receipt of action ${id}, so nothing was changed. Check the action with: mandate show ${id}`;
}

/** Without this, a step would wait for an approval or a limit, only to be refused before its claim. */
async function withdrawStep(stepId: string, correctedId: string, { requests }: Store): Promise<void> {
  const caller = createCaller(stepId);
  await requests.updateRequest(caller, (current) => {
    if (current === undefined || !isBeforeClaim(current.state.draft)) return NO_ANSWER;
    const changes = createEmptyChanges();
    const state = cancelUnstartedParts(current.state, explainCorrectedPlan(correctedId), changes, caller.nowMs);
    return { ...NO_ANSWER, state, changes };
  });
  await signalToContinue(actionWorkflowId(stepId));
}
