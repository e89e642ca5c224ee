import { z } from 'zod';
import type { Launch } from '../../contract/mcp.ts';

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
  readonly write: (wrapper: Wrapper) => McpEntry;
}

export const Texts = z.record(z.string(), z.union([z.string(), z.number(), z.boolean()]).transform(String)).default({});
const Local = z.object({
  command: z.string().min(1),
  args: z.array(z.string()).default([]),
  env: Texts,
  cwd: z.string().exactOptional(),
});
const Remote = z.object({ url: z.string().min(1), headers: Texts });

export const withEnv = (field: string, env: McpEntry): McpEntry =>
  Object.keys(env).length === 0 ? {} : { [field]: env };

export function readCommon(entry: McpEntry, isSse: boolean): Launch {
  const isRemote = entry['url'] !== undefined;
  if (entry['headersHelper'] !== undefined || (entry['oauth'] ?? entry['authProviderType'] ?? false) !== false)
    throw new Error('its client signs in to it, and Mandate sends only fixed headers');
  return isRemote ? { ...Remote.parse(entry), isSse } : Local.parse(entry);
}
