import { z } from 'zod';
import { listReferences, mapTexts } from '../../config/mcp/wrapped.ts';
import type { Launch } from '../../contract/mcp.ts';
import type { AgentClient } from '../../judge/hook/message.ts';

/** The settings of one server in a client. */
export type Entry = Readonly<Record<string, unknown>>;

/** The command that replaces a server. */
export interface Wrapper {
  readonly words: readonly string[];
  readonly env: Readonly<Record<string, string>>;
  /** The variables that the client must pass on. */
  readonly variables: readonly string[];
}

/** How a client stores the MCP servers of a project. */
export interface ClientFormat {
  readonly client: AgentClient;
  readonly files: readonly string[];
  /** The field with the servers by name. */
  readonly field: string;
  /** Throws a ZodError, or an Error with the reason why the server cannot be wrapped. */
  readonly read: (entry: Entry) => Launch;
  readonly write: (wrapper: Wrapper) => Entry;
}

const Texts = z.record(z.string(), z.union([z.string(), z.number(), z.boolean()]).transform(String)).default({});
const Local = z.object({
  command: z.string().min(1),
  args: z.array(z.string()).default([]),
  env: Texts,
  cwd: z.string().exactOptional(),
});
const Remote = z.object({ url: z.string().min(1), headers: Texts });

// These fields say how to reach the server. Others, such as time limits and lists of tools, stay with the client.
const LAUNCH_FIELD =
  /^(?:type|command|args|env|environment|env_vars|cwd|url|httpUrl|headers|http_headers|env_http_headers|bearer_token(?:_env_var)?|oauth)$/;

const withEnv = (field: string, env: Entry): Entry => (Object.keys(env).length === 0 ? {} : { [field]: env });
const refer = (name: string): string => `\${${name}:-}`;

function readCommon(entry: Entry, isSse: boolean): Launch {
  const isRemote = entry['url'] !== undefined;
  if (entry['headersHelper'] !== undefined || (entry['oauth'] ?? entry['authProviderType'] ?? false) !== false)
    throw new Error('its client signs in to it, and Mandate sends only fixed headers');
  return isRemote ? { ...Remote.parse(entry), isSse } : Local.parse(entry);
}

export const CLIENT_FORMATS: readonly ClientFormat[] = [
  {
    client: 'claude',
    files: ['.mcp.json'],
    field: 'mcpServers',
    read: (entry) => readCommon(entry, entry['type'] === 'sse'),
    write: ({ words: [command, ...args], env }) => ({ command, args, ...withEnv('env', env) }),
  },
  {
    client: 'codex',
    files: ['.codex/config.toml'],
    field: 'mcp_servers',
    read(entry) {
      const { env, env_vars, http_headers, env_http_headers, bearer_token_env_var } = z
        .object({
          env: Texts,
          env_vars: z.array(z.string()).default([]),
          http_headers: Texts,
          env_http_headers: Texts,
          bearer_token_env_var: z.string().optional(),
        })
        .parse(entry);
      const headers = {
        ...http_headers,
        ...Object.fromEntries(Object.entries(env_http_headers).map(([header, name]) => [header, refer(name)])),
        ...(bearer_token_env_var !== undefined && { Authorization: `Bearer ${refer(bearer_token_env_var)}` }),
      };
      return readCommon(
        { ...entry, headers, env: { ...Object.fromEntries(env_vars.map((name) => [name, refer(name)])), ...env } },
        false,
      );
    },
    write: ({ words: [command, ...args], env, variables }) => ({
      command,
      args,
      ...withEnv('env', env),
      ...(variables.length > 0 && { env_vars: variables }),
      // Otherwise Codex starts its turn after a second, without the tools of a process that is still loading.
      required: true,
    }),
  },
  {
    client: 'gemini',
    files: ['.gemini/settings.json'],
    field: 'mcpServers',
    read(entry) {
      const url = entry['httpUrl'] ?? entry['url'];
      const isSse =
        entry['type'] === 'sse' || (entry['type'] === undefined && /\/sse\/?(?:\?|$)/.test(String(entry['url'])));
      return mapTexts(readCommon({ ...entry, url }, isSse), (text) =>
        text.replaceAll(/\$([A-Z_][A-Z\d_]*)(?![a-z])/g, '${$1}'),
      );
    },
    // It withholds variables that look like credentials, unless the settings name them.
    write: ({ words: [command, ...args], env, variables }) => ({
      command,
      args,
      ...withEnv('env', { ...Object.fromEntries(variables.map((name) => [name, `\${${name}}`])), ...env }),
    }),
  },
  {
    client: 'opencode',
    files: ['opencode.json', 'opencode.jsonc', '.opencode/opencode.json', '.opencode/opencode.jsonc'],
    field: 'mcp',
    read(entry) {
      if (JSON.stringify(entry).includes('{file:'))
        throw new Error('its settings insert a file; use {env:NAME} instead');
      const [command, ...args] = [entry['command']].flat();
      const launch = readCommon(
        { ...entry, command, args, env: entry['environment'] },
        /\/sse\/?(?:\?|$)/.test(String(entry['url'])),
      );
      return mapTexts(launch, (text) => text.replaceAll(/\{env:(\w+)\}/g, '${$1:-}'));
    },
    write: ({ words, env }) => ({ type: 'local', command: words, ...withEnv('environment', env) }),
  },
];

/** Returns the entry that starts the gateway in place of a server. */
export function wrapEntry(
  format: ClientFormat,
  entry: Entry,
  launch: Launch,
  wrapper: Omit<Wrapper, 'variables'>,
): Entry {
  const kept = Object.entries(entry).filter(([field]) => !LAUNCH_FIELD.test(field));
  return { ...format.write({ ...wrapper, variables: listReferences(launch) }), ...Object.fromEntries(kept) };
}

/** Returns whether an entry already starts Mandate. */
export function startsMandate(entry: Entry): boolean {
  return /(?:^|[\s/\\])mandate(?:\.js|\.cmd|@\S+)? mcp(?: |$)/.test(
    [entry['command'], entry['args']].flat().join(' ').trim(),
  );
}
