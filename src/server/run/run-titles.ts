import { findActionTitle } from '../../activities/run/action-titles.ts';
import { toInboxItem } from '../../policy/approval/inbox-item.ts';
import type { RequestState } from '../../policy/approval/request-state.ts';
import { showStoredCalls } from '../../rules/display/show-calls.ts';
import type { Store } from '../../store/open.ts';
import { summarizeRequest } from '../approval/request-summary.ts';
import { toAudience, type Clock } from '../frame/clock.ts';
import { actionTitle } from '../record/action-title.ts';

/** Returns the titles of a run's requests and actions, by ID. */
export async function loadRunTitles(
  ids: readonly string[],
  store: Store,
  clock: Clock,
): Promise<ReadonlyMap<string, string>> {
  const states = await store.requests.listStates({ ids, limit: ids.length });
  const calls = await showStoredCalls(states, store, toAudience(clock));
  const findTitle = (state: RequestState): string => {
    const call = calls.get(state.requestId);
    if (state.question === undefined) return call?.name ?? findActionTitle(state) ?? actionTitle(state);
    return summarizeRequest({ ...toInboxItem(state, state.question), call }).sentence;
  };
  return new Map(states.map((state) => [state.requestId, findTitle(state)]));
}
