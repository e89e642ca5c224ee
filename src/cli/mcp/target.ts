import { basename } from 'node:path';
import { omitOwnSecrets } from '../../config/mcp/environment.ts';
import { followWrappedFiles, listLookalikes } from '../../config/mcp/moved.ts';
import { resolveServer, type WrappedServer } from '../../config/mcp/wrapped.ts';
import { SERVER_NAME, type Launch, type McpServer } from '../../contract/mcp.ts';
import { expandHome } from '../../files/home.ts';
import { findProjectFolder, findRepository } from '../../judge/project.ts';
import { quoteInvalidValue } from '../../values/plain-text.ts';
import { usageError } from '../errors.ts';

export interface TargetOptions {
  readonly for: string;
  readonly name?: string;
  readonly client?: string;
  readonly env: readonly string[];
  readonly header: readonly string[];
}

const WORD = /(?:[^\s'"\\]|\\.|'[^']*'|"(?:[^"\\]|\\.)*")+/gs;
const LAUNCHER =
  /^(?:npx|node|bunx?|pnpm|yarn|dlx|deno|tsx|uvx?|pipx|python[\d.]*|docker|podman|run|exec|env|cmd|\/c)$|^-|=/;
const FILLER = /^(?:mcp|server|api|www|index|main|dist|build|src|bin|cli)$/;

/** Returns the server that `--for` names: a wrapped one, an address or a command. */
export function findTarget(options: TargetOptions, dataFolder: string, env: NodeJS.ProcessEnv): McpServer {
  const project = findProjectFolder(process.cwd());
  const found = findWrapped(options, dataFolder, project);
  const given = found?.launch ?? parseLaunch(options.for.trim());
  const name = options.name ?? found?.name ?? guessName(given);
  if (!SERVER_NAME.test(name))
    throw usageError(`The name ${quoteInvalidValue(name)} is invalid. Set --name to 1 to 64 letters, digits or _ . -`, {
      field: 'name',
    });
  const isRemote = 'url' in given;
  if ((isRemote ? options.env : options.header).length > 0)
    throw usageError(
      isRemote ? '--env needs a command. For a URL, use --header.' : '--header needs a URL. For a command, use --env.',
    );
  const launch = isRemote
    ? { ...given, headers: { ...given.headers, ...Object.fromEntries(options.header.map(parseHeader)) } }
    : { ...given, env: { ...given.env, ...Object.fromEntries(options.env.map((each) => passVariable(each, env))) } };
  return {
    ...resolveServer({ ...found, name, launch }, found?.project ?? project, env),
    baseEnv: omitOwnSecrets(env, dataFolder),
    ...(found?.name !== name && { isUnwrapped: true }),
  };
}

/** Returns the clients in whose settings this project has wrapped a server. */
export function listWrappingClients(name: string, dataFolder: string): string[] {
  const folders = listProjectFolders(findProjectFolder(process.cwd()));
  return followWrappedFiles(dataFolder, folders)
    .filter(({ project, servers }) => folders.includes(project) && servers.some((each) => each.name === name))
    .map(({ client }) => client);
}

/** A worktree also uses the servers of its repository. */
export function listProjectFolders(project: string): string[] {
  return [project, findRepository(project)?.main ?? project];
}

/** Other projects do not count: their servers have other credentials and other rules. */
function findWrapped(
  { for: name, client }: TargetOptions,
  dataFolder: string,
  project: string,
): (WrappedServer & { project: string }) | undefined {
  const folders = listProjectFolders(project);
  const files = followWrappedFiles(dataFolder, folders);
  const all = files
    .filter((each) => client === undefined || each.client === client)
    .flatMap((each) =>
      each.servers.filter((server) => server.name === name).map((server) => ({ ...server, project: each.project })),
    );
  const found = folders.map((folder) => all.find((each) => each.project === folder)).find(Boolean);
  if (found !== undefined || client === undefined) return found;
  const [moved] = listLookalikes(files, project);
  const hint = moved
    ? `If this project was ${moved.project}, run: mandate mcp wrap`
    : all[0] === undefined
      ? 'Put its original settings back, and run: mandate mcp wrap'
      : `It is wrapped in ${all[0].project}.`;
  throw usageError(`No MCP server ${quoteInvalidValue(name)} is wrapped in ${project}.`, { field: 'for', hint });
}

function parseLaunch(text: string): Launch {
  if (/^https?:\/\//i.test(text)) {
    if (!URL.canParse(text)) throw usageError('--for is not a valid URL.', { field: 'for' });
    return { url: text, headers: {}, isSse: new URL(text).pathname.endsWith('/sse') };
  }
  // Backslashes separate folders on Windows.
  const line = process.platform === 'win32' ? text.replaceAll('\\', '\\\\') : text;
  const [command, ...args] = (line.match(WORD) ?? []).map((word) =>
    unquote(word.startsWith('~') ? expandHome(word) : word),
  );
  if (command === undefined || line.replaceAll(WORD, '').trim() !== '')
    throw usageError(`--for must be a command with balanced quotes, a URL, or the name of a wrapped server.`, {
      field: 'for',
    });
  return { command, args, env: {} };
}

function unquote(word: string): string {
  return word.replaceAll(
    /\\(.)|'([^']*)'|"((?:[^"\\]|\\.)*)"/gs,
    (_, escaped?: string, single?: string, double?: string) =>
      escaped ?? single ?? double?.replaceAll(/\\(["\\$])/g, '$1') ?? '',
  );
}

/** Returns `filesystem` for `npx -y @modelcontextprotocol/server-filesystem .`, and `linear` for `mcp.linear.app`. */
function guessName(launch: Launch): string {
  const program =
    'url' in launch
      ? ''
      : [launch.command, ...launch.args].find((word) => !LAUNCHER.test(word) && !LAUNCHER.test(basename(word)));
  const parts =
    'url' in launch
      ? new URL(launch.url).hostname.replace(/^[\d.]+$|^\[.*/, 'local').split('.')
      : (program ?? '')
          .replace(/(?<=.)[@:][^/\\]*$|\.\w+$/, '')
          .split(/[/\\]/)
          .reverse();
  const names = parts.map((part) =>
    part
      .split(/[^a-z\d_]+/i)
      .filter((word) => word !== '' && !FILLER.test(word))
      .join('-'),
  );
  return names.find((name) => name !== '')?.slice(0, 64) ?? 'server';
}

function passVariable(name: string, env: NodeJS.ProcessEnv): [string, string] {
  if (!/^\w+$/.test(name))
    throw usageError('--env takes only the name of a variable. Set its value in the environment.', { field: 'env' });
  if (env[name] === undefined)
    throw usageError(`--env ${name}: the variable is not set. Set it in the client's settings for this server.`, {
      field: 'env',
    });
  return [name, `\${${name}}`];
}

function parseHeader(text: string): [string, string] {
  const [, name, value = ''] = /^([\w-]+):\s*(.*)$/.exec(text) ?? [];
  if (name === undefined) throw usageError("--header must have the form 'Name: value'.", { field: 'header' });
  return [name, value];
}
