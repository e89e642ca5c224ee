import type { Reader } from '../client/reader.ts';
import type { InboxRow } from '../contract/approval/inbox-row.ts';
import type { InboxItem } from '../contract/approval/request.ts';
import {
  MAX_DISPLAYED_IDS,
  type CallDisplay,
  type CallDisplayQuery,
  type DisplayedCall,
} from '../contract/call/call-display.ts';
import { TOOL_CALL } from '../contract/call/call.ts';
import type { DispatchOutcome } from '../contract/dispatch/dispatch.ts';
import { isZone } from '../values/wall-time.ts';

type Source = Pick<Reader, 'displayCalls'>;

/** The names of calls, by the ID of their request or action. */
export type CallNames = ReadonlyMap<string, string>;

/** Never throws. An outage mustn't hide a decision that was just accepted, so commands then print the stored texts. */
export function fetchDisplay(source: Source, query: CallDisplayQuery): Promise<CallDisplay> {
  const zone = new Intl.DateTimeFormat().resolvedOptions().timeZone;
  return source.displayCalls({ ...query, zone: isZone(zone) ? zone : undefined }).catch(() => ({ names: [] }));
}

/** Returns whether the rules say how a request is displayed. */
export function hasDisplay({ kind, isRuled }: Pick<InboxItem, 'kind' | 'isRuled'>): boolean {
  return kind === TOOL_CALL || isRuled === true;
}

/** Returns undefined for other kinds of request. */
export async function fetchDisplayedCall(
  source: Source,
  item: Pick<InboxItem, 'requestId' | 'kind' | 'isRuled'>,
): Promise<DisplayedCall | undefined> {
  return hasDisplay(item) ? (await fetchDisplay(source, { request: item.requestId })).request : undefined;
}

/** Returns all that's displayed beside a request, such as its plan's steps and the earlier actions of its run. */
export async function fetchRequestDisplay(
  source: Source,
  item: InboxItem,
  session?: string,
): Promise<CallDisplay | undefined> {
  return hasDisplay(item) || item.stage !== undefined
    ? fetchDisplay(source, { request: item.requestId, session })
    : undefined;
}

export function fetchCallNames(source: Source, ids: readonly string[]): Promise<CallNames> {
  return fetchNames(source, ids, 'names');
}

async function fetchNames(source: Source, ids: readonly string[], field: 'names' | 'runNames'): Promise<CallNames> {
  const names = new Map<string, string>();
  for (let start = 0; start < ids.length; start += MAX_DISPLAYED_IDS) {
    const display = await fetchDisplay(source, { ids: ids.slice(start, start + MAX_DISPLAYED_IDS) });
    for (const { id, name } of display[field] ?? []) names.set(id, name);
  }
  return names;
}

/** Replaces the stored titles of the calls in a list with their names. */
export async function withCallNames<Row extends InboxRow | DispatchOutcome>(
  source: Source,
  rows: readonly Row[],
): Promise<Row[]> {
  const names = await fetchCallNames(source, rows.filter(hasDisplay).map(getId));
  return rows.map((row) => ({ ...row, title: names.get(getId(row)) ?? row.title }));
}

/** Returns the values of an action with an unknown outcome, unless it's a tool call, whose name has them. */
export async function fetchUnknownValues(
  source: Source,
  { draftId, kind, status }: DispatchOutcome,
): Promise<CallDisplay['unknownValues']> {
  if (status !== 'needs_reconciliation' || kind === TOOL_CALL) return undefined;
  return (await fetchDisplay(source, { request: draftId })).unknownValues;
}

/** Adds each run's name to the titles of its requests, which are often the same in every run. */
export async function withRunNames(source: Source, rows: readonly InboxRow[]): Promise<InboxRow[]> {
  const names = await fetchNames(source, rows.filter(({ stage }) => stage !== undefined).map(getId), 'runNames');
  return rows.map((row) => ({ ...row, title: [row.title, names.get(row.requestId)].filter(Boolean).join(' · ') }));
}

function getId(row: InboxRow | DispatchOutcome): string {
  return 'draftId' in row ? row.draftId : row.requestId;
}
