import { existsSync } from 'node:fs';
import { rename, rm, stat } from 'node:fs/promises';
import path from 'node:path';
import { digestFile } from '../../store/artifact-store.ts';
import { getStoreLocation, isTemporalConfigured, type Config } from '../../config/config.ts';
import { prepareDataFolder } from '../../config/data-folder.ts';
import { PAYLOAD_KEY_FILE, restorePayloadKeys } from '../../config/payload-key-file.ts';
import { readServerFile, requireServerUser, saveServerFile } from '../../config/server-file.ts';
import { SERVER_FILE_NAME } from '../../files/configuration.ts';
import type { Gap } from '../../contract/global-stop.ts';
import { claimFolder, findDevServer, isFolderClaimed } from '../../dev/environment.ts';
import { pollForLock } from '../../dev/lock.ts';
import type { Database } from '../../store/database/database.ts';
import { migrate, requireOwnSchema } from '../../store/database/migrate.ts';
import { readGap } from '../../store/gaps.ts';
import { openDatabase } from '../../store/open.ts';
import { holdOpenWork } from '../../store/operations/hold-open-work.ts';
import { findLoadObstacle, loadSnapshot, readLedgerId, withSnapshot } from '../../store/operations/snapshot.ts';
import { errorMessage } from '../../contract/text.ts';
import { CommandError } from '../errors.ts';
import { printToStderr } from '../output.ts';
import { findRunningPageServer } from '../setup/running-server.ts';
import { checkLedger } from './create-backup.ts';
import { copyDurably, describeCopyError } from './files.ts';
import {
  damagedBackup,
  DATA,
  DATABASE,
  listFiles,
  TEMPORAL_DATABASE,
  verifyBackup,
  type Manifest,
} from './manifest.ts';
import { withBareStore } from '../access/store.ts';

export interface Restored extends Pick<Manifest, 'createdAt' | 'temporal' | 'ledger'> {
  /** What was open in the backup. */
  readonly held: { readonly runs: number; readonly actions: number };
  /** The time that the backup lacks. The first comparison with Temporal removes the part that it knows. */
  readonly gap?: Gap | undefined;
  /** Files of the data folder that stayed in place of the backup's, without artifacts. */
  readonly kept: readonly string[];
}

/**
 * Restores a backup into an installation without a database, or with an empty one. The database is prepared as a copy
 * and comes last, so a restore that fails or is killed can be repeated.
 */
export async function restoreBackup(config: Config, folder: string, by: string): Promise<Restored> {
  const { dataFolder, databaseUrl } = config;
  requireServerUser(dataFolder);
  const target = databaseUrl === undefined ? undefined : await openDatabase({ url: databaseUrl });
  try {
    await requireUnused(config, target);
    await requireUnclaimed(config);
    const manifest = await verifyBackup(folder);
    await prepareDataFolder(dataFolder, printToStderr, config.agentUser !== undefined);
    // Hooks of coding agents start a server, which waits for this lock.
    const lock = await pollForLock(async () => {
      await requireUnclaimed(config);
      return claimFolder(config);
    });
    try {
      await requireUnused(config, target);
      const staging = path.join(dataFolder, '.restoring');
      await rm(staging, { recursive: true, force: true });
      const created: string[] = [];
      const server = readServerFile(dataFolder);
      try {
        const restored = await install({ folder, manifest, staging, dataFolder, target, by, created });
        await stopHooks(config).catch((error: unknown) =>
          printToStderr(`Hooks won't enforce the stop until Mandate starts: ${errorMessage(error)}`),
        );
        return restored;
      } catch (cause) {
        // The restore of another backup would keep these files.
        for (const file of created) await rm(file, { force: true });
        if (server !== undefined) saveServerFile(dataFolder, server);
        if (cause instanceof CommandError) throw cause;
        const message = `The restore of ${folder} failed: ${describeCopyError(cause)}. Existing data is unchanged.`;
        throw new CommandError('RestoreFailed', message, {
          cause,
          hint: 'Fix the error, then try again.',
        });
      } finally {
        await rm(staging, { recursive: true, force: true });
      }
    } finally {
      lock.release();
    }
  } finally {
    await target?.close();
  }
}

/**
 * Prepares a database that other tools have set back to a time, as `restoreBackup` prepares its copy. Calls
 * `findOperator` after it has seen that Mandate is stopped, because that opens further connections.
 */
export async function holdRestoredDatabase(
  config: Config,
  setBackTo: string,
  findOperator: () => Promise<string>,
): Promise<Restored['held']> {
  const target = config.databaseUrl === undefined ? undefined : await openDatabase({ url: config.databaseUrl });
  try {
    await requireStopped(config, target && (await findLoadObstacle(target)));
    await requireUnclaimed(config);
  } finally {
    await target?.close();
  }
  const by = await findOperator();
  const database = await openDatabase(getStoreLocation(config));
  try {
    const held = await holdOpenWork(database, setBackTo, by);
    await stopHooks(config);
    return held;
  } finally {
    await database.close();
  }
}

/** The hooks' copy of the stops is that of the backup, or of the lost database. */
async function stopHooks(config: Config): Promise<void> {
  await withBareStore(config, (store) => store.hookCopy.takeOver());
}

