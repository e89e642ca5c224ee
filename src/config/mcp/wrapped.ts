import { createHash, randomUUID } from 'node:crypto';
import { existsSync, readdirSync, rmSync, statSync } from 'node:fs';
import { basename, join, resolve } from 'node:path';
import { parseEnv } from 'node:util';
import { mapTexts, type Launch, type McpServer } from '../../contract/mcp.ts';
import { DOLLAR_SIGN, PROJECT_NAME, PROJECT_PATH } from '../../contract/mcp-settings.ts';
import { describeReadError, readRegularFile } from '../../files/read-file.ts';
import { BadConfiguration } from '../configuration-errors.ts';
import { getMcpPath, readJson, saveJson } from './files.ts';

/** A server that `mandate mcp wrap` has taken out of the settings of a client. */
export interface WrappedServer {
  readonly name: string;
  /** Its texts may contain `${NAME}` and `${NAME:-DEFAULT}`. */
  readonly launch: Launch;
  /** The first folder of a project that has moved. The server keeps its id, and so its pinned tools and its login. */
  readonly origin?: string;
}

/** The user's file in which Claude Code keeps local settings, and the name of a project in it. */
export interface LocalSettings {
  readonly file: string;
  readonly project: string;
}

/** A settings file with wrapped servers. */
export interface WrappedFile {
  /** The name of the record in the data folder. Missing until it is saved. */
  readonly record?: string | undefined;
  readonly file: string;
  readonly project: string;
  /** Recognises the project's folder under another name. */
  readonly folderId?: string | undefined;
  readonly client: string;
  /** Set if the file is committed and stays as it is, because the wrapped entries are in these settings. */
  readonly local?: LocalSettings | undefined;
  readonly servers: readonly WrappedServer[];
  /** The original entries by name; null for one that was added. */
  readonly entries: Readonly<Record<string, object | null>>;
  /** The bytes of the file, in Base64. */
  readonly before: string;
  readonly after: string;
}

// A server behind `/mcp/NAME` gets only these of Mandate's own variables.
const BASE_VARIABLE =
  /^(?:PATH|HOME|USER|LOGNAME|SHELL|TERM|LANG|LC_\w+|TZ|TMPDIR|XDG_\w+|DISPLAY|WAYLAND_DISPLAY|NODE_EXTRA_CA_CERTS|SSL_CERT_\w+|(?:HTTPS?|NO|ALL)_PROXY|NPM_CONFIG_(?:REGISTRY|CACHE|PREFIX|USERCONFIG)|TEMP|TMP|PATHEXT|COMSPEC|SYSTEMROOT|SYSTEMDRIVE|USERNAME|USERPROFILE|(?:LOCAL)?APPDATA|PROGRAMDATA)$/i;
const REFERENCE = /\$\{(\w+)(?::-([^}]*))?\}/g;

export function listWrappedFiles(dataFolder: string): WrappedFile[] {
  const folder = getMcpPath(dataFolder, 'wrapped');
  const names = existsSync(folder) ? readdirSync(folder).filter((name) => name.endsWith('.json')) : [];
  const all = names.flatMap((record): WrappedFile[] => {
    const wrapped = readJson(join(folder, record)) as WrappedFile | undefined;
    return wrapped === undefined ? [] : [{ ...wrapped, record }];
  });
  // A project may have moved to the path of a deleted one.
  const isReplaced = ({ file, folderId, project }: WrappedFile): boolean =>
    all.some((each) => each.file === file && each.folderId !== folderId && each.folderId === identifyFolder(project));
  return all.filter((each) => !isReplaced(each)).sort((a, b) => a.client.localeCompare(b.client));
}

export function saveWrappedFile(
  dataFolder: string,
  { record = `${randomUUID()}.json`, ...wrapped }: WrappedFile,
): void {
  saveJson(getMcpPath(dataFolder, 'wrapped', record), wrapped);
}

export function removeWrappedFile(dataFolder: string, { record }: WrappedFile): void {
  if (record !== undefined) rmSync(getMcpPath(dataFolder, 'wrapped', record), { force: true });
}

/** Returns what a folder keeps when it is renamed. A new folder may get the inode of a deleted one, but not its age. */
export function identifyFolder(folder: string): string | undefined {
  try {
    const { ino, birthtimeNs } = statSync(folder, { bigint: true });
    return birthtimeNs === 0n ? undefined : `${ino}-${birthtimeNs}`;
  } catch {
    return undefined;
  }
}

/** Returns the names of the variables that a server's settings refer to. */
export function listReferences(launch: Launch): string[] {
  return [...new Set(Array.from(JSON.stringify(launch).matchAll(REFERENCE), ([, name = '']) => name))];
}

/** Returns a server with the values of the variables that it refers to. Other references stay, for a shell to read. */
export function resolveServer(wrapped: WrappedServer, project: string, env: NodeJS.ProcessEnv): McpServer {
  const { name, launch } = wrapped;
  const expand = (text: string): string =>
    text
      .replaceAll(PROJECT_PATH, () => project)
      .replaceAll(PROJECT_NAME, () => basename(project))
      .replaceAll(
        REFERENCE,
        (reference, variable: string, fallback?: string) => env[variable] || (fallback ?? env[variable] ?? reference),
      )
      .replaceAll(DOLLAR_SIGN, () => '$');
  const expanded = addEnvFile(mapTexts(launch, expand), project);
  const base = Object.entries(env).filter(([variable]) => BASE_VARIABLE.test(variable));
  return {
    id: identifyServer(wrapped, project),
    name,
    launch: 'cwd' in expanded ? { ...expanded, cwd: resolve(project, expanded.cwd) } : expanded,
    baseEnv: Object.fromEntries(base) as McpServer['baseEnv'],
  };
}

export function identifyServer({ name, launch, origin }: WrappedServer, project: string): string {
  return hash(
    JSON.stringify([origin ?? project, name, 'url' in launch ? launch.url : [launch.command, ...launch.args]]),
  );
}

function addEnvFile(launch: Launch, project: string): Launch {
  if ('url' in launch || launch.envFile === undefined) return launch;
  const file = resolve(project, launch.envFile);
  try {
    const variables = parseEnv(readRegularFile(file).toString().trimStart()) as Record<string, string>;
    return { ...launch, env: { ...variables, ...launch.env } };
  } catch (error) {
    throw new BadConfiguration(`The envFile ${file} ${describeReadError(error)}.`);
  }
}

function hash(text: string): string {
  return createHash('sha256').update(text).digest('hex').slice(0, 24);
}
