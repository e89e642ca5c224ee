import { CompiledQuery, DummyDriver, Kysely, type DatabaseConnection, type QueryResult } from 'kysely';
import { LRUCache } from 'lru-cache';
import { listWatcherKeys, type Visibility } from '../../policy/visibility.ts';
import type { Database, DatabaseKind } from './database.ts';
import type { Tables } from './tables.ts';
import { listRowConditions } from './visible-rows.ts';

// A statement is the same for everyone with as many keys. Queries with lists have one for each length.
const STATEMENTS = new LRUCache<string, string>({ max: 500 });

/**
 * Returns a database whose reads only find the rows that a person may see. Each statement starts with a `with` clause
 * that hides its tables behind their visible rows, so no query can forget the filter. Writes aren't filtered.
 */
export function filterDatabase(database: Database, visibility: Visibility): Database {
  const own = [visibility.person, ...listWatcherKeys(visibility)];
  const restrict = (query: CompiledQuery): CompiledQuery => restrictQuery(database.kind, query, own);
  let filtered: Kysely<Tables> | undefined;
  const ignore = (): void => undefined;
  return {
    ...database,
    filter: { visibility, unfiltered: database },
    read: (work) => database.read((db) => work((filtered ??= rewriteQueries(db, restrict)))),
    // The unfiltered store has set these, and they must see everything.
    setAppendHook: ignore,
    setRestrictionHook: ignore,
    setRestoreHandler: ignore,
    setLocalEntryListener: ignore,
  };
}

/** `own` has the person's ID, and then their watcher keys. */
function restrictQuery(kind: DatabaseKind, query: CompiledQuery, own: readonly string[]): CompiledQuery {
  // SQLite numbers a plain `?` after the highest number before it, so the filter's parameters come first there.
  const isSqlite = kind === 'sqlite';
  const marks = own.map((_, index) => (isSqlite ? `?${index + 1}` : `$${query.parameters.length + index + 1}`));
  const key = `${marks.join()} ${query.sql}`;
  const statement = STATEMENTS.get(key) ?? addViews(kind, query.sql, marks);
  STATEMENTS.set(key, statement);
  if (statement === query.sql) return query;
  return CompiledQuery.raw(statement, isSqlite ? [...own, ...query.parameters] : [...query.parameters, ...own]);
}

function addViews(kind: DatabaseKind, statement: string, [person = '', ...marks]: readonly string[]): string {
  const keys = marks.join(', ');
  // A condition may use the tables before its own, so they're chosen from the last to the first.
  const views: string[] = [];
  let text = statement;
  for (const [table, condition] of listRowConditions(kind, keys).toReversed()) {
    if (!new RegExp(`\\b${table}\\b`).test(text)) continue;
    // Only SQLite would take the table's name for that of the view.
    const source = kind === 'sqlite' ? `main.${table}` : table;
    views.unshift(`${table} as not materialized (select * from ${source} as own where ${condition})`);
    text += ` ${condition}`;
  }
  if (views.length === 0) return statement;

  // This uses all parameters, because both databases refuse one that's left over.
  const groups = `reader_groups as not materialized (
    select group_name from principal_groups where principal = ${person} and '' not in (${keys}))`;
  const query = /^\s*with\b/.test(statement) ? `select * from (${statement}) as found` : statement;
  return `with ${[groups, ...views].join(', ')} ${query}`;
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
