import { existsSync } from 'node:fs';
import { join } from 'node:path';
import {
  isNoServerConfigured,
  isTemporalConfigured,
  readConfig,
  getStoreLocation,
  type Config,
} from '../../config/config.ts';
import { errorMessage } from '../../contract/text.ts';
import { findDevServer, hasTemporalDatabase } from '../../dev/environment.ts';
import { DATABASE_COPY_FILE } from '../../files/hook/database-copy.ts';
import { HOOK_FOLDER } from '../../files/hook/folder.ts';
import type { Store } from '../../store/open.ts';
import { hasLocalCalls, importLocalCalls } from '../agent/import-calls.ts';
import { requireDirectDatabaseAccess } from './api.ts';
import { createCommandCopier } from './copier.ts';
import { findTeamPage, referToTeam } from './team-laptop.ts';
import { CommandError } from '../errors.ts';
import { printToStderr } from '../output.ts';
import { filterByToken } from '../../store/read-visibility.ts';
import { parsePersonalToken } from '../../policy/approval/token.ts';

interface StoreOptions {
  /** Migrates a local database that no server uses, for a command that would otherwise start one. */
  readonly mayMigrate?: boolean;
}

/** Runs a command on the database, without a server. Throws NothingHere if the database does not exist. */
export async function withStore<T>(work: (store: Store) => Promise<T>, config = readConfig(process.env)): Promise<T> {
  requireDirectDatabaseAccess(config);
  if (hasLocalCalls(config.dataFolder)) await createStoreForHooks(config);
  const missing = findMissingStorePath(config);
  if (missing !== undefined) {
    referToTeam(config);
    const { findStartingServerPid } = await import('../../integrations/hook/start-in-background.ts');
    if (findStartingServerPid(join(config.dataFolder, HOOK_FOLDER)) !== undefined)
      throw new CommandError('NothingHere', 'Mandate is still starting. Try again in a few seconds.');
    const command = getStoreCreationCommand(config, process.env);
    throw new CommandError('NothingHere', `No database found at ${missing}. Create the database with: ${command}`, {
      hint: 'To use an existing database, set MANDATE_DATA or DATABASE_URL.',
    });
  }
  return withOpenStore(config, work);
}

/** Like {@link withStore}, for a command that shows records. With a token, it only finds what its owner may see. */
export function withVisibleStore<T>(work: (store: Store) => Promise<T>, config = readConfig(process.env)): Promise<T> {
  return withStore(async (store) => work(await filterByOwnToken(store, config)), config);
}

/** Like {@link withVisibleStore}, but returns undefined if the database does not exist. */
export function withOptionalVisibleStore<T>(
  config: Config,
  look: (store: Store) => Promise<T>,
): Promise<T | undefined> {
  return withOptionalStore(config, async (store) => look(await filterByOwnToken(store, config)));
}

async function filterByOwnToken(store: Store, { token }: Config): Promise<Store> {
  const tokenId = token === undefined ? undefined : parsePersonalToken(token)?.id;
  return tokenId === undefined ? store : filterByToken(store, tokenId);
}

/** Runs a command on the database. Returns undefined if the database does not exist. */
export async function withOptionalStore<T>(
  config: Config,
  look: (store: Store) => Promise<T>,
  options: StoreOptions = {},
): Promise<T | undefined> {
  return findMissingStorePath(config) === undefined ? withOpenStore(config, look, options) : undefined;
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

/** Creates the local database where only hooks have run so far, because they need no server that would create it. */
export async function createStoreForHooks(config: Config): Promise<void> {
  if (!isNoServerConfigured(process.env) || findMissingStorePath(config) === undefined) return;
  // An operator would take a stop in this database for one of the whole team.
  if (findTeamPage(config) !== undefined) return;
  const hookFolder = join(config.dataFolder, HOOK_FOLDER);
  // An empty database in place of a lost one would end its stops, and be in the way of a restore.
  const isLost = hasTemporalDatabase(config) || existsSync(join(hookFolder, DATABASE_COPY_FILE));
  if (isLost || !existsSync(join(hookFolder, 'hook.cjs'))) return;
  await withBareStore(config, (store) => store.migrate());
}

/** Only opens and closes the database. It may be new or not migrated, and neither hooks nor Temporal are told. */
export async function withBareStore<T>(config: Config, work: (store: Store) => Promise<T>): Promise<T> {
  const { openStore } = await import('../../store/open.ts');
  const store = await openStore(getStoreLocation(config));
  try {
    return await work(store);
  } finally {
    await store.close();
  }
}

/** Returns the path of the database file if it does not exist. PostgreSQL is assumed to exist. */
export function findMissingStorePath(config: Config): string | undefined {
  const where = getStoreLocation(config);
  return 'file' in where && !existsSync(where.file) ? where.file : undefined;
}

export function getStoreCreationCommand({ mode }: Config, env: NodeJS.ProcessEnv): string {
  return isTemporalConfigured(env) ? 'mandate migrate' : mode.createCommand;
}

async function withOpenStore<T>(
  config: Config,
  work: (store: Store) => Promise<T>,
  { mayMigrate = false }: StoreOptions = {},
): Promise<T> {
  // Slow to load, and not always necessary.
  const { openStore } = await import('../../store/open.ts');
  const { approvals, routes } = config.notifications;
  const store = await openStore(getStoreLocation(config), approvals.notify, routes);
  const copier = createCommandCopier(config, store);
  store.recovery.setRestrictionCopier(copier.copy);
  try {
    const isOfHooks = store.hookCopy.isUsedByHooks();
    const hasBacklog = isOfHooks && hasLocalCalls(config.dataFolder);
    await store.requireCompatibleSchema().catch(async (error: unknown) => {
      // After an upgrade, hooks may work for weeks without a start that would migrate their database.
      if (!(hasBacklog || mayMigrate) || store.kind !== 'sqlite' || (await findDevServer(config)) !== undefined)
        throw error;
      await store.migrate();
    });
    if (hasBacklog)
      await importLocalCalls(config.dataFolder, store.agentSessions).catch(warn('The latest hook calls are missing'));
    const result = await work(store);
    if (isOfHooks) await store.hookCopy.refresh().catch(warn('The hooks may not know the current stops and pauses'));
    return result;
  } finally {
    await copier.close();
    await store.close();
  }
}

function warn(what: string): (error: unknown) => void {
  return (error) => printToStderr(`${what}: ${errorMessage(error)}`);
}
