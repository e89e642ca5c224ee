import { existsSync } from 'node:fs';
import { chmod, lstat, mkdir, open, opendir, readdir, realpath, rm, stat } from 'node:fs/promises';
import path from 'node:path';
import { digestFile } from '../../store/artifact-store.ts';
import { getStoreLocation, type Config } from '../../config/config.ts';
import { readServerFile } from '../../config/server-file.ts';
import { omitUndefined } from '../../values/omit-undefined.ts';
import { writeDurably } from '../../lib/durable-file.ts';
import { auditEntries } from '../../server/record/audit.ts';
import type { Database } from '../../store/database/database.ts';
import { getErrorCode } from '../../store/database/unavailable.ts';
import { createLedger } from '../../store/ledger.ts';
import { openDatabase } from '../../store/open.ts';
import { listMigrations } from '../../store/database/migrate.ts';
import { saveSnapshot, withSnapshot } from '../../store/operations/snapshot.ts';
import { HOOK_FOLDER, SERVER_FILE, STARTING_FILE } from '../../integrations/hook/hook-server.ts';
import { CommandError, usageError } from '../errors.ts';
import { copySqlite } from './copy-sqlite.ts';
import { copyDurably, describeCopyError, syncFile } from './files.ts';
import {
  DATA,
  DATABASE,
  FILE_LIST,
  FORMAT,
  MANIFEST,
  TEMPORAL_DATABASE,
  UPGRADE_BACKUP,
  type BackupFile,
  type Manifest,
} from './manifest.ts';

// Everything else in the data folder is copied, so that files of later features are never forgotten.
const NOT_COPIED = new RegExp(
  String.raw`^(?:workspaces|${UPGRADE_BACKUP}|artifacts/incoming|lost\+found|\.restoring|dev\..*|temporal\.log(?:\.1)?|(?:mandate|temporal)\.db(?:-wal|-shm|-journal)?|${HOOK_FOLDER}/(?:${SERVER_FILE}|${STARTING_FILE}))$`,
);

/** Writes a backup into a new or empty folder, while Mandate may be running. Leaves nothing after an error. */
export async function createBackup(config: Config, folder: string): Promise<Manifest> {
  const source = await openDatabase(getStoreLocation(config));
  try {
    if ((await source.read(listMigrations)).length === 0)
      throw new CommandError('NothingHere', 'The database is empty, so there is nothing to back up.', {
        hint: 'Check MANDATE_DATA and DATABASE_URL.',
      });
    const created = await prepareFolder(folder, config.dataFolder);
    return await writeBackup(source, config.dataFolder, folder).catch(async (cause: unknown) => {
      const written =
        created === undefined ? [MANIFEST, FILE_LIST, DATA].map((name) => path.join(folder, name)) : [folder];
      for (const each of written) await rm(each, { recursive: true, force: true });
      throw backupFailed(folder, cause);
    });
  } finally {
    await source.close();
  }
}

/** Returns whether the ledger of a snapshot is intact, with the signatures of its decisions. */
export async function checkLedger(snapshot: Database, expectHead?: string): Promise<Manifest['ledger']> {
  const found = await auditEntries(createLedger(snapshot).streamEntries(), { expectHead, whole: true });
  return {
    intact: found.ok,
    entries: found.entries,
    ...omitUndefined({ head: (found.ok && found.head) || undefined }),
  };
}

/** Returns the first folder that it has created. */
async function prepareFolder(folder: string, dataFolder: string): Promise<string | undefined> {
  const isInside = `${await resolveLinks(folder)}${path.sep}`.startsWith(
    `${await resolveLinks(dataFolder)}${path.sep}`,
  );
  if (isInside && folder !== path.join(dataFolder, UPGRADE_BACKUP))
    throw usageError(`${folder} is inside the data folder, and would be lost with it. Choose another folder.`);
  const created = await mkdir(folder, { recursive: true, mode: 0o700 }).catch((cause: unknown) => {
    throw backupFailed(folder, getErrorCode(cause) === 'EEXIST' ? new Error('it is a file') : cause);
  });
  if ((await readdir(folder)).some((name) => name !== 'lost+found'))
    throw usageError(`${folder} is not empty, and a backup never overwrites files. Choose a new folder.`);
  // Fails for the second of two simultaneous backups, before it could remove anything.
  await mkdir(path.join(folder, DATA), { mode: 0o700 }).catch((cause: unknown) => {
    throw backupFailed(folder, cause);
  });
  return created;
}

