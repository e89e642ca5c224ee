import { randomBytes } from 'node:crypto';
import { Client } from 'pg';
import { errorMessage } from '../src/contract/text.ts';

export interface BenchDatabase {
  readonly url: string;
  /** The server's name and version. */
  readonly name: string;
  drop(): Promise<void>;
}

/**
 * Creates a database on the server of this URL, so that the benchmark changes no existing one. It is empty, or a copy
 * of the database `template`, which must have no connections.
 */
export async function createDatabase(serverUrl: string, template = 'template1'): Promise<BenchDatabase> {
  const query = async (statement: string): Promise<Record<string, string>[]> => {
    const client = new Client({ connectionString: serverUrl });
    await client.connect();
    try {
      return (await client.query<Record<string, string>>(statement)).rows;
    } finally {
      await client.end();
    }
  };
  const url = new URL(serverUrl);
  const database = `mandate_bench_${randomBytes(6).toString('hex')}`;
  url.pathname = `/${database}`;
  const [row] = await query('show server_version');
  await query(`create database ${database} template ${template}`);
  return {
    url: url.href,
    name: `PostgreSQL ${row?.['server_version']?.split(' ')[0]}`,
    drop: async () => void (await query(`drop database ${database} with (force)`)),
  };
}

/** Returns a note for the report if a part cannot create its database on this server. */
export async function explainMissingServer(serverUrl: string, part: string): Promise<string | undefined> {
  try {
    await (await createDatabase(serverUrl)).drop();
    return undefined;
  } catch (error) {
    return `not measured (${errorMessage(error)}); name a server with --only ${part} --postgresql URL`;
  }
}
