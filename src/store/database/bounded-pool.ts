import type { PostgresPool, PostgresPoolClient } from 'kysely';
import type { Pool, PoolClient } from 'pg';
import type { PreparedStatements } from './prepared-statements.ts';
import { getErrorCode, isStaleStatement } from './unavailable.ts';

/**
 * Adds a timeout to the queries of a pool, and closes the connection of a late query. A broken connection can stay
 * silent for a quarter of an hour. `query_timeout` of the pg package would return the connection to the pool.
 */
export function addQueryTimeout(pool: Pool, timeoutMs: number, statements: PreparedStatements): PostgresPool {
  return {
    async connect() {
      return addClientQueryTimeout(await pool.connect(), timeoutMs, statements);
    },
    end: () => pool.end(),
  };
}

function addClientQueryTimeout(
  client: PoolClient,
  timeoutMs: number,
  statements: PreparedStatements,
): PostgresPoolClient {
  let lost: Error | undefined;
  const dropConnection = (): Error => {
    lost = new Error(`Connection terminated: PostgreSQL did not answer a query within ${timeoutMs} ms`);
    // An orderly end would wait for answers, and the server keeps the locks until the socket closes.
    client.connection.stream.destroy();
    return lost;
  };
  const queryWithTimeout = async (text: string, parameters: readonly unknown[]): Promise<unknown> => {
    if (lost !== undefined) throw lost;
    // `p-timeout` would record a stack trace for each statement.
    let timer: NodeJS.Timeout | undefined;
    try {
      holdUntilNextTick(client);
      const name = statements.nameOf(client, text, parameters);
      const answer = client.query({ ...(name && { name }), text, values: [...parameters] });
      return await new Promise((resolve, reject) => {
        timer = setTimeout(() => reject(dropConnection()), timeoutMs);
        answer.then(resolve, reject);
      });
    } catch (error) {
      statements.noteError(error);
      // A new connection may reach the new primary, and has no prepared statements.
      if ((getErrorCode(error) === READ_ONLY || isStaleStatement(error)) && error instanceof Error) lost = error;
      throw error;
    } finally {
      clearTimeout(timer);
    }
  };
  return {
    // Supports only a text with parameters, because Mandate uses no cursors.
    query: queryWithTimeout as PostgresPoolClient['query'],
    // With an error, the pool closes the connection, even if a query is still unanswered.
    release: () => client.release(lost ?? statements.isFull(client)),
  };
}

/** Lets the statements of one turn leave in one packet. */
function holdUntilNextTick({ connection: { stream } }: PoolClient): void {
  stream.cork();
  process.nextTick(() => stream.uncork());
}

const READ_ONLY = '25006';
