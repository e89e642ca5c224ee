import { existsSync } from 'node:fs';
import { isTemporalConfigured, readConfig, getStoreLocation, type Config } from '../../config/config.ts';
import type { Store } from '../../store/open.ts';
import { requireDirectDatabaseAccess } from './api.ts';
import { createCommandCopier } from './copier.ts';
import { CommandError } from '../errors.ts';

/** Runs a command on the database, without a server. Throws NothingHere if the database does not exist. */
export async function withStore<T>(work: (store: Store) => Promise<T>): Promise<T> {
  const config = readConfig(process.env);
  requireDirectDatabaseAccess(config);
  const missing = findMissingStorePath(config);
  if (missing !== undefined) {
    const command = getStoreCreationCommand(process.env);
    throw new CommandError('NothingHere', `No database found at ${missing}. Create the database with: ${command}`, {
      hint: 'To use an existing database, set MANDATE_DATA or DATABASE_URL.',
    });
  }
  return withOpenStore(config, work);
}

/** Runs a command on the database. Returns undefined if the database does not exist. */
export async function withOptionalStore<T>(config: Config, look: (store: Store) => Promise<T>): Promise<T | undefined> {
  return findMissingStorePath(config) === undefined ? withOpenStore(config, look) : undefined;
}

/**
 * Returns whether the configured database is that of the workers. With a configured Temporal server but no configured
 * database, the local one may belong to an earlier embedded server.
 */
export function hasAccessToWorkersStore(config: Config): boolean {
  const { DATABASE_URL, MANDATE_DATA } = process.env;
  const isNamed = DATABASE_URL !== undefined || MANDATE_DATA !== undefined || !isTemporalConfigured(process.env);
  return config.url === undefined && isNamed && findMissingStorePath(config) === undefined;
}

/** Returns the path of the database file if it does not exist. PostgreSQL is assumed to exist. */
export function findMissingStorePath(config: Config): string | undefined {
  const where = getStoreLocation(config);
  return 'file' in where && !existsSync(where.file) ? where.file : undefined;
}

export function getStoreCreationCommand(env: NodeJS.ProcessEnv): string {
  return isTemporalConfigured(env) ? 'mandate migrate' : 'mandate dev';
}

async function withOpenStore<T>(config: Config, work: (store: Store) => Promise<T>): Promise<T> {
  // Slow to load, and not always necessary.
  const { openStore } = await import('../../store/open.ts');
  const store = await openStore(getStoreLocation(config));
  const copier = createCommandCopier(config, store);
  store.recovery.setRestrictionCopier(copier.copy);
  try {
    await store.requireCompatibleSchema();
    return await work(store);
  } finally {
    await copier.close();
    await store.close();
  }
}
