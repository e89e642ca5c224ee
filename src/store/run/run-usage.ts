import type { Kysely } from 'kysely';
import type { StageUsage } from '../../contract/run/evidence.ts';
import type { Tables } from '../database/tables.ts';

export interface UsageOfStage {
  readonly stage: string;
  readonly usage: StageUsage;
}

/**
 * Returns what each stage has used until now, by run. The ledger only learns of model calls when their turn ends.
 * The stages that a continuation has copied stay with the earlier run, so nothing is counted twice.
 */
export async function readRunUsage(
  db: Kysely<Tables>,
  ids: readonly string[],
): Promise<ReadonlyMap<string, readonly UsageOfStage[]>> {
  const rows = await db.selectFrom('agents').select(['run', 'stage', 'usage']).where('run', 'in', ids).execute();
  const found = new Map<string, UsageOfStage[]>();
  for (const { run, stage, usage } of rows) {
    if (usage === null) continue;
    const stages = found.get(run) ?? [];
    stages.push({ stage, usage: JSON.parse(usage) as StageUsage });
    found.set(run, stages);
  }
  return found;
}
