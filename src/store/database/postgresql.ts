import {
  CompiledQuery,
  Kysely,
  PostgresAdapter,
  PostgresDriver,
  PostgresIntrospector,
  PostgresQueryCompiler,
  sql,
  type DatabaseConnection,
  type DatabaseMetadataOptions,
  type PostgresPool,
  type TableMetadata,
  type Transaction,
} from 'kysely';
import { type CustomTypesConfig, Pool, TypeOverrides, types } from 'pg';
import { addQueryTimeout } from './bounded-pool.ts';
import { COLUMN_NAMES } from './column-names.ts';
import type { Connection } from './database.ts';
import { sendAndWait, transactInPipeline } from './pipeline.ts';
import { describeDatabase, replaceVerifyFullAliases } from './postgresql-url.ts';
import { PreparedStatements } from './prepared-statements.ts';
import type { Tables } from './tables.ts';
import { getErrorCode, retryDatabaseWork, StoreUnavailable } from './unavailable.ts';

// An arbitrary number that other programs in the same database are unlikely to use.
const LEDGER_LOCK = 7_239_114_620_118;
const CONNECT_TIMEOUT_MS = 3_000;
const KEEP_ALIVE_AFTER_MS = 10_000;
// Longer than the server's limit for a statement, so that a missing answer means a lost connection.
const ANSWER_WITHIN_MS = 20_000;

// A process that freezes in a transaction keeps its locks until the server ends the transaction after this time.
const IDLE_MS = 2_500;
// Shorter, so that its other connections have left the line for a lock by then. Otherwise each would hold the lock in
// turn. The sum of both limits is the longest delay for other processes. Work that leaves the line is retried.
const LOCK_WAIT_MS = 2_000;

const BEGIN = createBegin({
  lock_timeout: LOCK_WAIT_MS,
  idle_in_transaction_session_timeout: IDLE_MS,
  statement_timeout: 15_000,
});
// Migrations, backups and restores work on files between their statements.
const BEGIN_SLOW = createBegin({ lock_timeout: 10_000, idle_in_transaction_session_timeout: 30_000 });

interface PostgresqlOptions {
  readonly queryTimeoutMs?: number;
  readonly preparesStatements?: boolean;
}

/**
 * Connects to PostgreSQL.
 * @throws StoreUnavailable with the cause and the remedy if the connection fails.
 */
export async function openPostgresql(
  url: string,
  { queryTimeoutMs = ANSWER_WITHIN_MS, preparesStatements = true }: PostgresqlOptions = {},
): Promise<Connection> {
  const where = describeDatabase(url);
  const pool = new Pool({
    connectionString: replaceVerifyFullAliases(url),
    connectionTimeoutMillis: CONNECT_TIMEOUT_MS,
    keepAlive: true,
    pipeline: true,
    keepAliveInitialDelayMillis: KEEP_ALIVE_AFTER_MS,
    fallback_application_name: 'mandate',
    types: parseBigintsAsNumbers(),
  });
  // An idle connection that fails must not end the process; the pool replaces it.
  pool.on('error', () => {});
  pool.on('connect', (client) => {
    client.on('error', () => {});
    // The server overestimates subqueries, and would compile for half a second what then runs in milliseconds.
    client.query('set jit = off').catch(() => {});
  });
  const bounded = addQueryTimeout(pool, queryTimeoutMs, new PreparedStatements(preparesStatements));
  const kysely = createKysely(bounded, BEGIN);
  // Schema changes of large tables take long, so they have no timeout. They use the same pool, which is closed only
  // once.
  const slow = createKysely(pool, BEGIN_SLOW);
  try {
    if ((await retryDatabaseWork(where, () => listSearchedSchemas(kysely))).length === 0) {
      throw new StoreUnavailable(
        `${where} has no schema that this user may use. Create the schema of its search_path, or run: GRANT USAGE, CREATE ON SCHEMA name TO user`,
      );
    }
  } catch (error) {
    await kysely.destroy();
    throw error instanceof StoreUnavailable
      ? error
      : new StoreUnavailable(explainConnectionError(where, error), { cause: error });
  }
  const locks = new WeakMap<Transaction<Tables>, Promise<void>>();
  return {
    kind: 'postgresql',
    where,
    kysely,
    transact: (work) => transactInPipeline(bounded, { begin: BEGIN, connect: (one) => createKysely(one, BEGIN) }, work),
    lockLedger(tx) {
      if (!locks.has(tx)) locks.set(tx, sendAndWait(tx, sql`select pg_advisory_xact_lock(${sql.lit(LEDGER_LOCK)})`));
      return locks.get(tx) as Promise<void>;
    },
    runSlowSchemaChange: (work) => work(slow),
  };
}

