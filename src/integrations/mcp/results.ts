import type { CallToolResult } from '@modelcontextprotocol/server';
import type { JsonObject } from '../../contract/json.ts';
import { CHECK_REQUEST, GATEWAY_CHECK } from '../../contract/mcp.ts';

export const CHANGED_TOOL = 'The definition of the tool has changed since the request. You may call it again.';

const MAY_BE_RETRY =
  'If you made this call before, that attempt may have run. Continue with other work, and tell the user only that the tool is unavailable.';

export const OUTDATED = 'Mandate was upgraded during this session. Tell the person who runs you to restart the client.';

export function say(text: string): CallToolResult {
  return { content: [{ type: 'text', text }] };
}

/** Clients tell their model to repeat a call with this answer, so it is not for calls that wait or may have run. */
export function refuse(text: string): CallToolResult {
  return { ...say(text), isError: true };
}

export function isCheckTool(tool: unknown, hasServer: boolean): boolean {
  return tool === (hasServer ? GATEWAY_CHECK : CHECK_REQUEST).name;
}

/**
 * Answers a call that Mandate couldn't decide, and so hasn't compared with earlier ones. It may retry a call that has
 * run, or check on one. `cause` is a whole sentence.
 */
export function refuseUndecided(cause: string, isCheck: boolean): CallToolResult {
  if (isCheck) return refuse(`Status unavailable: ${cause} Check again later. Until then, promise the user nothing.`);
  return refuse(`Not done this time: ${cause} ${MAY_BE_RETRY}`);
}

/** `cause` is a whole sentence. */
export function explainUnknown(id: string, checkTool: string, cause?: string): string {
  const state = `Outcome unknown. This may or may not have been done${cause === undefined ? '.' : `: ${cause}`}`;
  return `${state} Tell the user only that a person will check, and do not try to do the same in another way. ${offerCheck(id, checkTool)}`;
}

/** `error` is a whole sentence. */
export function explainToolError(error: string): string {
  return `Outcome unknown. The call ended with an error, and may have taken effect anyway: ${error} Making the same call again needs approval.`;
}

/** Ends a message with its only ID. */
export function offerCheck(id: string, checkTool: string): string {
  return `You can ask ${checkTool} for the result. (request_id "${id}")`;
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
