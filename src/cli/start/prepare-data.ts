import { existsSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import path from 'node:path';
import { HOOK_FOLDER } from '../../files/hook/folder.ts';
import { getStoreLocation, type Config } from '../../config/config.ts';
import { saveServerFile, updateServerFile, type ServerFile } from '../../config/server-file.ts';
import { errorMessage } from '../../contract/text.ts';
import { getTemporalDatabasePath, hasTemporalDatabase } from '../../dev/environment.ts';
import { removeUnfinishedDatabase } from '../../dev/temporal-database.ts';
import { START_FILE } from '../../integrations/hook/start-in-background.ts';
import { createSavedAccessSettings } from '../../store/approval/access-settings.ts';
import type { Database } from '../../store/database/database.ts';
import { migrate, listMigrations, requireOwnSchema } from '../../store/database/migrate.ts';
import { MIGRATIONS } from '../../store/database/migrations.ts';
import { openDatabase } from '../../store/open.ts';
import { readLedgerId } from '../../store/operations/snapshot.ts';
import { findMissingStorePath } from '../access/store.ts';
import { CommandError } from '../errors.ts';
import { DATABASE, UPGRADE_BACKUP } from '../operations/manifest.ts';
import { printToStderr } from '../output.ts';
import type { StartPlan } from './plan.ts';

/**
 * Marks the folder as a server's, and creates the database or migrates it after a backup. `temporalVersion` is that of
 * the embedded server, if any.
 */
export async function prepareServerData(
  { config, server, options }: StartPlan,
  temporalVersion?: string,
): Promise<void> {
  const hadDatabase = server.database !== undefined;
  // Opening the file would create it, and it would then be in the way of a restore.
  if (hadDatabase && findMissingStorePath(config) !== undefined) throw createLostDataError(config);
  const database = await openDatabase(getStoreLocation(config));
  try {
    await requireOwnSchema(database);
    const applied = await database.read(listMigrations);
    const isNew = applied.length === 0;
    if ((hadDatabase && isNew) || (await isOtherDatabase(database, config, server))) throw createLostDataError(config);
    saveServerFile(config.dataFolder, server);
    // The hooks of an adopted folder would keep trying to start `mandate dev`.
    await rm(path.join(config.dataFolder, HOOK_FOLDER, START_FILE), { force: true });

    const isOutdated = Object.keys(MIGRATIONS).some((name) => !applied.includes(name));
    const isOtherTemporal =
      temporalVersion !== undefined && (server.temporalVersion ?? temporalVersion) !== temporalVersion;
    if (isOtherTemporal)
      printToStderr(`The embedded Temporal is changing from ${server.temporalVersion} to ${temporalVersion}.`);
    // After a failed upgrade, a supervisor's restart must not replace the good backup with half-migrated data.
    if (!isNew && (isOutdated || isOtherTemporal) && options.backup && !server.isUpgrading) await backUp(config);

    await migrate(database);
    updateServerFile(config.dataFolder, { database: database.kind });
    const hadWorkers = (await createSavedAccessSettings(database).get()) !== undefined;
    if (temporalVersion !== undefined && hadWorkers) warnAboutLostTemporal(config);
  } finally {
    await database.close();
  }
}

/** Completes an upgrade, and remembers which database the server has. */
export async function recordReadiness(config: Config, localUrl: string): Promise<void> {
  const database = await openDatabase(getStoreLocation(config));
  try {
    const ledgerId = await database.read(readLedgerId);
    updateServerFile(config.dataFolder, { localUrl, ledgerId, isUpgrading: undefined });
  } finally {
    await database.close();
  }
}

async function isOtherDatabase(database: Database, { dataFolder }: Config, server: ServerFile): Promise<boolean> {
  if (server.ledgerId !== undefined) return (await database.read(readLedgerId)) !== server.ledgerId;
  const leavesSqlite = database.kind === 'postgresql' && existsSync(path.join(dataFolder, DATABASE));
  return leavesSqlite && (await database.read(readLedgerId)) === undefined;
}

/** With another database, the server wouldn't know which actions have already run. */
function createLostDataError({ dataFolder, databaseUrl }: Config): CommandError {
  const place = databaseUrl === undefined ? DATABASE : 'the database in DATABASE_URL';
  return new CommandError('NothingHere', `Mandate has run in ${dataFolder} before, but its data isn't in ${place}.`, {
    hint: 'Restore the data with "mandate restore BACKUP". To start over instead, set MANDATE_DATA to a new folder.',
  });
}

async function backUp(config: Config): Promise<void> {
  // Inside the data folder, because a container may have no other volume.
  const folder = path.join(config.dataFolder, UPGRADE_BACKUP);
  printToStderr(`Backing up to ${folder} before the upgrade. Delete that folder once the new version works.`);
  await rm(folder, { recursive: true, force: true });
  const { createBackup } = await import('../operations/create-backup.ts');
  await createBackup(config, folder).catch((cause: unknown) => {
    const hint = 'If you already have a current backup, start with --no-backup.';
    throw new CommandError('BackupFailed', errorMessage(cause), { cause, hint });
  });
  updateServerFile(config.dataFolder, { isUpgrading: true });
}

function warnAboutLostTemporal(config: Config): void {
  const file = getTemporalDatabasePath(config);
  removeUnfinishedDatabase(file);
  if (hasTemporalDatabase(config)) return;
  printToStderr(
    `Warning: ${file} is missing or empty, so Temporal starts from scratch. Open requests, runs and unused approvals can't continue, and schedules are lost. The ledger and duplicate protection aren't affected.`,
  );
}
