import type { ClientToolCall } from '../../../judge/tool-names.ts';

const FILE_TOOLS = /^(?:write|search_replace)$/;

/**
 * Returns the arguments of a call that Grok Build has cut off at 128 KiB. For a change of a file, its path is enough.
 * Throws for other calls, because the rules cannot see them whole.
 */
export function readTruncatedInput(tool: string, text: string): ClientToolCall['input'] {
  const [, path] = FILE_TOOLS.test(tool) ? (/^\{"file_path":("(?:[^"\\]|\\.)*")/.exec(text) ?? []) : [];
  if (path !== undefined) return { file_path: JSON.parse(path) as string, truncated_input: text };
  throw new Error('Grok Build shows hooks only 128 KiB of a call. Split the call into smaller ones');
}

/** Returns the call of an MCP tool as other clients describe it. Grok Build wraps the arguments, and writes `shop__pay`. */
export function unwrapMcpCall(call: ClientToolCall): ClientToolCall {
  const { tool, input } = call;
  if (tool !== 'use_tool' && !tool.includes('__')) return call;
  const { tool_name: name, tool_input: given = {}, tool_input_file: inputFile, file } = input;
  if (typeof name !== 'string' && tool !== 'use_tool') return { tool: `mcp__${tool}`, input };
  const inner: unknown = typeof given === 'string' ? JSON.parse(given) : (given ?? {});
  // The file could change between the decision and the call.
  if (typeof name !== 'string' || inputFile || file || typeof inner !== 'object' || Array.isArray(inner))
    throw new Error('the rules cannot see the arguments. Pass them as an object in tool_input, and not in a file');
  return { tool: `mcp__${name}`, input: inner as ClientToolCall['input'] };
}
