import { toInboxRow, type InboxRow } from '../../contract/approval/inbox-row.ts';
import type { InboxItem } from '../../contract/approval/request.ts';
import { omitUndefined } from '../../values/omit-undefined.ts';
import type { DueTimes } from '../../policy/approval/due-time.ts';
import { toInboxItem } from '../../policy/approval/inbox-item.ts';
import { mayStillDecide, isOpen, type RequestState } from '../../policy/approval/request-state.ts';
import type { InboxPlace } from '../../store/approval/request-pages.ts';
import type { Store } from '../../store/open.ts';

/** Number of rows on a page. */
export const ROWS_PER_PAGE = 50;

/** A request, with the time until which an agent waits for it. */
export type ShownItem = InboxItem & DueTimes;

export interface FoundRequest {
  readonly state: RequestState;
  readonly item: ShownItem;
}

/** Returns undefined for an unknown request, and for one that never had approvers. */
export async function findApprovalRequest(
  { requests, notifications }: Store,
  id: string,
): Promise<FoundRequest | undefined> {
  const state = (await requests.get(id))?.state;
  if (state?.question === undefined) return undefined;
  const item = toInboxItem(state, state.question);
  if (!isOpen(item)) return { state, item };
  const [undelivered, [row]] = await Promise.all([
    notifications.describeUnreachedApprovers(id),
    requests.listInbox({ ids: [id], limit: 1 }),
  ]);
  return { state, item: { ...item, ...omitUndefined({ undelivered, waitsUntil: row?.waitsUntil }) } };
}

/** The position of a request in the viewer's inbox, and the requests around it. */
export interface RequestPlace {
  /** Undefined unless the viewer can decide it. */
  readonly position?: number | undefined;
  readonly previous?: string | undefined;
  readonly next?: string | undefined;
  /** The following requests in the inbox, then those from its start. */
  readonly upNext: readonly ShownItem[];
}

const UP_NEXT = 4;

/** Places a request in the order of the inbox: first those that an agent waits for, then the most urgent. */
export async function findPlaceInInbox(
  { requests, requestPages }: Pick<Store, 'requests' | 'requestPages'>,
  person: string,
  item: ShownItem,
): Promise<RequestPlace> {
  const first = await requests.listInbox({ who: person, waitingFirst: true, limit: ROWS_PER_PAGE });
  const index = first.findIndex(({ requestId }) => requestId === item.requestId);
  const waiting = first.flatMap(({ requestId, waitsUntil }) => (waitsUntil === undefined ? [] : [requestId]));
  const findPlace = async (): Promise<InboxPlace & { readonly after: readonly InboxRow[] }> => {
    // If it was decided a moment ago, it has left the list, whose start then follows it.
    if (item.waitsUntil !== undefined)
      return { position: index + 1, previous: waiting[index - 1], after: first.slice(index + 1) };
    const [later, { position, previous = waiting.at(-1) }] = await Promise.all([
      requests.listInbox({ who: person, limit: UP_NEXT + waiting.length, after: item }),
      requestPages.findInboxPosition(person, item, waiting),
    ]);
    const after = later.filter(({ requestId }) => !waiting.includes(requestId));
    return { position: waiting.length + position, previous, after };
  };
  const { position, previous, after } = await findPlace();
  const known = new Set([item.requestId, ...after.map(({ requestId }) => requestId)]);
  const rest = first.filter(({ requestId }) => !known.has(requestId));
  const rows = [...after, ...rest].slice(0, UP_NEXT);
  const upNext = [...(await loadItems(requests, rows)).values()];
  return mayStillDecide(person, item) ? { position, previous, next: after[0]?.requestId, upNext } : { upNext };
}

/** Loads the whole requests of some rows, by id and in their order. */
export async function loadItems(
  requests: Store['requests'],
  rows: readonly Pick<InboxRow, 'requestId' | 'waitsUntil'>[],
): Promise<ReadonlyMap<string, ShownItem>> {
  const ids = rows.map(({ requestId }) => requestId);
  const items = extractInboxItems(await requests.listStates({ ids, limit: ids.length }));
  return new Map(
    rows.flatMap(({ requestId, waitsUntil }) => {
      const item = items.find((each) => each.requestId === requestId);
      return item === undefined ? [] : [[requestId, { ...item, ...omitUndefined({ waitsUntil }) }] as const];
    }),
  );
}

/** Returns requests as inbox items. Omits those without approvers. */
export function extractInboxItems(states: readonly RequestState[]): InboxItem[] {
  return states.flatMap((state) => (state.question === undefined ? [] : [toInboxItem(state, state.question)]));
}

export function extractInboxRows(states: readonly RequestState[]): InboxRow[] {
  return extractInboxItems(states).map(toInboxRow);
}
