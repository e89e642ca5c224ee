import { z } from 'zod';
import { ActivityKind, UndoSetting } from './activity-kind.ts';
import { CLIENT_FIELDS, toOwnFields } from './client-entry.ts';
import { ActionTimeout, CREDENTIAL_NAME } from './kinds.ts';

/** The file beside the configuration that has the reviewed definitions of the listed tools. */
export const PINS_FILE = 'mandate.mcp.json';

// Cursor and VS Code write ${env:NAME}.
export const PLACEHOLDER = /\$\{(?:env:)?([^}]*)\}/g;

const ToolName = z.string().regex(/^[\w.-]{1,79}$/, "must be a tool's name, without its server");
const Credential = z.string().regex(CREDENTIAL_NAME, "must be the name of a variable that isn't one of Mandate's own");
const Patterns = z.array(z.string().min(1).refine(isPattern, 'must be a regular expression')).max(100);
const Texts = z.record(z.string(), z.string());
const ReturnedError = z.enum(['unknown', 'failed'], {
  error: 'must be "unknown" or "failed", because an MCP tool\'s error is never a success',
});

const ActionSettings = ActivityKind.pick({ key: true, inputs: true, repeatable: true }).extend({
  tool: ToolName,
  undo: UndoSetting.default('unknown'),
  returnedError: ReturnedError.optional(),
  timeoutSeconds: ActionTimeout.optional(),
});

/** A union would hide what's wrong with the settings. */
const ActionTool = z.custom<string | z.input<typeof ActionSettings>>().transform((written, context) => {
  const isName = typeof written === 'string';
  const parsed = ActionSettings.safeParse(isName ? { tool: written } : written);
  for (const issue of parsed.error?.issues ?? [])
    context.addIssue({ ...issue, ...(isName && { path: [] }), continue: false });
  return parsed.data ?? z.NEVER;
});

const OAuthText = z.string().min(1).exactOptional();
const OAuthFields = z.strictObject({
  clientId: OAuthText,
  clientSecret: OAuthText,
  scope: OAuthText,
  resource: OAuthText,
  redirectUrl: OAuthText,
});

