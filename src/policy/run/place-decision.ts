import type { Verdict } from '../../contract/approval/terms.ts';

/** A request of a run in which people were asked. */
export interface OpenedRequest {
  readonly requestId: string;
  readonly askedAtMs: number;
  /** Undefined while people can decide. */
  readonly endedAtMs?: number;
}

export interface SentDecision {
  readonly verdict: Verdict;
  readonly requestId: string | undefined;
  /** When the decision reached the server. Undefined if a reset of the run has repeated it. */
  readonly arrivedAtMs: number | undefined;
  /** Requests that the run listed at that moment. They were open, even if a worker's clock is ahead of the server's. */
  readonly listed?: readonly string[] | undefined;
}

/** The request that a decision is for, or why it has none. */
export type Placement = { readonly requestId: string } | { readonly refusal: string };

const NAME_IT = 'Send it again with the "requestId" from the openRequests query.';

/**
 * Chooses the request of a decision that was sent to a run. The choice depends on the moment of arrival, so a delayed
 * worker or a repeated activity never gives the decision to a request that its sender could not have seen.
 */
export function placeDecision(decision: SentDecision, requests: readonly OpenedRequest[]): Placement {
  const { verdict, requestId, arrivedAtMs, listed = [] } = decision;
  if (requestId !== undefined) {
    if (requests.some((each) => each.requestId === requestId)) return { requestId };
    return { refusal: `This run has no request ${JSON.stringify(requestId)}. List them with the openRequests query.` };
  }
  if (arrivedAtMs === undefined)
    return { refusal: `The signal doesn't specify a request, and was resent when the run was reset. ${NAME_IT}` };
  const opened = requests.filter((each) => each.askedAtMs <= arrivedAtMs || listed.includes(each.requestId));
  const [first] = opened;
  if (first === undefined)
    return {
      refusal:
        'The signal came before the run had opened a request. Send it again once the run is waiting for a decision.',
    };
  if (verdict === 'approve') {
    // The request explains a late approval, and recognizes a repeated one. That must not open the second gate.
    if (opened.length === 1) return { requestId: first.requestId };
    return {
      refusal: `The approval doesn't specify a request, and the run has opened ${opened.length} so far. ${NAME_IT}`,
    };
  }
  const open = opened.filter(({ endedAtMs = Infinity }) => arrivedAtMs <= endedAtMs);
  const [only] = open;
  if (only !== undefined && open.length === 1) return { requestId: only.requestId };
  const state = open.length === 0 ? 'none was' : `${open.length} were`;
  return { refusal: `The rejection doesn't specify a request, and ${state} open. ${NAME_IT}` };
}
