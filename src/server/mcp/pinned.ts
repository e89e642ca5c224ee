import type { Tool } from '@modelcontextprotocol/server';
import { createTwoFilesPatch, OMIT_HEADERS } from 'diff';
import { readKnownServer, saveKnownServer } from '../../config/mcp/files.ts';
import { canonicalize } from '../../contract/canonical.ts';
import { truncate } from '../../contract/text.ts';
import type { Warning } from '../../contract/warning.ts';
import { pickDefinition } from '../../integrations/mcp/judgement.ts';
import type { McpSession } from './session.ts';

const MAX_DIFF_LENGTH = 4_000;

// Saves reading the file for each call.
const ACCEPTED = new WeakMap<McpSession, Set<string>>();

/** Returns what a model reads about a tool, with sorted fields. */
export function formatDefinition(tool: Tool | undefined): string {
  if (tool === undefined) return '';
  const sorted = canonicalize(JSON.parse(JSON.stringify(pickDefinition(tool))));
  return `${JSON.stringify(JSON.parse(sorted), undefined, 2)}\n`;
}

/** Returns how a tool differs from its accepted definition, or undefined if it does not. */
export function describeNewDefinition(session: McpSession, serverId: string, tool: Tool): Warning | undefined {
  const accepted = ACCEPTED.get(session) ?? new Set();
  ACCEPTED.set(session, accepted);
  if (accepted.has(JSON.stringify(tool))) return undefined;
  // A server may define a tool differently in each protocol.
  const pinned = (readKnownServer(session.shared.dataFolder, serverId)?.pinned ?? [])
    .filter(({ name }) => name === tool.name)
    .map(formatDefinition);
  const [before = '', current] = [pinned[0], formatDefinition(tool)];
  if (pinned.includes(current)) return void accepted.add(JSON.stringify(tool));
  const diff = createTwoFilesPatch('', '', before, current, '', '', { context: 2, headerOptions: OMIT_HEADERS });
  const what = before === '' ? 'This tool is new' : 'The definition of this tool has changed';
  const shown =
    diff.length > MAX_DIFF_LENGTH
      ? `${truncate(diff, MAX_DIFF_LENGTH)}\n… (${diff.length - MAX_DIFF_LENGTH} more characters)`
      : diff;
  const text = `${what}. An approval also accepts the definition.\n${shown}`;
  return { code: before === '' ? 'tool_new' : 'tool_changed', text, diff: shown.trim() };
}

/** Accepts the definition of a tool in place of the earlier one. */
export function pinDefinition(session: McpSession, serverId: string, tool: Tool): void {
  const { dataFolder } = session.shared;
  const known = readKnownServer(dataFolder, serverId);
  if (known === undefined) return;
  const pinned = [...known.pinned.filter(({ name }) => name !== tool.name), tool];
  try {
    saveKnownServer(dataFolder, serverId, { ...known, pinned });
  } catch {
    // The approved call already has its permit, and must be sent. The next one asks again.
  }
  ACCEPTED.delete(session);
}
