import {
  sql,
  type CompiledQuery,
  type Kysely,
  type PostgresPool,
  type PostgresPoolClient,
  type Transaction,
} from 'kysely';
import type { Tables } from './tables.ts';

interface Statement {
  compile(db: Kysely<Tables>): CompiledQuery;
}

const PIPELINES = new WeakMap<Kysely<Tables>, Pipeline>();

/**
 * Executes a statement whose result is not needed. On PostgreSQL, it does not wait for the answer: a failure rejects
 * the next statement that does, at the latest the commit.
 */
export async function send(tx: Transaction<Tables>, statement: Statement): Promise<void> {
  const query = statement.compile(tx);
  const pipeline = PIPELINES.get(tx);
  // Other values can fail in this process, and the server would then commit without the statement.
  if (pipeline !== undefined && query.parameters.every(isPlainValue)) pipeline.send(query.sql, query.parameters);
  else await tx.executeQuery(query);
}

/** Like `send`, but waits. Statements that start later follow it, even if they start before its answer. */
export async function sendAndWait(tx: Transaction<Tables>, statement: Statement): Promise<void> {
  const query = statement.compile(tx);
  await (PIPELINES.get(tx)?.query(query.sql, query.parameters) ?? tx.executeQuery(query));
}

/** Runs work whose failure only undoes its own statements, so that the transaction can go on. */
export async function runInSavepoint<T>(tx: Transaction<Tables>, work: () => Promise<T>): Promise<T> {
  await sql`savepoint part`.execute(tx);
  try {
    const result = await work();
    // Like a commit, this reports the failures of `send`.
    await sql`release savepoint part`.execute(tx);
    return result;
  } catch (error) {
    PIPELINES.get(tx)?.forgetFailure();
    await sql`rollback to savepoint part`.execute(tx);
    await sql`release savepoint part`.execute(tx);
    throw error;
  }
}

/** Runs a transaction that sends each statement at once, without waiting for the answers to earlier ones. */
export async function transactInPipeline<T>(
  pool: PostgresPool,
  { begin, connect }: { readonly begin: string; readonly connect: (pool: PostgresPool) => Kysely<Tables> },
  work: (tx: Transaction<Tables>) => Promise<T>,
): Promise<T> {
  const client = await pool.connect();
  const pipeline = new Pipeline(client);
  // A transaction of Kysely would queue its statements.
  const shared = { query: pipeline.query, release: () => undefined } as PostgresPoolClient;
  const tx = connect({ connect: async () => shared, end: async () => undefined }) as Transaction<Tables>;
  PIPELINES.set(tx, pipeline);
  try {
    // No statement may reach the server unless the transaction has begun.
    await pipeline.query(begin, []);
    const result = await work(tx);
    await pipeline.commit();
    return result;
  } catch (error) {
    await pipeline.rollBack();
    throw error;
  } finally {
    client.release();
  }
}

class Pipeline {
  readonly #client: PostgresPoolClient;
  /** Rejects with the first failure, which is the cause of all later ones. */
  #answered: Promise<unknown> = Promise.resolve();
  #isOpen = true;

  constructor(client: PostgresPoolClient) {
    this.#client = client;
  }

  send(text: string, parameters: readonly unknown[]): void {
    if (!this.#isOpen) throw new Error('The transaction has ended.');
    const answer = this.#client.query(text, parameters);
    this.#answered = this.#answered.then(() => answer);
    for (const each of [answer, this.#answered]) each.catch(() => undefined);
  }

  readonly query = async (text: string, parameters: readonly unknown[]): Promise<unknown> => {
    this.send(text, parameters);
    return this.#answered;
  };

  forgetFailure(): void {
    this.#answered = this.#answered.catch(() => undefined);
  }

  commit(): Promise<unknown> {
    this.send('commit', []);
    this.#isOpen = false;
    return this.#answered;
  }

  async rollBack(): Promise<void> {
    if (!this.#isOpen) return;
    this.#isOpen = false;
    // The pool closes a connection that is lost, which ends the transaction too.
    await this.#client.query('rollback', []).catch(() => undefined);
  }
}

function isPlainValue(value: unknown): boolean {
  return value === null || typeof value === 'string' || typeof value === 'number';
}
