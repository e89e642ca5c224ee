import { sql, type RawBuilder } from 'kysely';
import type { DatabaseKind } from './database.ts';

/** Reads a text, or an object as JSON, from the JSON in the column `state`. Escaped characters may become `?`. */
export function readStateField(kind: DatabaseKind, path: readonly string[]): RawBuilder<string | null> {
  // PostgreSQL reads no JSON with an escaped NUL or half a surrogate pair, and agents write both.
  return kind === 'sqlite'
    ? sql.raw(`json_extract(state, '$.${path.join('.')}')`)
    : sql.raw(String.raw`regexp_replace(state, '\\(u....|.)', '?', 'g')::json #>> '{${path.join(',')}}'`);
}
