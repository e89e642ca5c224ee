import { mkdtemp, rm } from 'node:fs/promises';
import path from 'node:path';
import { Client } from 'pg';
import type { StoreLocation } from '../src/store/open.ts';

/** A data folder and a database of the soak's own. */
export interface SoakData {
  readonly location: StoreLocation;
  /** The settings that name them. */
  readonly env: Record<string, string>;
  drop(): Promise<void>;
}

const SERVER = process.env['TEST_DATABASE_URL'] ?? 'postgres://postgres@127.0.0.1:5432/postgres';

export async function createSoakData(parent: string, isPostgres: boolean): Promise<SoakData> {
  const folder = await mkdtemp(path.join(parent, 'data-'));
  const env = { MANDATE_DATA: folder };
  const removeFolder = (): Promise<void> => rm(folder, { recursive: true, force: true });
  if (!isPostgres) return { location: { file: path.join(folder, 'mandate.db') }, env, drop: removeFolder };
  const name = `mandate_soak_${process.pid}_${Date.now()}`;
  await onServer(`create database ${name} template template0`);
  const url = new URL(SERVER);
  url.pathname = `/${name}`;
  return {
    location: { url: url.href },
    env: { ...env, DATABASE_URL: url.href },
    drop: () => onServer(`drop database if exists ${name} with (force)`).then(removeFolder),
  };
}

async function onServer(statement: string): Promise<void> {
  const client = new Client({ connectionString: SERVER, connectionTimeoutMillis: 5_000 });
  await client.connect();
  try {
    await client.query(statement);
  } finally {
    await client.end();
  }
}
