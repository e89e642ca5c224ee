import type { OrderAnswer } from '../../contract/orders.ts';
import { readCodingAgentCall } from '../../policy/approval/agent-call-request.ts';
import { ApprovalLifecycle } from '../../policy/approval/approval-lifecycle.ts';
import { toInboxItem } from '../../policy/approval/inbox-item.ts';
import { createEmptyChanges, type RequestState } from '../../policy/approval/request-state.ts';
import { isEnded, toRejectionError } from '../../policy/approval/state.ts';
import { deriveCallId, getApprovalId, isCall } from '../../policy/call/call-request.ts';
import { keepsApproval } from '../../policy/call/call-status.ts';
import { DraftLifecycle } from '../../policy/dispatch/draft-lifecycle.ts';
import { createCaller } from '../../store/approval/create-caller.ts';
import type { Store } from '../../store/open.ts';
import type { Verified } from './handler.ts';

type Answer = OrderAnswer<'takeBack'>;
type TakeBackStore = Pick<Store, 'requests' | 'toolCalls'>;

/**
 * Turns the approval of an unclaimed call into a rejection. A claim locks the same row and checks its version, so only
 * one of the two succeeds. Safe to repeat.
 */
export async function takeBack(order: Verified<'takeBack'>, store: TakeBackStore): Promise<Answer> {
  let requestId = (await findHeir(order.requestId, store)) ?? order.requestId;
  for (;;) {
    const answer = await rejectApproved({ ...order, requestId }, store);
    // The agent may have repeated an interrupted call in the meantime.
    const heir = answer.outcome === 'accepted' ? await findHeir(requestId, store) : undefined;
    if (heir === undefined) return answer;
    requestId = heir;
  }
}

/** Returns the latest action that has inherited the approval of an interrupted one. */
async function findHeir(id: string, { toolCalls }: Pick<Store, 'toolCalls'>): Promise<string | undefined> {
  const action = await toolCalls.get(id);
  if (action === undefined || !action.state.draft.call.isInterrupted) return undefined;
  const { state } = action;
  const current = (await toolCalls.findCurrent(action)).state;
  if (current !== state && getApprovalId(current) === getApprovalId(state)) return current.requestId;
  // Up to 0.3.0, an action didn't name the one that it replaced.
  const { identity, repetition } = state.draft.call;
  const later = await toolCalls.listDuplicates(identity, '', deriveCallId(identity, repetition + 1));
  const heir = later.findLast(
    (each) => each.state.draft.call.repetition > repetition && getApprovalId(each.state) === getApprovalId(state),
  );
  return heir && ((await findHeir(heir.state.requestId, { toolCalls })) ?? heir.state.requestId);
}

function rejectApproved(order: Verified<'takeBack'>, { requests }: TakeBackStore): Promise<Answer> {
  const { requestId, orderId, by, reason } = order;
  const caller = createCaller(requestId);
  return requests.updateRequest<Answer>(caller, (current) => {
    if (current === undefined) {
      const message = `Request ${requestId} was not found. The web UI lists approved requests under "Decided": mandate open`;
      return { createCallerAnswer: () => ({ outcome: 'Invalid', message }) };
    }
    const { question, draft } = current.state;
    if (question === undefined || draft?.call === undefined) {
      const message = `Request ${requestId} isn't for a tool call, so its approval can't be taken back.`;
      return { createCallerAnswer: () => ({ outcome: 'Invalid', message }) };
    }
    const message = `Took back the approval of ${question.subject.title}. The call won't run, and the agent will see it as rejected.`;
    const isRepeated = question.approval.rejections.some(({ decisionId }) => decisionId === orderId);
    const answer: Answer | undefined = isRepeated
      ? { outcome: 'accepted', message }
      : refuseTakeBack(current.state, by);
    if (answer !== undefined) return { createCallerAnswer: () => answer };

    const changes = createEmptyChanges();
    const asked = new ApprovalLifecycle(current.state, question, changes);
    asked.takeBack({ by, decisionId: orderId, reason }, caller.nowMs);
    const ending = new DraftLifecycle(draft, changes);
    if (draft.status === 'approved') ending.applyRequestEnd(asked.question);
    // An interrupted action has already ended, and only gets the new reason.
    else ending.draft = { ...draft, ...toRejectionError(asked.approval) };
    // The approver wants this end, so operators need no alarm.
    const notices = changes.notices.filter((each) => each.class !== 'effect_refused');
    const state = { ...current.state, question: asked.question, draft: ending.draft };
    return { state, changes: { ...changes, notices }, createCallerAnswer: () => ({ outcome: 'accepted', message }) };
  });
}

export function mayTakeBack(state: RequestState, person: string): boolean {
  return refuseTakeBack(state, person) === undefined;
}

function refuseTakeBack(state: RequestState, by: string): Answer | undefined {
  const { requestId, question, draft } = state;
  if (question === undefined || draft?.call === undefined)
    return { outcome: 'Invalid', message: `Request ${requestId} isn't for a tool call.` };
  const { approval, approvedIn } = question;
  if (!isEnded(approval)) {
    const message = `Request ${requestId} is not approved yet. See who still has to decide with: mandate inbox ${requestId}`;
    return { outcome: 'Invalid', message };
  }
  if (draft.call.holder !== undefined && !draft.call.isInterrupted) {
    const message = `The agent has already claimed the call. Show its outcome with: mandate show ${requestId}`;
    return { outcome: 'TooLate', message };
  }
  if (draft.status !== 'approved' && !(isCall(state) && keepsApproval(state, Date.now())))
    return { outcome: 'unchanged', message: `Request ${requestId} has ended, and its call won't run.` };
  const approvers = approval.approvals.map((vote) => vote.by);
  if (!approvers.includes(by)) {
    const message = `Only ${approvers.join(' or ')} can take this approval back. Operators can stop the agent with: mandate pause --agent ${draft.request.agent}`;
    return { outcome: 'NotAnApprover', message };
  }
  // The next call would inherit the same approval.
  if (approvedIn !== undefined && readCodingAgentCall(toInboxItem(state, question))?.isForSession === true) {
    const message = `Request ${approvedIn} allows this call for its session. An operator can revoke the session in the web UI.`;
    return { outcome: 'TooLate', message };
  }
  return undefined;
}
