import { sql, type Transaction } from 'kysely';
import { hasRunFailed } from '../../policy/run/classify.ts';
import type { RunRecord } from '../../policy/run/record.ts';
import type { Tables } from '../database/tables.ts';

/** Selects the failed runs. It's literal, because databases do not use a partial index for parameters. */
export const HAS_FAILED = sql<boolean>`runs.has_failed = 1`;

type FailureColumns = Pick<Tables['runs'], 'hasFailedAction' | 'hasFailed'>;
type JudgedRun = Pick<RunRecord, 'status' | 'stages'> & { readonly isDry: boolean };

/** A dry run needs nobody's attention, so it never counts as failed. */
export function toFailureColumns({ status, stages, isDry }: JudgedRun, hasFailedAction: boolean): FailureColumns {
  const hasFailed = !isDry && hasRunFailed({ status, stages, ...(hasFailedAction && { hasFailedAction }) });
  return { hasFailedAction: hasFailedAction ? 1 : null, hasFailed: hasFailed ? 1 : null };
}

/** Records that an action has failed after all, although its stage has ended. */
export async function markFailedAction(tx: Transaction<Tables>, id: string): Promise<void> {
  // The update locks the row, so that the run can't end between these statements.
  const marking = tx.updateTable('runs').set({ hasFailedAction: 1 }).where('id', '=', id);
  const row = await marking.returning(['status', 'state', 'isDry']).executeTakeFirst();
  if (row === undefined) return;
  const { stages } = JSON.parse(row.state) as Pick<RunRecord, 'stages'>;
  const columns = toFailureColumns({ status: row.status, stages, isDry: row.isDry === 1 }, true);
  await tx.updateTable('runs').set(columns).where('id', '=', id).execute();
}
