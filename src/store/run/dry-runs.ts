import { sql, type Kysely, type RawBuilder } from 'kysely';
import type { Tables } from '../database/tables.ts';

/** `column` has a run's ID. The literal condition lets the database use the index of dry runs. */
export function sqlIsRealRun(column: string): RawBuilder<boolean> {
  return sql`not exists (select 1 from runs as dry where dry.id = ${sql.ref(column)} and dry.is_dry = 1)`;
}

export async function isStoredDryRun(db: Kysely<Tables>, runId: string): Promise<boolean> {
  const row = await db.selectFrom('runs').select('isDry').where('id', '=', runId).executeTakeFirst();
  return row?.isDry === 1;
}
