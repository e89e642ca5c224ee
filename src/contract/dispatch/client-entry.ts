import { z } from 'zod';

// A server's entry as Claude Desktop, Cursor and other MCP clients write it.

/** The message doesn't repeat the value, which may contain a token. */
function replaced(advice: string, isHarmless = (_value: unknown) => false) {
  return z.custom<never>(isHarmless, { error: advice, params: { isSentence: true } }).optional();
}

const TRANSPORTS = ['stdio', 'http', 'streamable-http', 'streamableHttp'] as const;
const Transport = z
  .enum(
    TRANSPORTS,
    'must be stdio or http; instead of sse, use the address for Streamable HTTP, which often ends in /mcp',
  )
  .optional();
const ToolChoice = replaced('list the tools that run without approval under "read", and the others under "actions"');
const Address = replaced('call this field "url"');

/** These add nothing to a server's settings. */
const IGNORED_FIELDS = {
  type: Transport,
  transport: Transport,
  transportType: Transport,
  description: z.string().optional(),
  disabled: replaced('remove the entry instead, or comment it out', (value) => value === false),
  enabled: replaced('remove the entry instead, or comment it out', (value) => value === true),
  cwd: replaced('a server starts in the folder of this file, so write its paths relative to that'),
  envFile: replaced('set the variables in Mandate\'s environment, and list their names under "credentials"'),
  timeout: replaced('use "timeoutSeconds"'),
  serverUrl: Address,
  httpUrl: Address,
  autoApprove: ToolChoice,
  alwaysAllow: ToolChoice,
  trust: ToolChoice,
  tools: ToolChoice,
  includeTools: ToolChoice,
  excludeTools: ToolChoice,
  disabledTools: ToolChoice,
};

export const CLIENT_FIELDS = {
  command: z
    .union([z.string().min(1), z.array(z.string()).min(1)], 'must be a list of the program and its arguments')
    .optional(),
  args: z.array(z.string()).optional(),
  ...IGNORED_FIELDS,
};

type ClientEntry = z.infer<z.ZodObject<typeof CLIENT_FIELDS>>;
type OwnFields<Entry> = Omit<Entry, keyof ClientEntry> & { command?: string[] | undefined };

/** Joins `command` and `args`, and drops the fields that only other clients need. */
export function toOwnFields<Entry extends ClientEntry>(entry: Entry, context: z.RefinementCtx): OwnFields<Entry> {
  const refuse = (field: string, message: string): void =>
    context.addIssue({ code: 'custom', path: [field], message, params: { isSentence: true } });
  const { command, args } = entry;
  if (command === undefined && args !== undefined) refuse('args', 'only a server with a "command" has arguments');
  // With `args`, a space is part of the program's path.
  if (typeof command === 'string' && args === undefined && /\s/.test(command))
    refuse('command', 'must be a list of the program and its arguments, or only the program, with the rest in "args"');

  const own = Object.fromEntries(Object.entries(entry).filter(([field]) => !Object.hasOwn(CLIENT_FIELDS, field)));
  return { ...own, ...(command !== undefined && { command: [command, args ?? []].flat() }) } as OwnFields<Entry>;
}
