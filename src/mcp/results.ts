import type { CallToolResult } from '@modelcontextprotocol/server';
import type { JsonObject } from '../contract/json.ts';

export const CHANGED_TOOL = 'The definition of the tool has changed since the request. You may call it again.';

export const NOT_SENT = 'This call was not executed. Continue with other work, and tell the person who runs you.';

export const OUTDATED = 'Mandate was upgraded during this session. Tell the person who runs you to restart the client.';

export function say(text: string): CallToolResult {
  return { content: [{ type: 'text', text }] };
}

/** Clients tell their model to repeat a call with this answer, so it is not for calls that wait or may have run. */
export function refuse(text: string): CallToolResult {
  return { ...say(text), isError: true };
}

export function explainUnknown(id: string, checkTool: string): string {
  return `It is not known whether this call took effect (request_id "${id}"). A person will find out. Do not do the same in another way; ${checkTool} tells you the outcome later.`;
}

export function describeEdits(edits: JsonObject | undefined): string[] {
  return edits === undefined ? [] : [`Mandate: an approver has changed these arguments: ${JSON.stringify(edits)}`];
}

/** Some clients show their model only the structured content, so it stays only if the tool has an output schema. */
export function addNotes(result: CallToolResult, notes: readonly string[], hasSchema: boolean): CallToolResult {
  if (notes.length === 0 || !Array.isArray(result.content)) return result;
  const { structuredContent: _, ...others } = result;
  const content = [...result.content, ...notes.map((text) => ({ type: 'text' as const, text }))];
  return { ...(hasSchema ? result : others), content };
}
