import { z } from 'zod';
import { formatPath, summarizeIssues } from '../../../contract/issues.ts';
import { mapTexts, type Launch, type OAuthSettings } from '../../../contract/mcp.ts';
import { DOLLAR_SIGN } from '../../../contract/mcp-settings.ts';
import { omitUndefined } from '../../../values/omit-undefined.ts';

/** The settings of one server in a client. */
export type McpEntry = Readonly<Record<string, unknown>>;

/** The command that replaces a server. */
export interface Wrapper {
  readonly words: readonly string[];
  readonly env: Readonly<Record<string, string>>;
  /** The variables that the client must pass on. */
  readonly variables: readonly string[];
  /** Set if the command opens connections in the client's place, and so needs its proxy. */
  readonly isRemote?: boolean;
}

/** How a client writes down an MCP server. Each field is read, or kept, or prevents the wrapping. */
export interface McpAdapter {
  /** The fields that the client applies to the wrapper as it would to the server, such as its lists of tools. */
  readonly kept: readonly string[];
  /** Throws an Error with the reason why the server cannot be wrapped. */
  readonly read: (entry: McpEntry) => Launch;
  /** `entry` is the server that the wrapper replaces. */
  readonly write: (wrapper: Wrapper, entry?: McpEntry) => McpEntry;
}

/** Switches and notes that people copy between the JSON files of all clients. They say nothing about a connection. */
export const COMMON_FIELDS = [
  'enabled',
  'disabled',
  'name',
  'title',
  'description',
  'comment',
  '_comment',
  '$comment',
  'autoApprove',
  'alwaysAllow',
];

export const PROXY_VARIABLES = ['HTTPS_PROXY', 'https_proxy', 'HTTP_PROXY', 'http_proxy'];

export const Texts = z.record(z.string(), z.union([z.string(), z.number(), z.boolean()]).transform(String)).default({});

export const LOCAL_FIELDS = {
  command: z.string().min(1),
  args: z.array(z.string()).default([]),
  env: Texts,
  cwd: z.string().exactOptional(),
};

export const REMOTE_FIELDS = {
  // It may also begin with a variable.
  url: z.string().regex(/^(?:https?:|[${])/i, 'Mandate needs an http or https URL'),
  headers: Texts,
};

// Without a scope, a sign-in asks for all that the server offers.
export const Scopes = z.union([z.string().trim().min(1), z.array(z.string().trim().min(1)).min(1)]).optional();
export const Port = z.int().min(1).max(65_535).optional();
export const Redirect = z
  .string()
  .regex(/^http:\/\/(?:localhost|127\.0\.0\.1):\d+(?:\/|$)/, 'Mandate can only listen on a localhost port')
  .optional();
export const TimeLimit = z.number().positive().optional();

/** The names that Claude Code, Gemini CLI and opencode have for an OAuth client. */
export const OAuthFields = z.strictObject({
  clientId: z.string().optional(),
  clientSecret: z.string().optional(),
  scope: Scopes,
  scopes: Scopes,
  redirectUri: Redirect,
  callbackPort: Port,
});

export const withEnv = (field: string, env: McpEntry): McpEntry =>
  Object.keys(env).length === 0 ? {} : { [field]: env };

/** Returns the fields of an entry that a shape has. Throws if the entry has another one that the client does not keep. */
export function readFields<Shape extends z.ZodRawShape>(
  entry: McpEntry,
  shape: Shape,
  kept: readonly string[],
): z.output<z.ZodObject<Shape, z.core.$strict>> {
  // Some clients write `"env": {}` into each entry.
  const isEmpty = (value: unknown): boolean => /^(?:\{\}|\[\])$/.test(JSON.stringify(value));
  const own = Object.entries(entry).filter(
    ([field, value]) => Object.hasOwn(shape, field) || !(kept.includes(field) || isEmpty(value)),
  );
  const { data, error } = z.strictObject(shape).safeParse(Object.fromEntries(own));
  if (error === undefined) return data;
  const unknown = listUnknownFields(error.issues, []);
  if (unknown.length === 0) throw new Error(summarizeIssues(error, entry));
  throw new Error(`Mandate cannot translate its ${unknown.length === 1 ? 'field' : 'fields'} ${unknown.join(', ')}`);
}

function listUnknownFields(issues: readonly z.core.$ZodIssue[], parents: readonly PropertyKey[]): string[] {
  return issues.flatMap((issue) => {
    const path = [...parents, ...issue.path];
    if (issue.code === 'invalid_union') return listUnknownFields(issue.errors.flat(), path);
    return issue.code === 'unrecognized_keys' ? issue.keys.map((key) => formatPath([...path, key].map(String))) : [];
  });
}

/**
 * Returns the settings of a sign-in, if an entry has any. A registered OAuth client accepts only certain redirects, so
 * `defaultRedirect` is the one that the coding client would use. Its port 0 stands for any port.
 */
export function withOAuth(
  fields: (z.output<typeof OAuthFields> & { readonly resource?: string | undefined }) | false | undefined,
  defaultRedirect: string,
): { readonly oauth?: OAuthSettings | false } {
  if (fields === false) return { oauth: false };
  const { clientId, clientSecret, scope, scopes = scope, redirectUri, callbackPort, resource } = fields ?? {};
  const redirect = Object.assign(new URL(defaultRedirect), omitUndefined({ port: callbackPort }));
  const isRegistered = (clientId ?? callbackPort) !== undefined;
  const oauth = omitUndefined({
    clientId,
    clientSecret,
    scope: scopes && [scopes].flat().join(' '),
    resource,
    redirectUrl: redirectUri ?? (isRegistered ? redirect.href : undefined),
  });
  return Object.keys(oauth).length === 0 ? {} : { oauth };
}

export function toSeconds(ms: number | undefined): number | undefined {
  return ms && ms / 1_000;
}

/** Clients that try both transports use the older one for such an address. */
export function isSseAddress(url: string): boolean {
  return /\/sse\/?(?:\?|$)/.test(url);
}

/** Keeps `${NAME}` as a text, for a client that does not insert variables there. */
export function escapeReferences<Value>(value: Value): Value {
  return mapTexts(value, (text) => text.replaceAll(/\$(?=\{(?!env:))/g, () => DOLLAR_SIGN));
}
