import { toInboxRow, type InboxRow } from '../../contract/approval/inbox-row.ts';
import type { InboxItem } from '../../contract/approval/request.ts';
import { omitUndefined } from '../../contract/omit-undefined.ts';
import { toInboxItem } from '../../policy/approval/inbox-item.ts';
import { mayStillDecide, isOpen, type RequestState } from '../../policy/approval/request-state.ts';
import type { Store } from '../../store/open.ts';

/** Number of rows on a page. */
export const ROWS_PER_PAGE = 50;

export interface FoundRequest {
  readonly state: RequestState;
  readonly item: InboxItem;
}

/** Returns undefined for an unknown request, and for one that never had approvers. */
export async function findApprovalRequest(
  { requests, notifications }: Store,
  id: string,
): Promise<FoundRequest | undefined> {
  const state = (await requests.get(id))?.state;
  if (state?.question === undefined) return undefined;
  const item = toInboxItem(state, state.question);
  const undelivered = isOpen(item) ? await notifications.describeUnreachedApprovers(id) : undefined;
  return { state, item: { ...item, ...omitUndefined({ undelivered }) } };
}

/** The position of a request in the viewer's inbox, and the requests around it. */
export interface RequestPlace {
  /** Undefined unless the viewer can decide it. */
  readonly position?: number | undefined;
  readonly previous?: string | undefined;
  readonly next?: string | undefined;
  /** The following requests in the inbox, then those from its start. */
  readonly upNext: readonly InboxItem[];
}

const UP_NEXT = 4;

export async function findPlaceInInbox(
  { requests, requestPages }: Pick<Store, 'requests' | 'requestPages'>,
  person: string,
  item: InboxItem,
): Promise<RequestPlace> {
  const [first, after, { position, previous }] = await Promise.all([
    requests.listInbox({ who: person, limit: UP_NEXT + 1 }),
    requests.listInbox({ who: person, limit: UP_NEXT, after: item }),
    requestPages.findInboxPosition(person, item),
  ]);
  const known = new Set([item.requestId, ...after.map(({ requestId }) => requestId)]);
  const rows = [...after, ...first.filter(({ requestId }) => !known.has(requestId))].slice(0, UP_NEXT);
  const upNext = [...(await loadItems(requests, rows)).values()];
  return mayStillDecide(person, item) ? { position, previous, next: after[0]?.requestId, upNext } : { upNext };
}

/** Loads the whole requests of some rows, by id and in their order. */
export async function loadItems(
  requests: Store['requests'],
  rows: readonly Pick<InboxRow, 'requestId'>[],
): Promise<ReadonlyMap<string, InboxItem>> {
  const ids = rows.map(({ requestId }) => requestId);
  const items = extractInboxItems(await requests.listStates({ ids, limit: ids.length }));
  items.sort((one, other) => ids.indexOf(one.requestId) - ids.indexOf(other.requestId));
  return new Map(items.map((item) => [item.requestId, item]));
}

/** Returns requests as inbox items. Omits those without approvers. */
export function extractInboxItems(states: readonly RequestState[]): InboxItem[] {
  return states.flatMap((state) => (state.question === undefined ? [] : [toInboxItem(state, state.question)]));
}

export function extractInboxRows(states: readonly RequestState[]): InboxRow[] {
  return extractInboxItems(states).map(toInboxRow);
}
