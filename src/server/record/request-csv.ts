import type { RequestRow } from '../../contract/request-table.ts';
import { escapeControls } from '../../values/plain-text.ts';
import { listVoters, rowDecisionText, rowEditsText } from '../../policy/request-row-text.ts';
import type { CsvCell } from './csv.ts';

const COLUMNS: Readonly<Record<string, (row: RequestRow) => CsvCell | undefined>> = {
  time: (row) => row.time,
  askedAt: (row) => row.askedAt,
  agent: (row) => row.agent,
  tool: (row) => row.tool,
  title: (row) => row.title,
  amount: (row) => toNumberCell(row.amount),
  requestedAmount: (row) => toNumberCell(row.requestedAmount),
  currency: (row) => row.currency,
  rule: (row) => row.rule,
  line: (row) => row.line,
  answer: (row) => row.answer,
  approvedBy: (row) => listVoters(row, 'approve').join(', '),
  rejectedBy: (row) => listVoters(row, 'reject').join(', '),
  decisions: (row) => row.decisions.map((each) => rowDecisionText(each, String)).join('; '),
  edits: rowEditsText,
  seconds: (row) => row.seconds,
  outcome: (row) => row.outcome,
  requestId: (row) => row.requestId,
  decidedIn: (row) => row.approvedIn ?? row.rejectedIn,
  requester: (row) => row.requester,
  summary: (row) => row.summary,
};

export const REQUEST_CSV_HEAD = Object.keys(COLUMNS);

export async function* toRequestCsvRows(rows: AsyncIterable<RequestRow>): AsyncGenerator<CsvCell[], void> {
  for await (const row of rows) {
    const cells = Object.values(COLUMNS).map((read) => read(row) ?? '');
    yield cells.map((cell) => (typeof cell === 'string' ? escapeControls(cell) : cell));
  }
}

/** Spreadsheets can add numbers, but round them to 15 digits. A longer amount stays text. */
function toNumberCell(amount: string | undefined): CsvCell | undefined {
  if (amount === undefined) return undefined;
  const isExact = amount.replaceAll(/\D/g, '').length <= 15 && !String(Number(amount)).includes('e');
  return isExact ? Number(amount) : amount;
}
