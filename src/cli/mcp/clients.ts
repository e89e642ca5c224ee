import { ADAPTERS } from '../../adapters/adapters.ts';
import type { McpEntry, McpAdapter, Wrapper } from '../../adapters/shared/mcp.ts';
import { listReferences } from '../../config/mcp/wrapped.ts';
import { CODING_CLIENTS, listClientsWith } from '../../contract/coding-clients.ts';
import type { AgentClient, McpFacts } from '../../contract/coding-clients.ts';
import type { Launch } from '../../contract/mcp.ts';

/** How a client stores the MCP servers of a project. */
export interface ClientFormat extends McpFacts, McpAdapter {
  readonly client: AgentClient;
}

export const CLIENT_FORMATS: readonly ClientFormat[] = listClientsWith('mcp').map((client) => ({
  client,
  ...CODING_CLIENTS[client].mcp,
  ...ADAPTERS[client].mcp,
}));

// These fields say how to reach the server. Others, such as time limits and lists of tools, stay with the client.
const LAUNCH_FIELD =
  /^(?:type|command|args|env|environment|env_vars|cwd|url|httpUrl|headers|http_headers|env_http_headers|bearer_token(?:_env_var)?|oauth)$/;

/** Returns the entry that starts the gateway in place of a server. */
export function wrapEntry(
  format: ClientFormat,
  entry: McpEntry,
  launch: Launch,
  wrapper: Omit<Wrapper, 'variables'>,
): McpEntry {
  const kept = Object.entries(entry).filter(([field]) => !LAUNCH_FIELD.test(field));
  return { ...format.write({ ...wrapper, variables: listReferences(launch) }), ...Object.fromEntries(kept) };
}

/** Returns whether an entry already starts Mandate. */
export function startsMandate(entry: McpEntry): boolean {
  return /(?:^|[\s/\\])mandate(?:\.js|\.cmd|@\S+)? mcp(?: |$)/.test(
    [entry['command'], entry['args']].flat().join(' ').trim(),
  );
}
