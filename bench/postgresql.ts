import { randomBytes } from 'node:crypto';
import { Client } from 'pg';

export interface BenchDatabase {
  readonly url: string;
  /** The server's name and version. */
  readonly name: string;
  drop(): Promise<void>;
}

/** Creates an empty database on the server of this URL, so that the benchmark changes no existing one. */
export async function createDatabase(serverUrl: string): Promise<BenchDatabase> {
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
  await query(`create database ${database}`);
  return {
    url: url.href,
    name: `PostgreSQL ${row?.['server_version']?.split(' ')[0]}`,
    drop: async () => void (await query(`drop database ${database} with (force)`)),
  };
}
