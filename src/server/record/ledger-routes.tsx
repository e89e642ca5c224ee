import type { Context } from 'hono';
import { LedgerEntryType } from '../../contract/ledger.ts';
import { toExportedEntries } from '../../policy/ledger-content.ts';
import type { Html } from '../frame/icon.tsx';
import { MessagePage } from '../frame/message.tsx';
import type { PageEnv, Page, ServerOptions } from '../routes.ts';
import { streamJsonLines } from '../streams.ts';
import { EntryPage } from './ledger-entry.tsx';
import { LedgerPage, VerificationNotice } from './ledger.tsx';
import { parsePeriodQuery } from './period.tsx';
import { createLedgerVerifier } from './verification.ts';
import { recordExport } from './record-export.ts';

const PAGE = 50;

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
  'draft.deferred',
  'effect.claimed',
  'item.opened',
  'item.closed',
  'notification.sent',
  // Each sign-in adds several.
  'token.issued',
  'token.revoked',
];

/** Adds the pages of the ledger: a search, single entries, the export and the verification. */
export function addLedgerRoutes(app: Page, { store }: Pick<ServerOptions, 'store'>): void {
  const { ledger } = store;
  const verifier = createLedgerVerifier(store);

  app.get('/ledger', (context) => showLedger(context));

  app.get('/ledger/verify', async (context) => {
    const progress = await verifier.poll(context.req.query('started'));
    const { startedAt, result } = progress;
    // Reloads the page until the result is available, also without scripts.
    if (result === undefined) context.header('Refresh', `1; url=/ledger/verify?started=${startedAt}`);
    return showLedger(context, <VerificationNotice progress={progress} clock={context.get('viewer').clock} />);
  });

  async function showLedger(context: Context<PageEnv>, notice?: Html): Promise<Response> {
    const query = context.req.query();
    const viewer = context.get('viewer');
    const { run = '', agent = '', technical = '' } = query;
    const type = LedgerEntryType.safeParse(query['type']).data;
    const shown = parsePeriodQuery(query, viewer.clock);
    const rows = await store.searchLedger({
      run: run.trim() || undefined,
      agent: agent.trim() || undefined,
      type,
      except: technical === '' && type === undefined ? TECHNICAL : [],
      from: shown.from,
      to: shown.to,
      after: Number(query['before']) || undefined,
      limit: PAGE,
    });
    const pipelines = await store.runs.mapRunsToPipelineNames([...new Set(rows.map((row) => row.run))]);
    const search = { run, agent, type: type ?? '', technical };
    const next = new URLSearchParams({ ...search, ...shown.query, before: String(rows.at(-1)?.position) });
    const more = rows.length < PAGE ? undefined : `/ledger?${next.toString()}`;
    return context.html(<LedgerPage {...{ viewer, search, shown, rows, pipelines, notice }} next={more} />);
  }

  app.get('/ledger/:position{[1-9][0-9]{0,14}}', async (context) => {
    const position = Number(context.req.param('position'));
    const around = await ledger.listEntries({ afterPosition: Math.max(position - 2, 0), limit: 3 });
    const findLoadedEntry = (wanted: number) => around.find((each) => each.position === wanted);
    const entry = findLoadedEntry(position);
    if (entry === undefined) return context.html(<MessagePage title="Not found" text="Entry not found." />, 404);
    const its = {
      viewer: context.get('viewer'),
      entry,
      before: findLoadedEntry(position - 1),
      after: findLoadedEntry(position + 1),
    };
    return context.html(<EntryPage {...its} />);
  });

  // The same lines as those of `mandate ledger export`.
  app.get('/ledger.jsonl', async (context) => {
    const run = context.req.query('run');
    await recordExport(ledger, { by: context.get('viewer').person, via: 'page', what: 'ledger', run: run ?? null });
    context.header('Content-Disposition', 'attachment; filename="ledger.jsonl"');
    return streamJsonLines(context, toExportedEntries(ledger.streamEntries(run)));
  });
}
