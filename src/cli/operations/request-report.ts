import { readConfig } from '../../config/config.ts';
import type { RequestRow, RequestRowsQuery } from '../../contract/request-table.ts';
import { toEscapedJson } from '../../values/plain-text.ts';
import { rowAmountText, rowDecisionText, rowEditsText } from '../../policy/request-row-text.ts';
import { toCsvParts } from '../../server/record/csv.ts';
import { REQUEST_CSV_HEAD, toRequestCsvRows } from '../../server/record/request-csv.ts';
import { getApiAccessRequiringToken } from '../access/api.ts';
import { withStore } from '../access/store.ts';
import { toIdCell } from '../ids.ts';
import { formatTable, printParts, type Cell } from '../output.ts';
import { createTimeFormatter } from '../times.ts';
import { parsePeriod, type PeriodOptions } from './period-report.ts';

export type RequestReportOptions = PeriodOptions & Pick<RequestRowsQuery, 'person' | 'agent' | 'tool'>;

type Rows = AsyncIterable<RequestRow>;

const HEAD = ['time', 'agent', 'tool', 'title', 'amount', 'line', 'answer', 'decisions', 'edits', 'outcome', 'id'];

// The widths of columns depend on all rows of a table, so a long report is printed as several.
const ROWS_PER_TABLE = 100;

/** Prints one row for each request of a period, without holding them all in memory. */
export async function printRequestReport({
  format,
  json,
  person,
  agent,
  tool,
  ...given
}: RequestReportOptions): Promise<void> {
  const period = parsePeriod(given);
  // Without an end, the report also has the requests that are decided while it is printed.
  const query = {
    since: period.since,
    until: given.until === undefined ? undefined : period.until,
    person,
    agent,
    tool,
  };
  const print = (rows: Rows): Promise<void> => {
    if (json) return printParts(toJson(period, rows));
    return printParts(format === 'csv' ? toCsvParts(REQUEST_CSV_HEAD, toRequestCsvRows(rows)) : toText(period, rows));
  };
  const api = getApiAccessRequiringToken(readConfig(process.env));
  if (api !== undefined) return print(await (await import('../../client/api-client.ts')).exportRequestRows(api, query));
  const { streamRequestRows } = await import('../../server/record/request-rows.ts');
  await withStore((store) => print(streamRequestRows(query, store)));
}

async function* toJson({ since, until }: Record<'since' | 'until', string>, rows: Rows): AsyncGenerator<string, void> {
  yield `{"since":"${since}","until":"${until}","requests":[`;
  let separator = '';
  for await (const row of rows) {
    yield separator + toEscapedJson(row);
    separator = ',';
  }
  yield ']}\n';
}

async function* toText({ since, until }: Record<'since' | 'until', string>, rows: Rows): AsyncGenerator<string, void> {
  const formatTime = createTimeFormatter();
  yield `From ${formatTime(since)} to ${formatTime(until)}\n`;
  const table: Cell[][] = [];
  for await (const row of rows) {
    if (table.length === ROWS_PER_TABLE) yield `\n${formatTable(HEAD, table.splice(0), '')}\n`;
    table.push(toCells(row, formatTime));
  }
  yield `\n${formatTable(HEAD, table, 'No requests.')}\n`;
}

function toCells(row: RequestRow, formatTime: (iso: string) => string): Cell[] {
  const { time, agent = '', tool, title, amount, currency, rule = '', line, answer, decisions, outcome } = row;
  return [
    formatTime(time),
    agent,
    tool,
    title,
    rowAmountText(amount, currency),
    line === undefined || rule.endsWith(`(line ${line})`) ? rule : `${line}: ${rule}`,
    answer.replaceAll('_', ' '),
    decisions.map((each) => rowDecisionText(each, formatTime)).join('; '),
    rowEditsText(row),
    outcome === 'none' ? '' : outcome.replaceAll('_', ' '),
    toIdCell(row.requestId),
  ];
}
