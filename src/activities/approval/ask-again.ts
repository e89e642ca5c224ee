import { Context } from '@temporalio/activity';
import { AskAgainOrder } from '../../contract/approval/ask-again.ts';
import type { AskAgainAnswer } from '../../contract/approval/ask-again.ts';
import { summarizeIssues } from '../../contract/issues.ts';
import { omitUndefined } from '../../contract/omit-undefined.ts';
import { earlierRejectionText, listRejecters } from '../../policy/approval/earlier-rejection.ts';
import type { RequestState } from '../../policy/approval/request-state.ts';
import type { Store } from '../../store/open.ts';
import { newId } from '../../lib/new-id.ts';
import { authenticateAuthor } from './author.ts';
import type { AuthorDeps } from './author.ts';

/** Orders about ended requests. Any client can start the activity, because the order proves its author. */
export interface AskAgainActivities {
  askAgain(given: unknown): Promise<AskAgainAnswer>;
}

export type AskAgainDeps = AuthorDeps & { readonly store: Store };

export function createAskAgainActivities(deps: AskAgainDeps): AskAgainActivities {
  return {
    // The order may have waited for a worker, so the time at which it was scheduled counts.
    askAgain: (given) => allowRejectedActionAgain(given, Context.current().info.scheduledTimestampMs, deps),
  };
}

/** Allows a rejected action to be requested again in its run, if the order comes from a person who rejected it. */
export async function allowRejectedActionAgain(
  given: unknown,
  arrivedAtMs: number,
  deps: AskAgainDeps,
): Promise<AskAgainAnswer> {
  const { data, error } = AskAgainOrder.safeParse(given);
  if (error !== undefined) return { outcome: 'Invalid', message: summarizeIssues(error, given) };
  const { requestId, by, proof, orderId, reason } = data;
  const proven = { order: 'ask again', requestId, orderId, ...omitUndefined({ reason }) } as const;
  const author = await authenticateAuthor(
    { by, proof, proven, messageType: 'order' },
    { createdAtMs: 0, arrivedAtMs },
    deps,
  );
  return deps.store.proofs.answerOnce(author.genuine && proof, requestId, async (): Promise<AskAgainAnswer> => {
    if (!author.ok) {
      return { outcome: author.outcome === 'Unproven' ? 'NotAnApprover' : 'Invalid', message: author.message };
    }
    const state = (await deps.store.requests.get(requestId))?.state;
    if (state === undefined) {
      return {
        outcome: 'Invalid',
        message: `Request "${requestId}" not found. List open requests with: mandate inbox`,
      };
    }
    const time = new Date(arrivedAtMs).toISOString();
    return liftOwnRejections(state, { by: author.by, time, ...omitUndefined({ reason }) }, deps.store);
  });
}

async function liftOwnRejections(
  state: RequestState,
  { by, time, reason }: { readonly by: string; readonly time: string; readonly reason?: string },
  { rejections }: Store,
): Promise<AskAgainAnswer> {
  const { requestId, question, draft } = state;
  const run = question?.subject.run ?? draft?.request.run;
  const digests = question?.approval.digests ?? draft?.digests ?? [];
  const rejected = run === undefined ? [] : await rejections.findRejections(run, digests);
  if (run === undefined || rejected.length === 0) {
    return {
      outcome: 'unchanged',
      message: `The action of request ${requestId} is not blocked by a rejection. Agents can already propose it.`,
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
    message: `Agents of run ${run} can propose the action of request ${requestId} again. Approvers are then asked again.`,
  };
}
