import { collectPages } from '../../client/reader.ts';
import { readConfig } from '../../config/config.ts';
import type { FoundEntry } from '../../contract/ledger-search.ts';
import { findApiCaller } from '../access/api.ts';
import { withVisibleStore } from '../access/store.ts';
import { formatTable, printAnswer, printToStderr } from '../output.ts';
import { toTimeCell } from '../times.ts';

export interface LedgerSearchOptions {
  readonly limit: number;
  readonly technical?: boolean;
  readonly json?: boolean;
}

export async function printFoundEntries(search: string, options: LedgerSearchOptions): Promise<void> {
  const { limit, technical = false, json = false } = options;
  const found = await readEntries(search, technical, limit + 1);
  const entries = found.slice(0, limit);
  const none = `No entries found.${technical ? '' : ' To search the technical entries too, add --technical.'}`;
  const rows = entries.map(({ position, time, sentence }) => [String(position), toTimeCell(time), sentence]);
  printAnswer(json, entries, () => formatTable(['entry', 'time', 'event'], rows, none));
  if (found.length > limit) printToStderr(`Showing the latest ${limit}. Use --limit for more, or add a word.`);
}

async function readEntries(search: string, technical: boolean, limit: number): Promise<FoundEntry[]> {
  const callApi = await findApiCaller(readConfig(process.env));
  if (callApi !== undefined)
    return collectPages(limit, (page) =>
      callApi('searchLedger', {}, { search, technical: String(technical), ...page }),
    );
  const { findEntries } = await import('../../server/record/found-entries.ts');
  return withVisibleStore((store) =>
    collectPages<FoundEntry, number>(limit, async (page) => {
      const rows = await findEntries({ search, technical, ...page }, store);
      return { rows, next: rows.length < page.limit ? undefined : rows.at(-1)?.position };
    }),
  );
}