const ServerFields = z.strictObject({
  /** The program of a local server, and its arguments. */
  command: z.array(z.string()).optional(),
  /** A local server's variables, besides its `credentials`. */
  env: Texts.optional(),
  url: z
    .string()
    .regex(/^https?:\/\//, 'must start with https:// or http://')
    .optional(),
  headers: Texts.optional(),
  /** The terms of a remote server's login. `false` says that it has none. */
  oauth: z
    .union(
      [z.literal(false), OAuthFields],
      'must be false, or have clientId, clientSecret, scope, resource or redirectUrl',
    )
    .optional(),
  /** The executor's variables that a local server gets. `${NAME}` inserts one into the fields above. */
  credentials: z.array(Credential).default([]),
  /** The tools that agents may call without approval. The server's own annotations don't count. */
  read: z.array(ToolName).max(200).default([]),
  /** The tools that become kinds of action. */
  actions: z.array(ActionTool).max(200).default([]),
  /** Results that are errors, although the server doesn't mark them. An empty list also turns off Mandate's own guess. */
  errors: Patterns.optional(),
  /** Errors that certainly had no effect. */
  nothingHappened: Patterns.default([]),
  /** `failed` says that no ordinary error has an effect. */
  returnedError: ReturnedError.default('unknown'),
  timeoutSeconds: ActionTimeout.optional(),
  /** Says that no call depends on an earlier one's session, so that all runs can share one. */
  stateless: z.boolean().default(false),
  /** `false` keeps only the arguments of a plan's reads, and a digest of each result. */
  keepResults: z.boolean().default(true),
});
type ServerFields = z.infer<typeof ServerFields>;

const ServerName = z
  .string()
  .regex(/^(?=.{1,20}$)[a-z][a-z\d]*(?:[_-][a-z\d]+)*$/, 'must be up to 20 lower-case letters, digits, _ and -');

const WrittenServer = ServerFields.extend(CLIENT_FIELDS)
  .transform((entry, context): ServerFields => toOwnFields(entry, context))
  .superRefine(validateServer);

/** The section `mcp` of the configuration file. */
export const RunServers = z.record(ServerName, WrittenServer, {
  error: (issue) => (issue.code === 'invalid_key' ? issue.issues[0]?.message : undefined),
});

/** An MCP server whose tools a run may use. */
export interface RunServer extends ServerFields {
  readonly name: string;
  /** The folder of the configuration file, in which a local server starts. */
  readonly folder: string;
}

/** A kind whose effect is a call to an MCP tool. Its name is SERVER/TOOL, as in the rules for the relay. */
export interface McpKind extends z.infer<typeof ActionSettings> {
  readonly name: string;
  readonly server: RunServer;
  /** Set if another server has an action of the same name, so that a title has to name its server. */
  readonly hasNamesake: boolean;
}

export function listRunServers(servers: z.infer<typeof RunServers>, folder: string): RunServer[] {
  return Object.entries(servers).map(([name, fields]) => ({ ...fields, name, folder }));
}

export function listMcpKinds(servers: readonly RunServer[]): McpKind[] {
  const tools = servers.flatMap(({ actions }) => actions.map(({ tool }) => tool));
  return servers.flatMap((server) =>
    server.actions.map((action) => ({
      ...action,
      name: `${server.name}/${action.tool}`,
      server,
      hasNamesake: tools.indexOf(action.tool) !== tools.lastIndexOf(action.tool),
    })),
  );
}

/** Returns the servers' `read` tools as SERVER/TOOL. */
export function listReadNames(servers: readonly RunServer[]): string[] {
  return servers.flatMap(({ name, read }) => read.map((tool) => `${name}/${tool}`));
}

/** Includes the variables that its settings insert. */
export function listServerCredentials(server: ServerFields): string[] {
  return [...new Set([...server.credentials, ...listPlaceholders(server).map(({ name }) => name)])];
}

export function insertCredentials(text: string, credentials: Readonly<Record<string, string>>): string {
  return text.replaceAll(PLACEHOLDER, (_, name: string) => credentials[name] ?? '');
}

function listPlaceholders(server: ServerFields): { field: string; name: string }[] {
  return (['command', 'env', 'url', 'headers', 'oauth'] as const).flatMap((field) => {
    const value = server[field] || [];
    const texts = typeof value === 'string' ? [value] : Object.values(value);
    return texts.flatMap((text) => [...text.matchAll(PLACEHOLDER)].map(([, name = '']) => ({ field, name })));
  });
}

function validateServer(server: ServerFields, context: z.RefinementCtx): void {
  const refuse = (path: (string | number)[], message: string): void =>
    context.addIssue({ code: 'custom', path, message, params: { isSentence: true } });
  const { command, url, env, headers, read, actions } = server;
  if ((command === undefined) === (url === undefined))
    refuse([], 'set either "command", for a local server, or "url", for a remote one');
  if (command !== undefined && headers !== undefined) refuse(['headers'], 'only a server with a "url" has headers');
  if (command !== undefined && server.oauth) refuse(['oauth'], 'only a server with a "url" has a login');
  if (url !== undefined && env !== undefined) refuse(['env'], 'only a server with a "command" has variables');

  const placeholders = listPlaceholders(server);
  for (const { field, name } of placeholders.filter((each) => !CREDENTIAL_NAME.test(each.name)))
    refuse(
      [field],
      `\${${name.replace(/\W.*/s, '…')}} must be the plain name of a variable that isn't one of Mandate's own`,
    );
  const unused = server.credentials.findIndex((name) => !placeholders.some((each) => each.name === name));
  if (url !== undefined && unused !== -1)
    refuse(
      ['credentials', unused],
      'a remote server only gets it if a header has it, as in "Authorization: Bearer ${NAME}"',
    );

  for (const [index, { tool }] of actions.entries()) {
    if (read.includes(tool)) refuse(['actions', index], `${tool} is also under "read", where it needs no approval`);
    else if (actions.findIndex((each) => each.tool === tool) < index)
      refuse(['actions', index], `${tool} is listed twice`);
  }
}

function isPattern(text: string): boolean {
  try {
    return Boolean(new RegExp(text));
  } catch {
    return false;
  }
}
