import { sql, type RawBuilder } from 'kysely';

/** Returns a condition that JSON has exactly this part. Unlike `like`, it respects case in SQLite too. */
export function sqlContains(json: RawBuilder<unknown>, part: string): RawBuilder<boolean> {
  return sql<boolean>`replace(${json}, ${part}, '') <> ${json}`;
}
