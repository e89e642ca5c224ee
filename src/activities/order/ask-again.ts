import { omitUndefined } from '../../values/omit-undefined.ts';
import type { OrderAnswer } from '../../contract/orders.ts';
import { newId } from '../../lib/new-id.ts';
import { earlierRejectionText, listRejecters } from '../../policy/approval/earlier-rejection.ts';
import type { Store } from '../../store/open.ts';
import type { Verified } from './handler.ts';

/** Allows a rejected action to be requested again in its run, if the order comes from a person who rejected it. */
export async function askAgain(
  { requestId, by, time, reason }: Verified<'askAgain'>,
  { requests, rejections }: Store,
): Promise<OrderAnswer<'askAgain'>> {
  const state = (await requests.get(requestId))?.state;
  if (state === undefined) {
    return { outcome: 'Invalid', message: `Request "${requestId}" not found. List open requests with: mandate inbox` };
  }
  const { question, draft } = state;
  const run = question?.subject.run ?? draft?.request.run;
  // A plan's unticked steps still bind a restart after retention has erased its list.
  const isApproved = run !== undefined && question?.approval.status === 'approved';
  const unticked = isApproved ? await rejections.listDigests(run, requestId) : [];
  const digests = [...(question?.approval.digests ?? draft?.digests ?? []), ...unticked];
  const rejected = run === undefined ? [] : await rejections.findRejections(run, digests);
  if (run === undefined || rejected.length === 0) {
    return {
      outcome: 'unchanged',
      message: `The action in request ${requestId} is not blocked by a rejection. Agents can already propose it.`,
    };
  }
  const own = rejected.filter(({ request }) => listRejecters(request).includes(by));
  const others = rejected.filter((each) => !own.includes(each));
  if (own.length > 0) {
    const ids = [...new Set(own.map(({ request }) => request.requestId))];
    const body = { requestId, by, rejectedIn: ids, digests: [...digests], ...omitUndefined({ reason }) };
    const entryId = `${state.workflowId}/allowed-again/${newId()}`;
    await rejections.removeRejections(ids, { entryId, run, agent: null, type: 'approval.allowed_again', time, body });
  }
  const [other] = others;
  if (other !== undefined) return { outcome: 'NotAnApprover', message: earlierRejectionText(other.request) };
  return {
    outcome: 'accepted',
    message: `Agents in run ${run} can propose the action from request ${requestId} again. It will need a new approval.`,
  };
}
