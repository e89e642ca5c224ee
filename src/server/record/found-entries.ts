import type { FoundEntry } from '../../contract/ledger-search.ts';
import type { Store } from '../../store/open.ts';
import { describeEntry } from './entry-sentence.tsx';
import { loadEntryNames, parseLedgerSearch, toEntryQuery } from './ledger-rows.ts';

interface FindQuery {
  readonly search: string;
  readonly technical?: boolean | undefined;
  readonly after?: number | undefined;
  readonly limit: number;
}

/** Returns the entries that the web UI finds with the same words, the latest first. */
export async function findEntries({ search, technical, after, limit }: FindQuery, store: Store): Promise<FoundEntry[]> {
  const query = toEntryQuery(parseLedgerSearch({ q: search, technical: technical === true ? 'yes' : '' }), {});
  const entries = await store.searchLedger({ ...query, after, limit });
  const names = await loadEntryNames(entries, store);
  return entries.map((entry) => {
    const { position, time, type, run, body } = entry;
    return { position, time, type, run, sentence: describeEntry(entry, names).text, body };
  });
}
