import { createHash } from 'node:crypto';
import { existsSync, readdirSync, rmSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { mapTexts } from '../../contract/mcp.ts';
import type { Launch, McpServer } from '../../contract/mcp.ts';
import { getMcpPath, readJson, saveJson } from './files.ts';

/** A server that `mandate mcp wrap` has taken out of the settings of a client. */
export interface WrappedServer {
  readonly name: string;
  /** Its texts may contain `${NAME}` and `${NAME:-DEFAULT}`. */
  readonly launch: Launch;
}

/** A settings file with wrapped servers. */
export interface WrappedFile {
  readonly file: string;
  readonly project: string;
  readonly client: string;
  readonly servers: readonly WrappedServer[];
  /** The original entries by name; null for one that was added. */
  readonly entries: Readonly<Record<string, object | null>>;
  /** The bytes of the file, in Base64. */
  readonly before: string;
  readonly after: string;
}

// The environment of a client also has the key of its model.
const BASE_VARIABLE =
  /^(?:PATH|HOME|USER|LOGNAME|SHELL|TERM|LANG|LC_\w+|TZ|TMPDIR|XDG_\w+|DISPLAY|WAYLAND_DISPLAY|NODE_EXTRA_CA_CERTS|SSL_CERT_\w+|(?:HTTPS?|NO|ALL)_PROXY|NPM_CONFIG_(?:REGISTRY|CACHE|PREFIX|USERCONFIG)|TEMP|TMP|PATHEXT|COMSPEC|SYSTEMROOT|SYSTEMDRIVE|USERNAME|USERPROFILE|(?:LOCAL)?APPDATA|PROGRAMDATA)$/i;
const REFERENCE = /\$\{(\w+)(?::-([^}]*))?\}/g;

export function listWrappedFiles(dataFolder: string): WrappedFile[] {
  const folder = getMcpPath(dataFolder, 'wrapped');
  const names = existsSync(folder) ? readdirSync(folder).filter((name) => name.endsWith('.json')) : [];
  return names
    .map((name) => readJson(join(folder, name)) as WrappedFile)
    .sort((a, b) => a.client.localeCompare(b.client));
}

export function saveWrappedFile(dataFolder: string, wrapped: WrappedFile): void {
  saveJson(getMcpPath(dataFolder, 'wrapped', `${hash(wrapped.file)}.json`), wrapped);
}

export function removeWrappedFile(dataFolder: string, { file }: WrappedFile): void {
  rmSync(getMcpPath(dataFolder, 'wrapped', `${hash(file)}.json`), { force: true });
}

/** Returns the names of the variables that a server's settings refer to. */
export function listReferences(launch: Launch): string[] {
  return [...new Set(Array.from(JSON.stringify(launch).matchAll(REFERENCE), ([, name = '']) => name))];
}

/** Returns a server with the values of the variables that it refers to. Other references stay, for a shell to read. */
export function resolveServer({ name, launch }: WrappedServer, project: string, env: NodeJS.ProcessEnv): McpServer {
  const expand = (text: string): string =>
    text.replaceAll(
      REFERENCE,
      (reference, variable: string, fallback?: string) => env[variable] || (fallback ?? env[variable] ?? reference),
    );
  const expanded = mapTexts(launch, expand);
  const base = Object.entries(env).filter(([variable]) => BASE_VARIABLE.test(variable));
  return {
    id: hash(JSON.stringify([project, name, 'url' in launch ? launch.url : [launch.command, ...launch.args]])),
    name,
    launch: 'cwd' in expanded ? { ...expanded, cwd: resolve(project, expanded.cwd) } : expanded,
    baseEnv: Object.fromEntries(base) as McpServer['baseEnv'],
  };
}

function hash(text: string): string {
  return createHash('sha256').update(text).digest('hex').slice(0, 24);
}
