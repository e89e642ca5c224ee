import { readConfig } from '../../config/config.ts';
import type { RunRow, RunRowsQuery } from '../../contract/run/run-table.ts';
import { actionCountsText, reportedCostText, rowStatusText, runCountText } from '../../display/run/run-row-text.ts';
import { JobTotals } from '../../policy/run/job-totals.ts';
import { toCsvParts } from '../../server/record/csv.ts';
import { toRunCsv } from '../../server/record/run-csv.ts';
import { getApiAccessRequiringToken } from '../access/api.ts';
import { withVisibleStore } from '../access/store.ts';
import { toIdCell } from '../ids.ts';
import { formatTable, printParts, type Cell } from '../output.ts';
import { parsePeriod, type PeriodOptions } from './period-report.ts';
import { toJsonParts, toTextParts } from './report-rows.ts';

export type RunsReportOptions = PeriodOptions & Pick<RunRowsQuery, 'pipeline'>;

type Rows = AsyncIterable<RunRow>;

const HEAD = ['started', 'pipeline', 'status', 'started by', 'approved by', 'actions', 'cost', 'run'];

/** Prints one row for each run of a period. */
export async function printRunsReport({ format, json, pipeline, ...given }: RunsReportOptions): Promise<void> {
  const period = parsePeriod(given);
  const print = (rows: Rows): Promise<void> => {
    if (json) return printParts(toJsonParts(period, 'runs', rows));
    return printParts(format === 'csv' ? toCsvParts(...toRunCsv(rows)) : toText(period, rows));
  };
  const query = { ...period, pipeline };
  const api = getApiAccessRequiringToken(readConfig(process.env));
  if (api !== undefined) return print(await (await import('../../client/api-client.ts')).exportRunRows(api, query));
  await withVisibleStore((store) => print(store.runTable.stream(query)));
}

async function* toText(period: Record<'since' | 'until', string>, rows: Rows): AsyncGenerator<string, void> {
  const totals = new JobTotals();
  yield* toTextParts(period, { head: HEAD, toCells, none: 'No runs.' }, addToTotals(rows, totals));

  const jobs = totals.list().map(([name, total]) => [name, runCountText(total), reportedCostText(total.cost)]);
  if (jobs.length > 1) yield `\n${formatTable(['pipeline', 'runs', 'cost'], jobs, '')}\n`;
  const all = totals.sum();
  if (jobs.length > 0) yield `\nCost of ${runCountText(all)}: ${reportedCostText(all.cost)}\n`;
}

async function* addToTotals(rows: Rows, totals: JobTotals): AsyncGenerator<RunRow, void> {
  for await (const row of rows) {
    totals.add(row.pipeline, row.dryRun ? { dryRuns: 1, cost: row.cost } : { runs: 1, cost: row.cost });
    yield row;
  }
}

function toCells(row: RunRow, formatTime: (iso: string) => string): Cell[] {
  return [
    formatTime(row.startedAt),
    row.pipeline,
    rowStatusText(row),
    row.requester,
    row.approvers.join(', '),
    actionCountsText(row.actions),
    reportedCostText(row.cost),
    toIdCell(row.runId),
  ];
}
