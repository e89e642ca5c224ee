import { sql, type Kysely } from 'kysely';
import type { RetentionPeriod } from '../../policy/retention.ts';
import { findContinuation } from '../../policy/run/continuation.ts';
import type { Tables } from '../database/tables.ts';
import { toLedgerEntry } from '../ledger.ts';
import { findUnfinishedRuns } from './prune-content.ts';

/**
 * Returns the runs that are unfinished, or whose chain has a continuation that can't be pruned yet. A continuation
 * compares its proposals with the actions of the other runs, and checks its copied results against their entries.
 */
export async function findNeededRuns(
  db: Kysely<Tables>,
  runs: readonly string[],
  { before }: RetentionPeriod,
): Promise<Set<string>> {
  if (runs.length === 0) return new Set();
  const { rows } = await sql<Tables['ledger'] & { endedAt: string | null }>`
    select ledger.*, runs.ended_at from ledger join runs on runs.id = ledger.run
    where ledger.type = 'run.started' and ledger.body like '%"continues":{%' and runs.pruned_at is null`.execute(db);
  const earlier = new Map(rows.map((row) => [row.run, findContinuation([toLedgerEntry(row)])?.of]));
  const findFirst = (run: string): string => {
    const of = earlier.get(run);
    return of === undefined ? run : findFirst(of);
  };

  const due = new Set(rows.filter(({ endedAt }) => (endedAt ?? before) < before).map(({ run }) => run));
  const unfinished = await findUnfinishedRuns(db, [...new Set([...runs, ...due])]);
  const staying = [...earlier.keys()].filter((run) => !due.has(run) || unfinished.has(run));
  const chains = new Set(staying.map(findFirst));
  return new Set(runs.filter((run) => unfinished.has(run) || chains.has(findFirst(run))));
}
