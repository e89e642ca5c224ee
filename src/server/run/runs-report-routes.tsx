import type { Context } from 'hono';
import type { RunTableFilter } from '../../store/run/run-table.ts';
import { omitUndefined } from '../../values/omit-undefined.ts';
import { createCursor, RUNS_ORDER, splitCursor } from '../cursor.ts';
import { streamCsvFile } from '../record/csv.ts';
import { parsePeriodQuery } from '../record/period.tsx';
import { recordExport } from '../record/record-export.ts';
import { toRunCsv } from '../record/run-csv.ts';
import type { Page, PageEnv } from '../routes.ts';
import { RUNS_REPORT_PATH, RunsReportPage, toReportQuery, type ReportSelection } from './runs-report.tsx';

const ROWS_PER_PAGE = 50;

export function addRunsReportRoutes(app: Page): void {
  app.get(RUNS_REPORT_PATH, async (context) => {
    const { runTable } = context.get('options').store;
    const selection = readReportSelection(context);
    const filter = toFilter(selection);
    const after = splitCursor(context.req.query('after'), RUNS_ORDER);
    const rows = await runTable.list({ ...filter, after, limit: ROWS_PER_PAGE });
    const totals = after === undefined ? await runTable.sumByJob(filter) : undefined;
    const last = rows[ROWS_PER_PAGE - 1];
    const next = last && `${RUNS_REPORT_PATH}?${toReportQuery(selection, createCursor(last, RUNS_ORDER))}`;
    return context.html(<RunsReportPage {...{ ...selection, rows, totals, next }} viewer={context.get('viewer')} />);
  });

  app.get(`${RUNS_REPORT_PATH}.csv`, async (context) => {
    const { ledger, runTable } = context.get('options').store;
    const selection = readReportSelection(context);
    if (selection.shown.problem !== undefined) return context.text(selection.shown.problem, 400);
    const filter = toFilter(selection);
    const period = omitUndefined({ since: filter.since, until: filter.until });
    await recordExport(ledger, { by: context.get('viewer').person, via: 'page', what: 'runs', ...period });
    return streamCsvFile(context, ...toRunCsv(runTable.stream(filter)));
  });
}

function readReportSelection(context: Context<PageEnv>): ReportSelection {
  const query = context.req.query();
  return { shown: parsePeriodQuery(query, context.get('viewer').clock, '30d'), pipeline: query['pipeline'] ?? '' };
}

function toFilter({ shown, pipeline }: ReportSelection): RunTableFilter {
  return { since: shown.from, until: shown.to, pipeline: pipeline === '' ? undefined : pipeline };
}
