import { Client, Connection } from '@temporalio/client';
import { createDataConverter } from '../../src/client.ts';
import { readConfig } from '../../src/config/config.ts';
import { findDevServer } from '../../src/dev/environment.ts';
import type { Cli } from '../cli/support/mandate-cli.ts';

interface DevSession {
  readonly address: string;
  /** Returns a client of Temporal, by default without keys. */
  readonly client: (keys?: string) => Client;
}

/** Runs `use` while `mandate dev` runs with these settings, and stops Mandate in order. */
export async function withDev<T>(
  cli: Cli,
  env: Record<string, string>,
  use: (dev: DevSession) => Promise<T>,
): Promise<T> {
  const dev = cli.start(['dev'], env);
  try {
    await dev.sees(/Ready/);
    const { address = '' } = (await findDevServer(readConfig({ MANDATE_DATA: cli.folder }))) ?? {};
    const connection = await Connection.connect({ address });
    const client = (keys?: string): Client =>
      new Client({ connection, ...(keys !== undefined && { dataConverter: createDataConverter(keys) }) });
    try {
      return await use({ address, client });
    } finally {
      await connection.close();
    }
  } finally {
    dev.kill('SIGTERM');
    await dev.ended();
  }
}
