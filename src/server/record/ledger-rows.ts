import { LedgerEntryType, type LedgerEntry } from '../../contract/ledger.ts';
import type { RequestState } from '../../policy/approval/request-state.ts';
import { REMOVED } from '../../policy/retention.ts';
import { CALL_RESULTS, type LedgerSearchQuery } from '../../store/ledger-search.ts';
import type { Store } from '../../store/open.ts';
import { redactSecrets } from '../../values/secrets.ts';
import type { Clock } from '../frame/clock.ts';
import type { Viewer } from '../frame/frame.tsx';
import { findRequestId } from './entry-approval.ts';
import { ENTRY_PHRASES } from './entry-phrases.ts';
import { describeEntry, findTitles, type EntryNames } from './entry-sentence.tsx';
import type { ShownPeriod } from './period.tsx';
import { readCallAtEntry, showRecordedCalls, type CallsById } from './recorded-calls.ts';

/** The search fields of the page. Empty ones match everything. With `technical`, it shows every entry. */
export type LedgerSearch = Readonly<Record<'q' | 'person' | 'run' | 'agent' | 'type' | 'calls' | 'technical', string>>;

export type EntryQuery = Omit<LedgerSearchQuery, 'limit' | 'after'>;

export const LEDGER_CSV_HEAD = ['position', 'time', 'event', 'type', 'person', 'agent', 'run', 'fields', 'hash'];

const MAX_SEARCH = 500;
const ROWS_AT_ONCE = 500;

// Internal steps of runs, which most readers of the ledger do not need.
const TECHNICAL: readonly LedgerEntryType[] = [
  'stage.started',
  'stage.ended',
  'phase.entered',
  'preflight.checked',
  'plan.acknowledged',
  'output.recorded',
  'check.ran',
  'package.made',
  'agent.event',
  'agent.recovering',
  'agent.waits',
  'proposal.judged',
  'proposal.accepted',
  'draft.created',
  'draft.judged',
  // The edit of its request has an entry.
  'draft.edited',
  'draft.deferred',
  'effect.claimed',
  'item.opened',
  'item.closed',
  'notification.sent',
  // Each sign-in adds several.
  'token.issued',
  'token.revoked',
];

export function parseLedgerSearch(query: Readonly<Partial<Record<string, string>>>): LedgerSearch {
  // PostgreSQL refuses NUL.
  const read = (name: string): string => (query[name] ?? '').replaceAll('\0', '').trim().slice(0, MAX_SEARCH);
  return {
    q: read('q'),
    person: read('person'),
    run: (query['run'] ?? '').replaceAll('\0', '').trim(),
    agent: read('agent'),
    type: LedgerEntryType.safeParse(query['type']).data ?? '',
    calls: CALL_RESULTS.find((each) => each === query['calls']) ?? '',
    technical: read('technical'),
  };
}

export function showsEveryEntry({ technical, type, calls }: LedgerSearch): boolean {
  return technical !== '' || type !== '' || calls !== '';
}

export function toEntryQuery(search: LedgerSearch, { from, to }: Pick<ShownPeriod, 'from' | 'to'>): EntryQuery {
  const isBrief = !showsEveryEntry(search);
  return {
    text: search.q || undefined,
    phrases: ENTRY_PHRASES,
    person: search.person || undefined,
    run: search.run || undefined,
    agent: search.agent || undefined,
    type: LedgerEntryType.safeParse(search.type).data,
    calls: CALL_RESULTS.find((each) => each === search.calls),
    except: isBrief ? TECHNICAL : [],
    omitsEchoes: isBrief,
    from,
    to,
  };
}

/** Looks up the runs and requests to which entries refer, for all entries at once. An export has no viewer. */
export async function loadEntryNames(
  entries: readonly LedgerEntry[],
  store: Store,
  viewer?: Pick<Viewer, 'clock' | 'isOperator'>,
): Promise<EntryNames> {
  const ids = [...new Set(entries.flatMap((entry) => findRequestId(entry) ?? []))];
  const listed = await store.requestTable.list({ ids, limit: ids.length });
  const requests = new Map(listed.map((request) => [request.row.requestId, request]));
  // The calls that a line has allowed are not in the table.
  const others = await store.requests.listStates({ ids: ids.filter((id) => !requests.has(id)), limit: ids.length });
  // An edit may follow the other entries, and change the title.
  const titles = new Map(findTitles(entries.filter(({ type }) => type === 'approval.ended')));
  const states = [...listed.map(({ state }) => state), ...others];
  for (const { requestId, question, draft } of states) {
    const title =
      question?.subject.title ?? draft?.call?.question.title ?? (draft?.step && redactSecrets(draft.step.title));
    if (title !== undefined && !titles.has(requestId)) titles.set(requestId, title);
  }
  const runs = await store.runs.readNames(entries.map(({ run }) => run));
  if (viewer === undefined) return { titles, runs, requests };
  const { clock, isOperator } = viewer;
  const calls = await showEntryCalls(entries, states, store, clock);
  return { titles, runs, requests, reader: { clock, isOperator, calls } };
}

/** Leaves out erased calls, whose sentences do without a name. */
async function showEntryCalls(
  entries: readonly LedgerEntry[],
  states: readonly RequestState[],
  store: Store,
  clock: Clock,
): Promise<CallsById> {
  const statesById = new Map(states.map((state) => [state.requestId, state]));
  const sources = entries.map((entry) => {
    const state = statesById.get(findRequestId(entry) ?? '');
    return { id: entry.entryId, entry, record: state && readCallAtEntry(entry, state) };
  });
  const calls = await showRecordedCalls(sources, store, clock);
  return new Map([...calls].filter(([, { name }]) => name !== REMOVED));
}

/** Yields all entries that a search finds, the latest first, in parts. */
export async function* streamFound(query: EntryQuery, store: Store): AsyncGenerator<readonly LedgerEntry[], void> {
  for (let after: number | undefined; ;) {
    const entries = await store.searchLedger({ ...query, after, limit: ROWS_AT_ONCE });
    yield entries;
    if (entries.length < ROWS_AT_ONCE) return;
    after = entries.at(-1)?.position;
  }
}

export async function* listLedgerCsvRows(query: EntryQuery, store: Store): AsyncGenerator<(string | number)[], void> {
  for await (const entries of streamFound(query, store)) {
    const names = await loadEntryNames(entries, store);
    for (const entry of entries) {
      const { position, time, type, run, body, hash } = entry;
      const { text, agent, people } = describeEntry(entry, names);
      yield [position, time, text, type, people.join(', '), agent, run, JSON.stringify(body), hash];
    }
  }
}
