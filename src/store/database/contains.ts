import { sql, type RawBuilder } from 'kysely';

export function sqlContainsIgnoringCase(column: RawBuilder<unknown>, search: string): RawBuilder<boolean> {
  const pattern = `%${search.toLowerCase().replaceAll(/[\\%_]/g, String.raw`\$&`)}%`;
  return sql<boolean>`lower(${column}) like ${pattern} escape '\\'`;
}
