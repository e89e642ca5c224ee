import { ADAPTERS } from '../../integrations/adapters/adapters.ts';
import { editorMcp } from '../../integrations/adapters/shared/editor-mcp.ts';
import type { McpEntry, McpAdapter, Wrapper } from '../../integrations/adapters/shared/mcp.ts';
import { listReferences } from '../../config/mcp/wrapped.ts';
import { CODING_CLIENTS, listClientsWith, type McpFacts } from '../../contract/coding-clients.ts';
import type { Launch } from '../../contract/mcp.ts';
import { MCP_EDITORS } from '../../contract/mcp-settings.ts';

/** How a client stores the MCP servers of a project. */
export interface ClientFormat extends Pick<McpFacts, 'files' | 'field'>, McpAdapter {
  readonly client: string;
}

export const CLIENT_FORMATS: readonly ClientFormat[] = [
  ...listClientsWith('mcp').map((client) => ({ client, ...CODING_CLIENTS[client].mcp, ...ADAPTERS[client].mcp })),
  ...MCP_EDITORS.map((editor) => ({ ...editor, ...editorMcp })),
];

/** Returns the entry that starts the gateway in place of a server. */
export function wrapEntry(
  format: ClientFormat,
  entry: McpEntry,
  launch: Launch,
  wrapper: Omit<Wrapper, 'variables'>,
): McpEntry {
  const kept = Object.entries(entry).filter(([field]) => format.kept.includes(field));
  const needs = { variables: listReferences(launch), isRemote: 'url' in launch };
  return { ...format.write({ ...wrapper, ...needs }, entry), ...Object.fromEntries(kept) };
}

/** Returns whether a client starts the server of an entry itself. */
export function isUngoverned(entry: McpEntry): boolean {
  return !startsMandate(entry) && entry['enabled'] !== false && entry['disabled'] !== true;
}

/** Returns whether an entry already starts Mandate. */
export function startsMandate(entry: McpEntry): boolean {
  return /(?:^|[\s/\\])mandate(?:\.c?js|\.cmd|@\S+)? mcp(?: |$)/.test(
    [entry['command'], entry['args']].flat().join(' ').trim(),
  );
}
