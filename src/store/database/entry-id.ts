import type { DatabaseKind } from './database.ts';

/**
 * Returns SQL for an entry's ID, for looking up a part of it in another table. In PostgreSQL, the column has its own
 * collation, with which each look-up would scan that table instead of using its index.
 */
export function readEntryId(kind: DatabaseKind, table = 'ledger'): string {
  return kind === 'sqlite' ? `${table}.entry_id` : `(${table}.entry_id collate "default")`;
}
