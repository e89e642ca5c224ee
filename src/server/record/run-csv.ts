import type { ModelTokens } from '../../contract/agent/model-cost.ts';
import type { RunRow } from '../../contract/run/run-table.ts';
import { toCsvTable, type CsvColumns, type CsvTable } from './csv.ts';

// A cost that isn't known stays empty, and `costStatus` says so to whoever adds the column up.
const COLUMNS: CsvColumns<RunRow> = {
  startedAt: (row) => row.startedAt,
  endedAt: (row) => row.endedAt,
  runId: (row) => row.runId,
  pipeline: (row) => row.pipeline,
  title: (row) => row.title,
  type: (row) => (row.dryRun ? 'dry run' : 'run'),
  status: (row) => row.status,
  endCause: (row) => row.endCause,
  requester: (row) => row.requester,
  approvers: (row) => row.approvers.join(', '),
  actionsDone: (row) => row.actions.done,
  actionsFailed: (row) => row.actions.failed,
  actionsUnknown: (row) => row.actions.unknown,
  actionsNotRun: (row) => row.actions.notRun,
  actionsOpen: (row) => row.actions.open,
  costStatus: nameCostStatus,
  usd: (row) => row.cost?.usd,
  partialUsd: (row) => row.cost?.partialUsd,
  tokens: (row) => row.cost?.tokens,
  unpricedTokens: (row) => row.cost?.unpricedTokens,
  models: (row) => row.cost?.models.map(({ model }) => model).join(', '),
  inputTokens: (row) => sumTokens(row, 'input'),
  cacheReadTokens: (row) => sumTokens(row, 'cacheRead'),
  cacheWriteTokens: (row) => sumTokens(row, 'cacheWrite'),
  outputTokens: (row) => sumTokens(row, 'output'),
};

export function toRunCsv(rows: AsyncIterable<RunRow>): CsvTable {
  return toCsvTable(rows, COLUMNS);
}

function nameCostStatus({ cost }: RunRow): string {
  if (cost === undefined) return 'not reported';
  if (cost.usd !== undefined) return 'estimated';
  return cost.partialUsd === undefined ? 'unknown' : 'partly unknown';
}

function sumTokens({ cost }: RunRow, kind: keyof ModelTokens): number | undefined {
  return cost?.models.length ? cost.models.reduce((sum, each) => sum + each[kind], 0) : undefined;
}
