import { sql } from 'kysely';
import type { Database } from './database.ts';
import { MIGRATION_TABLE } from './migration-table.ts';

/** Returns one of the tables in a PostgreSQL schema that Mandate has never migrated. Those of extensions don't count. */
export async function findForeignTable(database: Database): Promise<string | undefined> {
  if (database.kind !== 'postgresql') return undefined;
  // One statement, because another process may be creating Mandate's tables. It starts with the table of migrations.
  const query = sql<{ name: string }>`
    with tables as (
      select pg_class.oid, relname, nspname from pg_class join pg_namespace on pg_namespace.oid = relnamespace
      where relkind in ('r', 'p') and nspname = any (current_schemas(false))
    )
    select relname::text as name from tables
    where nspname = current_schema()
      and not exists (select from tables where relname = ${MIGRATION_TABLE})
      and not exists (select from pg_depend where classid = 'pg_class'::regclass and objid = tables.oid and deptype = 'e')
    order by relname limit 1`;
  return (await database.read((db) => query.execute(db))).rows[0]?.name;
}
