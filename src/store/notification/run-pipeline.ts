import type { Kysely } from 'kysely';
import { hasNamedPipeline, type RunRecord } from '../../policy/run/record.ts';
import { readSavedLimits } from '../approval/access-settings.ts';
import type { Tables } from '../database/tables.ts';

/** Returns the pipeline of a run that was started by name, or that continues one. */
export async function readNamedPipelineOfRun(db: Kysely<Tables>, runId: string): Promise<string | undefined> {
  const row = await db.selectFrom('runs').select(['pipeline', 'state']).where('id', '=', runId).executeTakeFirst();
  return row && hasNamedPipeline(JSON.parse(row.state) as RunRecord) ? row.pipeline : undefined;
}

/** Reads the entry that a worker has saved, because this process may have no configuration. */
export async function hasPipelineChannels(db: Kysely<Tables>, runId: string): Promise<boolean> {
  const name = await readNamedPipelineOfRun(db, runId);
  if (name === undefined) return false;
  const entry = (await readSavedLimits(db))?.pipelines?.find((each) => each.name === name);
  return (entry?.notify ?? []).length > 0;
}
