import { showStoredCalls } from '../../rules/display/show-calls.ts';
import type { Store } from '../../store/open.ts';
import { summarizeRequest } from '../approval/request-summary.ts';
import { showItems } from '../approval/requests.tsx';
import { toAudience, type Clock } from '../frame/clock.ts';
import { actionTitle } from '../record/action-title.ts';

/** Returns the titles of a run's requests and actions, by ID. */
export async function loadRunTitles(
  ids: readonly string[],
  store: Store,
  clock: Clock,
): Promise<ReadonlyMap<string, string>> {
  const states = await store.requests.listStates({ ids, limit: ids.length });
  const unasked = states.filter(({ question }) => question === undefined);
  const calls = await showStoredCalls(unasked, store, toAudience(clock));
  const items = await showItems(states, store, clock);
  return new Map([
    ...unasked.map((state) => [state.requestId, calls.get(state.requestId)?.name ?? actionTitle(state)] as const),
    ...items.map((item) => [item.requestId, summarizeRequest(item).sentence] as const),
  ]);
}