async function resolveLinks(file: string): Promise<string> {
  return existsSync(file) ? realpath(file) : path.join(await resolveLinks(path.dirname(file)), path.basename(file));
}

function backupFailed(folder: string, cause: unknown): CommandError {
  const message = `The backup to ${folder} failed: ${describeCopyError(cause)}. Mandate's data is unchanged.`;
  return new CommandError('BackupFailed', message, { cause });
}

async function writeBackup(source: Database, dataFolder: string, folder: string): Promise<Manifest> {
  const data = path.join(folder, DATA);
  const createdAt = new Date().toISOString();
  // A server that has moved to an external Temporal may still have its old file.
  const hasMoved = readServerFile(dataFolder)?.temporal === 'external';
  // Temporal comes first: workflows continue from a newer database, while an older one would lack their results.
  const temporal = !hasMoved && existsSync(path.join(dataFolder, TEMPORAL_DATABASE));
  if (temporal) await copySqlite(path.join(dataFolder, TEMPORAL_DATABASE), path.join(data, TEMPORAL_DATABASE));
  const migrations = await saveSnapshot(source, path.join(data, DATABASE));
  const ledger = await withSnapshot(path.join(data, DATABASE), checkLedger);
  const list = await open(path.join(folder, FILE_LIST), 'wx', 0o600);
  const files = { count: 0, bytes: 0 };
  try {
    const add = async (name: string): Promise<void> => {
      const file = path.join(data, name);
      await list.appendFile(`${JSON.stringify({ name, digest: await digestFile(file) } satisfies BackupFile)}\n`);
      files.count += 1;
      files.bytes += (await stat(file)).size;
    };
    for (const name of temporal ? [TEMPORAL_DATABASE, DATABASE] : [DATABASE]) {
      await chmod(path.join(data, name), 0o600);
      await syncFile(path.join(data, name));
      await add(name);
    }
    // Files come last, so that each one that the database names exists.
    for await (const name of copyFolder(dataFolder, data)) await add(name);
    await list.sync();
  } finally {
    await list.close();
  }
  const digest = await digestFile(path.join(folder, FILE_LIST));
  const manifest: Manifest = {
    format: FORMAT,
    createdAt,
    database: source.kind,
    migrations,
    temporal,
    ledger,
    files: { ...files, digest },
  };
  await writeDurably(path.join(folder, MANIFEST), `${JSON.stringify(manifest, undefined, 2)}\n`, 0o600);
  return manifest;
}

/** Yields the name of each copied file. Follows links, because large folders may be on another disk. */
async function* copyFolder(from: string, to: string, prefix = ''): AsyncGenerator<string, void> {
  if (!existsSync(path.join(from, prefix))) return;
  for await (const entry of await opendir(path.join(from, prefix))) {
    const name = `${prefix}${entry.name}`;
    if (NOT_COPIED.test(name)) continue;
    try {
      const found = await stat(path.join(from, name));
      if (found.isDirectory()) yield* copyFolder(from, to, `${name}/`);
      if (!found.isFile()) continue;
      await copyDurably(path.join(from, name), path.join(to, name));
      yield name;
    } catch (error) {
      // A running server deletes files.
      if (getErrorCode(error) !== 'ENOENT') throw error;
      await requireNoLink(path.join(from, name));
    }
  }
}

/** Throws if a missing file is a link, whose disk may not be mounted. */
async function requireNoLink(file: string): Promise<void> {
  const entry = await lstat(file).catch(() => undefined);
  if (entry?.isSymbolicLink()) throw new Error(`the target of the link ${file} does not exist`);
}
