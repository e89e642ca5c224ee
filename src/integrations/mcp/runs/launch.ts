import { statSync } from 'node:fs';
import path from 'node:path';
import { sha256Hex } from '../../../contract/canonical.ts';
import { insertCredentials, listServerCredentials, type RunServer } from '../../../contract/dispatch/mcp-server.ts';
import { mapTexts, type Launch, type McpServer } from '../../../contract/mcp.ts';
import { expandHome } from '../../../files/home.ts';

// What programs need to start, to find their caches and to reach the network. None is one of Mandate's secrets.
const INHERITED =
  /^(?:HOME|USER|LOGNAME|LANG|LC_ALL|TZ|TMPDIR|XDG_CACHE_HOME|(?:HTTPS?|NO)_PROXY|NODE_EXTRA_CA_CERTS|SSL_CERT_(?:FILE|DIR)|NPM_CONFIG_REGISTRY|(?:UV|PIP)_INDEX_URL|UV_DEFAULT_INDEX|SYSTEMROOT|TEMP|USERPROFILE|(?:LOCAL)?APPDATA|PATHEXT|COMSPEC)$/i;

/** Describes how to start or reach a server. It only gets its own credentials, and the project's programs come first. */
export function describeLaunch(
  server: RunServer,
  credentials: Readonly<Record<string, string>>,
  env: NodeJS.ProcessEnv,
): McpServer {
  const { name, folder, url, headers = {}, command: [command = '', ...args] = [] } = server;
  // If a server that gets an API key answers with 401, a login wouldn't help.
  const oauth = server.oauth ?? (listServerCredentials(server).length > 0 ? false : undefined);
  const written: Launch =
    url === undefined
      ? { command, args, env: server.env ?? {} }
      : { url, headers, ...(oauth !== undefined && { oauth }) };
  const launch = mapTexts(written, (text) => insertCredentials(text, credentials));
  const listed = Object.fromEntries(server.credentials.map((each) => [each, credentials[each] ?? '']));

  const inherited = Object.entries(env).flatMap(([variable, value]) =>
    value && INHERITED.test(variable) ? [[variable, value]] : [],
  );
  const PATH = [path.join(folder, 'node_modules', '.bin'), env['PATH']].filter(Boolean).join(path.delimiter);
  return {
    // This names its login, which executors share even if their configurations are in different folders.
    id: `run-${name}-${sha256Hex(url ?? '').slice(0, 12)}`,
    name,
    launch: 'url' in launch ? launch : { ...launch, env: { ...listed, ...launch.env } },
    baseEnv: { ...Object.fromEntries(inherited), PATH },
    hasPrivateOutput: true,
  };
}

/** Says why a server can't start with these values of its variables. */
export function findCredentialProblem(
  server: RunServer,
  credentials: Readonly<Record<string, string>>,
): string | undefined {
  const variables = Object.entries(credentials);
  const missing = variables.filter(([, value]) => value === '').map(([name]) => name);
  if (missing.length > 0) return `The MCP server ${server.name} needs ${missing.join(', ')}, which isn't set.`;

  // The worker judges paths, and doesn't have the executor's variables.
  const [name] = variables.find(([, value]) => server.command !== undefined && findFolder(server, value)) ?? [];
  if (name === undefined) return undefined;
  return `The MCP server ${server.name} gets a folder through ${name}, where the rules can't see it. Write the folder into "command" or "env" instead.`;
}

/** A file server resolves a relative path against the folders that it was given. */
export function listRoots(server: RunServer): string[] {
  const words = [...(server.command?.slice(1) ?? []), ...Object.values(server.env ?? {})];
  return words.flatMap((word) => findFolder(server, word.replace(/^--[\w-]+=/, '')) ?? []);
}

function findFolder({ folder }: RunServer, word: string): string | undefined {
  const location = path.resolve(folder, expandHome(word));
  try {
    return statSync(location).isDirectory() ? location : undefined;
  } catch {
    return undefined;
  }
}
