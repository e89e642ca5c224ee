import type { InboxItem } from '../../contract/approval/request.ts';
import type { RequestState } from '../../policy/approval/request-state.ts';
import type { Store } from '../../store/open.ts';

/** Returns the latest facts of a call, which after its claim are those of the claim, with those that its approvers saw. */
export async function readShownFacts(
  { requestId, question, draft }: RequestState,
  { callLog }: Pick<Store, 'callLog'>,
): Promise<InboxItem['facts']> {
  const latest = draft?.call && (await callLog.getFacts(requestId));
  if (latest === undefined) return undefined;
  // After a claim that was given back, the next action has the approval of the first.
  const seen = await callLog.listSeenFacts(question?.approvedIn ?? requestId);
  return seen.length === 0 ? latest : { ...latest, seen };
}
