import { SqliteAdapter, sql, type Migration } from 'kysely';

/**
 * Lets the index of entry IDs find the entries of a request by their common prefix. PostgreSQL's language collations
 * skip the slash that ends it. This rebuilds the column's indexes, but doesn't rewrite the table.
 */
export const entryIdOrder: Migration = {
  async up(db) {
    if (db.getExecutor().adapter instanceof SqliteAdapter) return;
    await sql`alter table ledger alter column entry_id type text collate "C"`.execute(db);
    // The change discards the column's statistics, without which PostgreSQL would scan the table instead.
    await sql`analyze ledger (entry_id)`.execute(db);
  },
};
