import { readConfig } from '../../config/config.ts';
import type { RequestRow, RequestRowsQuery } from '../../contract/request-table.ts';
import { missingAmountsText, rowAmountText, rowDecisionText, rowEditsText } from '../../policy/request-row-text.ts';
import { toCsvParts } from '../../server/record/csv.ts';
import { toRequestCsv } from '../../server/record/request-csv.ts';
import { getApiAccessRequiringToken } from '../access/api.ts';
import { withVisibleStore } from '../access/store.ts';
import { toIdCell } from '../ids.ts';
import { printParts, printToStderr, type Cell } from '../output.ts';
import { parsePeriod, type PeriodOptions } from './period-report.ts';
import { toJsonParts, toTextParts } from './report-rows.ts';
import { citeWithNumber } from '../../judge/rule-line.ts';

export type RequestReportOptions = PeriodOptions &
  Pick<RequestRowsQuery, 'person' | 'agent' | 'tool' | 'search' | 'includeAllowed' | 'includeArguments'>;

type Rows = AsyncIterable<RequestRow>;

interface Tally {
  rows: number;
  withoutAmount: number;
}

const WITHOUT_ALLOWED = 'Automatically allowed calls are not listed. To include them, add --include-allowed.';

const HEAD = ['time', 'agent', 'tool', 'title', 'amount', 'line', 'answer', 'decisions', 'edits', 'outcome', 'id'];

/** Prints one row for each request of a period, without holding them all in memory. */
export async function printRequestReport(options: RequestReportOptions): Promise<void> {
  const { format, json, since, until, ...filters } = options;
  const { includeAllowed, includeArguments } = filters;
  const period = parsePeriod({ since, until });
  // Without an end, the report also has the requests that are decided while it is printed.
  const query = { since: period.since, until: until === undefined ? undefined : period.until, ...filters };
  const print = async (found: Rows): Promise<void> => {
    const tally: Tally = { rows: 0, withoutAmount: 0 };
    const rows = countRows(found, tally);
    const isText = !json && format !== 'csv';
    if (isText) await printParts(toTextParts(period, { head: HEAD, toCells, none: 'No requests.' }, rows));
    else if (json) await printParts(toJsonParts(period, 'requests', rows));
    else await printParts(toCsvParts(...toRequestCsv(rows, includeArguments)));

    const notes = tally.withoutAmount === 0 ? [] : [missingAmountsText(tally.withoutAmount, tally.rows)];
    if (isText && includeAllowed !== true) notes.push(WITHOUT_ALLOWED);
    if (notes.length === 0) return;
    // Programs read CSV and JSON, and would trip over a note.
    if (isText) await printParts([`\n${notes.join('\n')}\n`]);
    else printToStderr(notes.join('\n'));
  };
  const api = getApiAccessRequiringToken(readConfig(process.env));
  if (api !== undefined) return print(await (await import('../../client/api-client.ts')).exportRequestRows(api, query));
  const { streamRequestRows } = await import('../../server/record/request-rows.ts');
  await withVisibleStore((store) => print(streamRequestRows(query, store)));
}

async function* countRows(rows: Rows, tally: Tally): AsyncGenerator<RequestRow, void> {
  for await (const row of rows) {
    tally.rows += 1;
    if (row.amount === undefined) tally.withoutAmount += 1;
    yield row;
  }
}

function toCells(row: RequestRow, formatTime: (iso: string) => string): Cell[] {
  const { time, agent = '', tool, title, amount, currency, rule = '', line, answer, decisions, outcome } = row;
  return [
    formatTime(time),
    agent,
    tool,
    title,
    rowAmountText(amount, currency),
    citeWithNumber({ rule, line }) === rule ? rule : `${line}: ${rule}`,
    answer.replaceAll('_', ' '),
    decisions.map((each) => rowDecisionText(each, formatTime, row.answer)).join('; '),
    rowEditsText(row),
    outcome === 'none' ? '' : outcome.replaceAll('_', ' '),
    toIdCell(row.requestId),
  ];
}
