import { sql, type Kysely, type RawBuilder } from 'kysely';
import type { Tables } from '../database/tables.ts';

/** The calls with the same gist that a caller has seen before its claim. */
export interface SeenGists {
  readonly gists: readonly string[];
  /** Those of them that had started. */
  readonly startedIds: readonly string[];
}

/** Thrown in the transaction of a claim, if a possible repeat has started that its caller has not seen. */
export class OvertakenClaim extends Error {}

/** Selects the ids of the actions whose requested or edited arguments have one of these gists. */
export function selectIdsOfGists(gists: readonly string[]): RawBuilder<{ id: string }> {
  const list = sql.join(gists);
  return sql`select id from tool_calls where gist in (${list})
    union select id from tool_calls where edited_gist in (${list})`;
}

/** Must run under the ledger's lock, which each claim takes. Of two parallel claims, the second then sees the first. */
export async function requireNoNewRepeat(
  db: Kysely<Tables>,
  id: string,
  { gists, startedIds }: SeenGists,
): Promise<void> {
  const { rows } = await sql<{ id: string }>`
    select requests.id from requests join (${selectIdsOfGists(gists)}) alike on alike.id = requests.id
    where status in ('executing', 'needs_reconciliation', 'completed')`.execute(db);
  if (rows.some((row) => row.id !== id && !startedIds.includes(row.id))) throw new OvertakenClaim();
}
