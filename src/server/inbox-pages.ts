import type { InboxRow } from '../contract/approval/inbox-row.ts';
import type { InboxQuery } from '../contract/read-activities.ts';
import type { Store } from '../store/open.ts';
import { createCursor, INBOX_ORDER, splitCursor } from './cursor.ts';

type InboxStore = Pick<Store, 'requests' | 'unfiltered'>;

// Far more than arrive while somebody reads a page.
const MAX_ARRIVALS = 1_000;

/**
 * Returns a page of open requests, and the cursor of the next page. The cursor has a position in the ledger, so that a
 * later page starts with the requests that have arrived since and belong on an earlier one.
 */
export async function readInboxPage(
  store: InboxStore,
  { limit, ...filters }: Omit<InboxQuery, 'after'>,
  cursor = '',
): Promise<{ readonly rows: InboxRow[]; readonly next?: string }> {
  const head = (await store.unfiltered.ledger.getLastEntry())?.position ?? 0;
  const [, seen, place = cursor] = /^(\d{1,15}) (.*)$/s.exec(cursor) ?? [];
  const after = splitCursor(place, INBOX_ORDER);
  const missed = seen === undefined ? [] : await listMissed(store, { ...filters, after }, Number(seen), head);
  const sorted = await store.requests.listInbox({ ...filters, after, limit: limit + 1 });
  const rows = [...missed.map(({ row }) => row), ...sorted].slice(0, limit);
  const last = rows.at(-1);
  if (last === undefined || missed.length + sorted.length <= limit) return { rows };
  const lastMissed = missed[limit - 1];
  return { rows, next: lastMissed ? `${lastMissed.position} ${place}` : `${head} ${createCursor(last, INBOX_ORDER)}` };
}

/** Returns the requests that have entered the list before its cursor, in the order of their arrival. */
async function listMissed(
  { requests, unfiltered: { ledger } }: InboxStore,
  { after, ...filters }: Omit<InboxQuery, 'limit'>,
  seen: number,
  head: number,
): Promise<{ readonly row: InboxRow; readonly position: number }[]> {
  // An escalation or a change of approvers adds a request to the lists of further people.
  const isPersonal = filters.who !== undefined || filters.group !== undefined;
  const types = [
    'approval.requested',
    ...(isPersonal ? (['approval.escalated', 'approval.joined'] as const) : []),
  ] as const;
  const entries = await Promise.all(
    types.map((type) => ledger.listEntries({ type, afterPosition: seen, limit: MAX_ARRIVALS })),
  );
  const arrivals = new Map(
    entries.flat().flatMap(({ body, position }) => (position > head ? [] : [[body['requestId'] as string, position]])),
  );
  if (arrivals.size === 0) return [];
  const query = { ...filters, ids: [...arrivals.keys()], limit: arrivals.size };
  const later = new Set((await requests.listInbox({ ...query, after })).map(({ requestId }) => requestId));
  return (await requests.listInbox(query))
    .filter(({ requestId }) => !later.has(requestId))
    .map((row) => ({ row, position: arrivals.get(row.requestId) ?? head }))
    .sort((one, other) => one.position - other.position);
}
