import { sql, type RawBuilder } from 'kysely';

export function sqlContainsIgnoringCase(column: RawBuilder<unknown>, search: string): RawBuilder<boolean> {
  return sqlContainsLowerCase(sql`lower(${column})`, search);
}

/** The same for text that was stored in lower case, which saves converting each row. */
export function sqlContainsLowerCase(column: RawBuilder<unknown>, search: string): RawBuilder<boolean> {
  // PostgreSQL refuses a NUL in a parameter, and can't store one in a text column either.
  if (search.includes('\0')) return sql<boolean>`false`;
  const pattern = `%${search.toLowerCase().replaceAll(/[\\%_]/g, String.raw`\$&`)}%`;
  return sql<boolean>`${column} like ${pattern} escape '\\'`;
}
