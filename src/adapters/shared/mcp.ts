import { z } from 'zod';
import type { Launch, OAuthSettings } from '../../contract/mcp.ts';

/** The settings of one server in a client. */
export type McpEntry = Readonly<Record<string, unknown>>;

/** The command that replaces a server. */
export interface Wrapper {
  readonly words: readonly string[];
  readonly env: Readonly<Record<string, string>>;
  /** The variables that the client must pass on. */
  readonly variables: readonly string[];
}

/** How a client writes down an MCP server. */
export interface McpAdapter {
  /** Throws a ZodError, or an Error with the reason why the server cannot be wrapped. */
  readonly read: (entry: McpEntry) => Launch;
  /** `entry` is the server that the wrapper replaces. */
  readonly write: (wrapper: Wrapper, entry?: McpEntry) => McpEntry;
}

export const Texts = z.record(z.string(), z.union([z.string(), z.number(), z.boolean()]).transform(String)).default({});
const Local = z.object({
  command: z.string().min(1),
  args: z.array(z.string()).default([]),
  env: Texts,
  cwd: z.string().exactOptional(),
  envFile: z.string().exactOptional(),
});
const Remote = z.object({ url: z.string().min(1), headers: Texts });
const OAuth = z.object({
  clientId: z.string().exactOptional(),
  clientSecret: z.string().exactOptional(),
  scope: z.string().optional(),
  scopes: z.union([z.string(), z.array(z.string())]).optional(),
  redirectUri: z.string().optional(),
  callbackPort: z.number().optional(),
});
const LOOPBACK = /^http:\/\/(?:localhost|127\.0\.0\.1):\d+(?:\/|$)/;

export const withEnv = (field: string, env: McpEntry): McpEntry =>
  Object.keys(env).length === 0 ? {} : { [field]: env };

export function readCommon(entry: McpEntry, isSse: boolean): Launch {
  const isRemote = entry['url'] !== undefined;
  if (entry['headersHelper'] !== undefined || entry['authProviderType'] !== undefined)
    throw new Error('its client computes its headers, and Mandate has only fixed headers and OAuth');
  if (!isRemote) return Local.parse(entry);
  const { oauth } = entry;
  return { ...Remote.parse(entry), isSse, ...(oauth instanceof Object && { oauth: readOAuth(oauth) }) };
}

function readOAuth(settings: object): OAuthSettings {
  const { scope, scopes = scope, redirectUri, callbackPort, ...client } = OAuth.parse(settings);
  const redirectUrl = redirectUri ?? (callbackPort === undefined ? '' : `http://localhost:${callbackPort}/callback`);
  const isLoopback = LOOPBACK.test(redirectUrl);
  if (!isLoopback && (client.clientId !== undefined || 'CLIENT_ID' in settings))
    throw new Error('its OAuth client needs a redirectUri on localhost, or a callbackPort, for Mandate to sign in');
  return {
    ...client,
    ...(scopes !== undefined && { scope: [scopes].flat().join(' ') }),
    ...(isLoopback && { redirectUrl }),
  };
}
