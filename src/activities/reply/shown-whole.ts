import { hasFacts } from '../../policy/approval/ruled-request.ts';
import type { FoundMail } from '../../store/notification/mails.ts';
import type { Store } from '../../store/open.ts';

/** Returns whether a message showed all that an approval rests on. Otherwise an answer to it can only reject. */
export async function wasShownWhole(
  { hidden, requestId }: FoundMail,
  { requests }: Pick<Store, 'requests'>,
): Promise<boolean> {
  if (hidden !== null) return false;
  // A stored message about a tool call may lack the mark for facts, and its Approve button is still in the chat.
  const subject = (await requests.get(requestId))?.state.question?.subject;
  return subject === undefined || !hasFacts(subject);
}
