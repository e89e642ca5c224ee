import { existsSync, readFileSync, statSync } from 'node:fs';
import path from 'node:path';
import { z } from 'zod';
import { tryParseJson } from '../contract/json.ts';
import { PROJECT_CONFIG, SERVER_FILE_NAME } from '../files/configuration.ts';
import { replaceFile } from '../files/replace-file.ts';
import { BadConfiguration } from './configuration-errors.ts';

/** What `mandate start` remembers in its data folder, so that every other command there agrees with the server. */
const ServerFile = z.object({
  url: z.url(),
  /** Default: `mandate.yaml` in the data folder. */
  configFile: z.string().optional(),
  /** Missing until the database has been created. */
  database: z.enum(['sqlite', 'postgresql']).optional(),
  /** The hash of the ledger's first entry, which identifies the database. */
  ledgerId: z.string().optional(),
  /** Missing until the workers have started once. */
  temporal: z.enum(['embedded', 'external']).optional(),
  /** The version that last ran on `temporal.db`. */
  temporalVersion: z.string().optional(),
  /** Set once the folder has a payload key file. Releases without encryption drop this field when they start. */
  hasPayloadKeyFile: z.boolean().optional(),
  /** Where programs on this machine reach the server. */
  localUrl: z.url().optional(),
  /** Set from the backup before an upgrade until the server is ready. */
  isUpgrading: z.boolean().optional(),
});
export type ServerFile = Readonly<z.infer<typeof ServerFile>>;

/** Returns undefined if the folder doesn't belong to `mandate start`. */
export function readServerFile(dataFolder: string): ServerFile | undefined {
  const file = path.join(dataFolder, SERVER_FILE_NAME);
  if (!existsSync(file)) return undefined;
  const { data } = ServerFile.safeParse(tryParseJson(readText(file).trim()));
  if (data !== undefined) return data;
  throw new BadConfiguration(
    `${file} is damaged. Copy it from a backup, or delete it and run: mandate start --adopt --url URL`,
  );
}

function readText(file: string): string {
  try {
    return readFileSync(file, 'utf8');
  } catch {
    throw new BadConfiguration(
      `${file} can't be read. Run this command as the server's user, who must own the whole data folder.`,
    );
  }
}

/** Throws if root is about to leave files that the server's own user couldn't open. */
export function requireServerUser(dataFolder: string, uid = process.getuid?.()): void {
  const file = path.join(dataFolder, SERVER_FILE_NAME);
  if (uid !== 0 || !existsSync(file) || statSync(file).uid === 0) return;
  throw new BadConfiguration(
    `The server in ${dataFolder} runs as another user, who couldn't open the files that root creates. Run this command as that user, for example after: sudo --login --user mandate`,
  );
}

export function saveServerFile(dataFolder: string, server: ServerFile): void {
  replaceFile(path.join(dataFolder, SERVER_FILE_NAME), `${JSON.stringify(server, undefined, 2)}\n`, { flush: true });
}

/** Does nothing if the folder doesn't belong to `mandate start`. */
export function updateServerFile(dataFolder: string, changes: Omit<ServerFile, 'url'>): void {
  const server = readServerFile(dataFolder);
  if (server !== undefined) saveServerFile(dataFolder, { ...server, ...changes });
}

export function getServerConfigPath(dataFolder: string): string {
  return path.join(dataFolder, PROJECT_CONFIG);
}

export function findServerConfig(
  dataFolder: string,
  { configFile }: Pick<ServerFile, 'configFile'>,
): string | undefined {
  if (configFile !== undefined) return configFile;
  const own = getServerConfigPath(dataFolder);
  return existsSync(own) ? own : undefined;
}
