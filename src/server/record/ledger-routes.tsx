import type { Context } from 'hono';
import { toExportedEntries } from '../../policy/ledger-content.ts';
import type { Html } from '../frame/icon.tsx';
import { sendNotFound } from '../frame/message.tsx';
import type { PageEnv, Page, ServerOptions } from '../routes.ts';
import { streamJsonLines } from '../streams.ts';
import { streamCsvFile } from './csv.ts';
import { EntryPage } from './ledger-entry.tsx';
import {
  LEDGER_CSV_HEAD,
  listLedgerCsvRows,
  loadEntryNames,
  parseLedgerSearch,
  streamFound,
  toEntryQuery,
} from './ledger-rows.ts';
import { LedgerPage } from './ledger.tsx';
import { parsePeriodQuery } from './period.tsx';
import { VerificationNotice } from './verification-notice.tsx';
import { createLedgerVerifier } from './verification.ts';
import { recordExport } from './record-export.ts';
import { isOnlyApprover } from '../frame/frame.tsx';

const PAGE = 50;

/** Adds the pages of the ledger: a search, single entries, the export and the verification. */
export function addLedgerRoutes(app: Page, server: Pick<ServerOptions, 'store'>): void {
  const verifier = createLedgerVerifier(server.store);

  app.get('/ledger', (context) => showLedger(context));

  app.get('/ledger/verify', async (context) => {
    // The chain runs through everyone's entries, and a finding quotes them.
    if (isOnlyApprover(context.get('viewer')))
      return sendNotFound(context, 'Only operators and auditors can verify the ledger.');
    const progress = await verifier.poll(context.req.query('started'));
    const { startedAt, result } = progress;
    // Reloads the page until the result is available, also without scripts.
    if (result === undefined) context.header('Refresh', `1; url=/ledger/verify?started=${startedAt}`);
    // A live update of this address would start another verification.
    context.set('viewer', { ...context.get('viewer'), replyTo: '/ledger' });
    return showLedger(context, <VerificationNotice progress={progress} viewer={context.get('viewer')} />);
  });

  async function showLedger(context: Context<PageEnv>, notice?: Html): Promise<Response> {
    const { store } = context.get('options');
    const query = context.req.query();
    const viewer = context.get('viewer');
    const search = parseLedgerSearch(query);
    const shown = parsePeriodQuery(query, viewer.clock);
    const after = /^\d{1,15}$/.test(query['before'] ?? '') ? Number(query['before']) : undefined;
    const rows = await store.searchLedger({ ...toEntryQuery(search, shown), after, limit: PAGE });
    const names = await loadEntryNames(rows, store, viewer);
    const people = (await store.principals.list()).flatMap(({ id, kind }) => (kind === 'person' ? id : []));
    const given = Object.entries({ ...search, ...shown.query }).filter(([, value]) => value !== '');
    const filters = new URLSearchParams(given).toString();
    const next = rows.length < PAGE ? undefined : `/ledger?${filters}&before=${rows.at(-1)?.position}`;
    return context.html(<LedgerPage {...{ viewer, search, shown, rows, names, people, filters, next, notice }} />);
  }

  // What the page shows, from all its pages.
  app.get('/ledger/:file{found\\.(?:csv|jsonl)}', async (context) => {
    const { store } = context.get('options');
    const { person, clock } = context.get('viewer');
    const [search, shown] = [parseLedgerSearch(context.req.query()), parsePeriodQuery(context.req.query(), clock)];
    if (shown.problem !== undefined) return context.text(shown.problem, 400);
    const query = toEntryQuery(search, shown);
    await recordExport(store.ledger, { by: person, via: 'page', what: 'ledger', run: query.run ?? null });
    if (context.req.param('file') === 'found.csv')
      return streamCsvFile(context, LEDGER_CSV_HEAD, listLedgerCsvRows(query, store));
    context.header('Content-Disposition', 'attachment');
    return streamJsonLines(context, toExportedEntries(flatten(streamFound(query, store))));
  });

  app.get('/ledger/:position{[1-9][0-9]{0,14}}', async (context) => {
    const { store } = context.get('options');
    const position = Number(context.req.param('position'));
    const around = await store.ledger.listEntries({
      afterPosition: Math.max(position - 2, 0),
      beforePosition: position + 2,
    });
    const findLoadedEntry = (wanted: number) => around.find((each) => each.position === wanted);
    const entry = findLoadedEntry(position);
    if (entry === undefined) return sendNotFound(context, 'Entry not found.');
    const its = {
      viewer: context.get('viewer'),
      entry,
      names: await loadEntryNames([entry], store, context.get('viewer')),
      before: findLoadedEntry(position - 1),
      after: findLoadedEntry(position + 1),
    };
    return context.html(<EntryPage {...its} />);
  });

  // The same lines as those of `mandate ledger export`.
  app.get('/ledger.jsonl', async (context) => {
    const { ledger } = context.get('options').store;
    const run = context.req.query('run');
    await recordExport(ledger, { by: context.get('viewer').person, via: 'page', what: 'ledger', run: run ?? null });
    context.header('Content-Disposition', 'attachment; filename="ledger.jsonl"');
    return streamJsonLines(context, toExportedEntries(ledger.streamEntries(run)));
  });
}

async function* flatten<Item>(parts: AsyncIterable<readonly Item[]>): AsyncGenerator<Item, void> {
  for await (const part of parts) yield* part;
}
