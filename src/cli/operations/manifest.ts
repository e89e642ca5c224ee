import { createReadStream, existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { createInterface } from 'node:readline';
import { z } from 'zod';
import { digestFile } from '../../store/artifact-store.ts';
import { Digest } from '../../contract/canonical.ts';
import { tryParseJson } from '../../contract/json.ts';
import { MIGRATIONS } from '../../store/database/migrations.ts';
import { CommandError } from '../errors.ts';

/** Written last, so a backup without it is incomplete. */
export const MANIFEST = 'manifest.json';
/** Has one {@link BackupFile} on each line. */
export const FILE_LIST = 'files.jsonl';
/** The folder of a backup with the copy of the data folder. */
export const DATA = 'data';
export const DATABASE = 'mandate.db';
export const TEMPORAL_DATABASE = 'temporal.db';
/** The folder in the data folder where `mandate start` keeps its backup from before the last upgrade. */
export const UPGRADE_BACKUP = 'upgrade-backup';
export const FORMAT = 1;

export const Manifest = z.object({
  format: z.literal(FORMAT),
  createdAt: z.iso.datetime({ precision: 3 }),
  database: z.enum(['sqlite', 'postgresql']),
  migrations: z.array(z.string()),
  /** Whether the backup has the data of the local Temporal server. */
  temporal: z.boolean(),
  /** Without `head` if the ledger is empty or broken. */
  ledger: z.object({ intact: z.boolean(), entries: z.int(), head: Digest.optional() }),
  files: z.object({ count: z.int(), bytes: z.int(), digest: Digest }),
});
export type Manifest = z.infer<typeof Manifest>;

const BackupFile = z.object({
  /** Relative to the data folder, with slashes. */
  name: z.string().refine((name) => name.split(/[/\\]/).every((part) => !['', '.', '..'].includes(part))),
  digest: Digest,
});
export type BackupFile = z.infer<typeof BackupFile>;

/** Reads the manifest, and checks each file of the backup against it. */
export async function verifyBackup(folder: string): Promise<Manifest> {
  const manifest = await readManifest(folder);
  await requireDigest(folder, FILE_LIST, manifest.files.digest);
  for await (const { name, digest } of listFiles(folder)) await requireDigest(folder, `${DATA}/${name}`, digest);
  return manifest;
}

export async function* listFiles(folder: string): AsyncGenerator<BackupFile, void> {
  for await (const line of createInterface({ input: createReadStream(path.join(folder, FILE_LIST)) })) {
    const { data } = BackupFile.safeParse(tryParseJson(line));
    if (data === undefined) throw damagedBackup(folder, `${FILE_LIST} has an invalid line`);
    yield data;
  }
}

export function damagedBackup(folder: string, cause: string): CommandError {
  return new CommandError('DamagedBackup', `The backup ${folder} is damaged: ${cause}. Nothing was changed.`, {
    hint: 'Copy the backup again, or use an earlier one.',
  });
}

async function readManifest(folder: string): Promise<Manifest> {
  const file = path.join(folder, MANIFEST);
  if (!existsSync(file)) {
    if (existsSync(path.join(folder, DATA)))
      throw damagedBackup(folder, `it was interrupted before ${MANIFEST} was written`);
    throw new CommandError('NothingHere', `No backup found in ${folder}.`, {
      hint: `Pass the folder that contains ${MANIFEST}.`,
    });
  }
  const given = tryParseJson(await readFile(file, 'utf8'));
  const { data } = Manifest.safeParse(given);
  const isNewerFormat = z.object({ format: z.number().gt(FORMAT) }).safeParse(given).success;
  if (isNewerFormat || data?.migrations.some((name) => !Object.hasOwn(MIGRATIONS, name))) {
    throw new CommandError(
      'NewerBackup',
      `The backup ${folder} is from a newer version of Mandate. Nothing was changed.`,
      {
        hint: 'Install the version that made the backup, or a newer one.',
      },
    );
  }
  if (data === undefined) throw damagedBackup(folder, `${MANIFEST} is truncated or invalid`);
  return data;
}

async function requireDigest(folder: string, name: string, digest: string): Promise<void> {
  const file = path.join(folder, name);
  if (!existsSync(file)) throw damagedBackup(folder, `${name} is missing`);
  if ((await digestFile(file)) !== digest) throw damagedBackup(folder, `${name} is truncated or modified`);
}