async function requireStopped(config: Config, obstacle: Awaited<ReturnType<typeof findLoadObstacle>>): Promise<void> {
  const { dataFolder } = config;
  const server = (await findDevServer(config)) ?? (await findRunningPageServer(dataFolder, { wakes: false }));
  if (server !== undefined || obstacle === 'used') {
    const where = server === undefined ? 'on the database in DATABASE_URL' : `on ${dataFolder} (process ${server.pid})`;
    throw createRunningError(config, where);
  }
}

/** Also finds a server that has published no address, because it's starting or uses an external Temporal. */
async function requireUnclaimed(config: Config): Promise<void> {
  if (await isFolderClaimed(config)) throw createRunningError(config, `on ${config.dataFolder}`);
}

function createRunningError({ mode }: Config, where: string): CommandError {
  return new CommandError('AlreadyRunning', `Mandate is running ${where}. Nothing was changed.`, {
    hint: mode.stopAdvice,
  });
}

async function requireUnused(config: Config, target: Database | undefined): Promise<void> {
  const { dataFolder } = config;
  if (target !== undefined) await requireOwnSchema(target);
  const obstacle = target && (await findLoadObstacle(target));
  await requireStopped(config, obstacle);
  if (obstacle === 'filled') {
    throw new CommandError(
      'NotEmpty',
      'The database in DATABASE_URL already has data, and a restore never overwrites it.',
      {
        hint: 'Create a new database, and point DATABASE_URL to it.',
      },
    );
  }
  if (target === undefined && existsSync(path.join(dataFolder, DATABASE))) {
    throw new CommandError(
      'NotEmpty',
      `The data folder ${dataFolder} already has a database, and a restore never overwrites it.`,
      {
        hint: 'Move the mandate.db* files away, and leave temporal.db in place. To restore into PostgreSQL, set DATABASE_URL.',
      },
    );
  }
}

interface Installation {
  readonly folder: string;
  readonly manifest: Manifest;
  readonly staging: string;
  readonly dataFolder: string;
  /** PostgreSQL. Default: the SQLite file in the data folder. */
  readonly target: Database | undefined;
  readonly by: string;
  /** Receives each file that the restore adds to the data folder. */
  readonly created: string[];
}

async function install(installation: Installation): Promise<Restored> {
  const { folder, manifest, staging, dataFolder, target, by, created } = installation;
  const { createdAt, temporal, ledger } = manifest;
  const staged = path.join(staging, DATABASE);
  await copyDurably(path.join(folder, DATA, DATABASE), staged);
  const hasSurvived =
    !isTemporalConfigured(process.env) && (await existsSince(path.join(dataFolder, TEMPORAL_DATABASE), createdAt));
  const { held, gap } = await withSnapshot(staged, async (snapshot) => {
    if (ledger.intact && !(await checkLedger(snapshot, ledger.head)).intact)
      throw damagedBackup(folder, 'its ledger does not match the manifest');
    await migrate(snapshot);
    return { held: await holdOpenWork(snapshot, createdAt, by, hasSurvived), gap: await snapshot.read(readGap) };
  });
  await installServerFile(installation, staged);
  const kept: string[] = [];
  for await (const { name } of listFiles(folder)) {
    if (name === DATABASE || name === SERVER_FILE_NAME) continue;
    const [copy, file] = [path.join(folder, DATA, name), path.join(dataFolder, name)];
    if (!existsSync(file)) {
      if (name === TEMPORAL_DATABASE) await removeJournal(file);
      await copyDurably(copy, file);
      created.push(file);
    } else if (name === PAYLOAD_KEY_FILE) {
      restorePayloadKeys(path.join(folder, DATA), dataFolder);
    } else if (name.startsWith('artifacts/sha256/')) {
      if ((await digestFile(file)) !== `sha256:${path.basename(name)}`) await copyDurably(copy, file);
    } else {
      // Files that survived are at least as new as the backup. So is a Temporal database, which knows later outcomes.
      kept.push(name);
    }
  }
  if (target !== undefined) await withSnapshot(staged, (snapshot) => loadSnapshot(snapshot, target));
  else {
    await removeJournal(path.join(dataFolder, DATABASE));
    await rename(staged, path.join(dataFolder, DATABASE));
  }
  return { createdAt, temporal, ledger, held, gap, kept };
}

/** A restore is the only way in which the server of `mandate start` moves to another database or Temporal. */
async function installServerFile({ folder, dataFolder, target, created }: Installation, staged: string): Promise<void> {
  const own = readServerFile(dataFolder);
  const server = own ?? readServerFile(path.join(folder, DATA));
  if (server === undefined) return;
  if (own === undefined) created.push(path.join(dataFolder, SERVER_FILE_NAME));
  saveServerFile(dataFolder, {
    ...server,
    database: target === undefined ? 'sqlite' : 'postgresql',
    ledgerId: await withSnapshot(staged, (snapshot) => snapshot.read(readLedgerId)),
    temporal: isTemporalConfigured(process.env) ? 'external' : 'embedded',
    isUpgrading: undefined,
  });
}

/** Returns whether a file was created before a time. A copy, such as that of a killed restore, was created later. */
async function existsSince(file: string, time: string): Promise<boolean> {
  // Some file systems do not record the creation.
  const { birthtimeMs = 0 } = (await stat(file).catch(() => undefined)) ?? {};
  return birthtimeMs > 0 && birthtimeMs < Date.parse(time);
}

/** SQLite would apply the journal of a lost database to the restored one. */
async function removeJournal(file: string): Promise<void> {
  for (const suffix of ['-wal', '-shm', '-journal']) await rm(`${file}${suffix}`, { force: true });
}
