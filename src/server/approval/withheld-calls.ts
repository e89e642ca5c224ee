import { getTool, isCall } from '../../policy/call/call-request.ts';
import type { Store } from '../../store/open.ts';
import { nameToolInWords } from '../../values/label.ts';
import type { TimelineEvent } from '../record/timeline-event.ts';

/**
 * Leaves only the tool and the result of the calls that went to other approvers. One agent may serve two departments,
 * but an approver should still notice that it has changed an address before it asks for a refund.
 */
export async function withholdOthersCalls(
  events: readonly TimelineEvent[],
  store: Store,
): Promise<readonly TimelineEvent[]> {
  if (store.visibility === undefined) return events;
  const query = { ids: events.flatMap(({ requestId }) => requestId ?? []), limit: events.length };
  const visible = new Set((await store.requests.listStates(query)).map(({ requestId }) => requestId));
  const all = await store.unfiltered.requests.listStates(query);
  const withheld = all.filter(({ requestId, question }) => question !== undefined && !visible.has(requestId));
  return events.map((event) => {
    const state = withheld.find(({ requestId }) => requestId === event.requestId);
    if (state === undefined) return event;
    const { at, kind, result } = event;
    const subject = isCall(state) ? nameToolInWords(getTool(state.draft)) : 'A call';
    return { at, kind, result, subject, notes: ['It went to other approvers.'], details: [] };
  });
}
