import type { RequestState } from '../../policy/approval/request-state.ts';
import { isCall } from '../../policy/call/call-request.ts';
import type { Store } from '../../store/open.ts';

/**
 * Returns the store from which to explain a request to someone who may see it. An approver can't judge a tool call
 * without the calls that led to it, although nobody was asked about those.
 */
export function getContextStore(state: RequestState, store: Store): Store {
  return isCall(state) ? store.unfiltered : store;
}

/** Returns the store from which to describe a request's run, with what that has inherited from the runs it continues. */
export async function findRunStore({ question, draft }: RequestState, store: Store): Promise<Store> {
  const run = question?.subject.run ?? draft?.request.run;
  return store.visibility !== undefined && run !== undefined && (await store.runs.has(run)) ? store.unfiltered : store;
}