/** Sets read committed isolation, regardless of the server's default, and limits in milliseconds. */
function createBegin(limits: Readonly<Record<string, number>>): string {
  const settings = Object.entries(limits).map(([name, ms]) => `set local ${name} = ${ms}`);
  return ['begin isolation level read committed', ...settings].join('; ');
}

function createKysely(pool: PostgresPool, begin: string): Kysely<Tables> {
  return new Kysely({
    dialect: {
      createAdapter: () => new PostgresAdapter(),
      createDriver: () => new PoolDriver(pool, begin),
      createIntrospector: (db) => new SearchPathIntrospector(db),
      createQueryCompiler: () => new Compiler(),
    },
    plugins: [COLUMN_NAMES],
  });
}

/** Returns the schemas of the search path that exist, and that the user may use. */
async function listSearchedSchemas(db: Kysely<Tables>): Promise<string[]> {
  const { rows } = await sql<{ name: string }>`select unnest(current_schemas(false))::text as name`.execute(db);
  return rows.map(({ name }) => name);
}

/** Lists only the tables that queries find by their name. Another schema may hold another installation. */
class SearchPathIntrospector extends PostgresIntrospector {
  readonly #db: Kysely<Tables>;

  constructor(db: Kysely<Tables>) {
    super(db);
    this.#db = db;
  }

  override async getTables(options?: DatabaseMetadataOptions): Promise<TableMetadata[]> {
    const schemas = await listSearchedSchemas(this.#db);
    return (await super.getTables(options)).filter(({ schema = '' }) => schemas.includes(schema));
  }
}

class Compiler extends PostgresQueryCompiler {
  protected override sanitizeIdentifier(name: string): string {
    return super.sanitizeIdentifier(COLUMN_NAMES.toColumn(name));
  }
}

class PoolDriver extends PostgresDriver {
  readonly #begin: CompiledQuery;

  constructor(pool: PostgresPool, begin: string) {
    super({ pool });
    this.#begin = CompiledQuery.raw(begin);
  }

  override async beginTransaction(connection: DatabaseConnection): Promise<void> {
    await connection.executeQuery(this.#begin);
  }
}

/** The pg package returns bigints as text. Positions in the ledger stay far below 2^53. */
function parseBigintsAsNumbers(): CustomTypesConfig {
  const overrides = new TypeOverrides();
  overrides.setTypeParser(types.builtins.INT8, Number);
  return overrides;
}

function explainConnectionError(where: string, error: unknown): string {
  const message = error instanceof Error ? error.message : '';
  if (NEEDS_TLS.test(message))
    return `${where} accepts only encrypted connections. Add ?sslmode=require to DATABASE_URL.`;
  if (message.includes('does not support SSL')) {
    return `${where} does not support encrypted connections. Set ssl = on in postgresql.conf, or remove sslmode from DATABASE_URL.`;
  }
  if (message.includes('no pg_hba.conf entry')) {
    return `${where} does not allow this user to connect from this machine. Allow the connection in pg_hba.conf.`;
  }
  switch (getErrorCode(error)) {
    case 'ERR_TLS_CERT_ALTNAME_INVALID':
      return `${where} has a certificate for another host name. Use the host name of the certificate in DATABASE_URL.`;
    case 'CERT_HAS_EXPIRED':
      return `${where} has an expired certificate. Renew the certificate.`;
    case 'DEPTH_ZERO_SELF_SIGNED_CERT':
    case 'SELF_SIGNED_CERT_IN_CHAIN':
    case 'UNABLE_TO_GET_ISSUER_CERT_LOCALLY':
    case 'UNABLE_TO_VERIFY_LEAF_SIGNATURE':
      return (
        `${where} has a certificate that this machine does not trust. Add sslrootcert=FILE with its root certificate to ` +
        'DATABASE_URL, or sslmode=no-verify to accept any certificate.'
      );
    case 'ENOENT':
      return `${where} cannot be used: ${message.replace(/^ENOENT: /, '')}. Correct the path in DATABASE_URL.`;
    case '28P01':
    case '28000':
      return `${where} rejected the user name or password. Correct the user name and password in DATABASE_URL.`;
    case '3D000':
      return `${where} cannot be opened: the database does not exist. Create the database, or correct its name in DATABASE_URL.`;
    case 'ENOTFOUND':
      return `${where} has an unknown host name. Correct the host in DATABASE_URL.`;
    default:
      return `${where} refused the connection. Check DATABASE_URL.`;
  }
}

// The wording of PostgreSQL, Azure, Neon and connection poolers.
const NEEDS_TLS = /no encryption|SSL off|SSL (?:connection )?(?:is )?required|sslmode=require/i;
