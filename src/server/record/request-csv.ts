import type { RequestRow } from '../../contract/request-table.ts';
import { listVoters, rowDecisionText, rowEditsText } from '../../policy/request-row-text.ts';
import { toCsvTable, toJsonCell, type CsvCell, type CsvColumns, type CsvTable } from './csv.ts';

const COLUMNS: CsvColumns<RequestRow> = {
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
  decisions: (row) => row.decisions.map((each) => rowDecisionText(each, String, row.answer)).join('; '),
  edits: rowEditsText,
  seconds: (row) => row.seconds,
  outcome: (row) => row.outcome,
  requestId: (row) => row.requestId,
  decidedIn: (row) => row.approvedIn ?? row.rejectedIn,
  requester: (row) => row.requester,
  summary: (row) => row.summary,
};

const ARGUMENTS: CsvColumns<RequestRow> = {
  arguments: (row) => (typeof row.arguments === 'object' ? toJsonCell(row.arguments) : row.arguments),
  requestedArguments: (row) => row.requestedArguments && toJsonCell(row.requestedArguments),
};

export function toRequestCsv(rows: AsyncIterable<RequestRow>, includeArguments = false): CsvTable {
  // The run comes last, because spreadsheets refer to the other columns by their position.
  return toCsvTable(rows, { ...COLUMNS, ...(includeArguments && ARGUMENTS), runId: (row) => row.runId });
}

/** Spreadsheets can add numbers, but round them to 15 digits. A longer amount stays text. */
function toNumberCell(amount: string | undefined): CsvCell | undefined {
  if (amount === undefined) return undefined;
  const isExact = amount.replaceAll(/\D/g, '').length <= 15 && !String(Number(amount)).includes('e');
  return isExact ? Number(amount) : amount;
}
