import { CompiledQuery, DummyDriver, Kysely, type DatabaseConnection, type QueryResult } from 'kysely';
import { listWatcherKeys, type Visibility } from '../../policy/visibility.ts';
import type { Database, DatabaseKind } from './database.ts';
import type { Tables } from './tables.ts';
import { listRowConditions } from './visible-rows.ts';

/**
 * Returns a database whose reads only find the rows that a person may see. Each statement starts with a `with` clause
 * that hides its tables behind their visible rows, so no query can forget the filter. Writes aren't filtered.
 */
export function filterDatabase(database: Database, visibility: Visibility): Database {
  const parameters = [visibility.person, ...listWatcherKeys(visibility)];
  const restrict = (query: CompiledQuery): CompiledQuery => restrictQuery(database.kind, query, parameters);
  const ignore = (): void => undefined;
  return {
    ...database,
    filter: { visibility, unfiltered: database },
    read: (work) => database.read((db) => work(rewriteQueries(db, restrict))),
    // The unfiltered store has set these, and they must see everything.
    setAppendHook: ignore,
    setRestrictionHook: ignore,
    setRestoreHandler: ignore,
    setLocalEntryListener: ignore,
  };
}

function restrictQuery(kind: DatabaseKind, query: CompiledQuery, own: readonly string[]): CompiledQuery {
  // SQLite numbers a plain `?` after the highest number before it, so the filter's parameters come first there.
  const isSqlite = kind === 'sqlite';
  const marks = own.map((_, index) => (isSqlite ? `?${index + 1}` : `$${query.parameters.length + index + 1}`));
  const [person = '', ...keys] = marks;

  // A condition may use the tables before its own, so they're chosen from the last to the first.
  const views: string[] = [];
  let text = query.sql;
  for (const [table, condition] of listRowConditions(keys.join(', ')).toReversed()) {
    if (!new RegExp(`\\b${table}\\b`).test(text)) continue;
    // Only SQLite would take the table's name for that of the view.
    const source = isSqlite ? `main.${table}` : table;
    views.unshift(`${table} as not materialized (select * from ${source} as own where ${condition})`);
    text += ` ${condition}`;
  }
  if (views.length === 0) return query;

  // This uses all parameters, because both databases refuse one that's left over.
  const reader = `reader_groups as not materialized (
    select group_name from principal_groups where principal = ${person} and '' not in (${keys.join(', ')}))`;
  const statement = /^\s*with\b/.test(query.sql) ? `select * from (${query.sql}) as found` : query.sql;
  return CompiledQuery.raw(
    `with ${[reader, ...views].join(', ')} ${statement}`,
    isSqlite ? [...own, ...query.parameters] : [...query.parameters, ...own],
  );
}

/** Plugins only see the tree of a query, and much of the store is written as SQL. */
function rewriteQueries(db: Kysely<Tables>, rewrite: (query: CompiledQuery) => CompiledQuery): Kysely<Tables> {
  const executor = db.getExecutor();
  return new Kysely<Tables>({
    dialect: {
      createAdapter: () => executor.adapter,
      createDriver: () => new ForwardingDriver((query) => db.executeQuery<never>(rewrite(query))),
      createIntrospector: () => db.introspection,
      createQueryCompiler: () => executor,
    },
  });
}

class ForwardingDriver extends DummyDriver {
  readonly #execute: <Row>(query: CompiledQuery) => Promise<QueryResult<Row>>;

  constructor(execute: <Row>(query: CompiledQuery) => Promise<QueryResult<Row>>) {
    super();
    this.#execute = execute;
  }

  override async acquireConnection(): Promise<DatabaseConnection> {
    return {
      executeQuery: this.#execute,
      streamQuery() {
        throw new Error("A filtered database can't stream rows.");
      },
    };
  }
}
