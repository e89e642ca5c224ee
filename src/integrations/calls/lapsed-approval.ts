import { deriveCallId, getApprovalId, isCall, type CallRequest } from '../../policy/call/call-request.ts';
import { isRejectedByPeople } from '../../policy/call/choose-call.ts';
import type { Store } from '../../store/open.ts';

/** Returns why people's approval of a call no longer counts, or undefined if it does or people were not asked. */
export async function explainLapse(request: CallRequest, store: Store): Promise<string | undefined> {
  for (const { by } of request.question?.approval.approvals ?? []) {
    const approver = await store.principals.get(by);
    if (approver !== undefined && approver.disabledAt !== null)
      return `The approval has lapsed, because ${by} was disabled before the call ran.`;
  }
  return (await isTakenBackBefore(request, store)) ? 'The approval was taken back.' : undefined;
}

/** An approver may take an approval back in the moment in which the next action inherits it. */
async function isTakenBackBefore(request: CallRequest, { requests }: Store): Promise<boolean> {
  const approvedIn = request.question?.approvedIn;
  if (approvedIn === undefined) return false;
  const { identity, repetition, replaces = deriveCallId(identity, repetition - 1) } = request.draft.call;
  const before = (await requests.get(replaces))?.state;
  return before !== undefined && isCall(before) && getApprovalId(before) === approvedIn && isRejectedByPeople(before);
}
