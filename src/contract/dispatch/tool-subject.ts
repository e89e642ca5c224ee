import { matchesTool, toServerName } from '../tool-name.ts';

// Hooks match these names too, so this file loads no schemas.

export const TOOL_PREFIX = 'tool:';

/** Returns the subject of a tool. A tool of an MCP server has one subject behind the gateway and behind a hook. */
export function toToolSubject(tool: string): string {
  return `${TOOL_PREFIX}${toServerName(tool)}`;
}

export function isToolSubject(subject: string): boolean {
  return subject.startsWith(TOOL_PREFIX);
}

/** Returns the names that an operator has written for this tool. */
export function listMatchingNames(names: readonly string[], subject: string): string[] {
  if (!isToolSubject(subject)) return [];
  const tool = subject.slice(TOOL_PREFIX.length);
  return names.filter(
    (name) => isToolSubject(name) && (isSpelledOut(name, subject) || matchesTool(name.slice(TOOL_PREFIX.length), tool)),
  );
}

/** Returns whether a name is the tool's full name, or the start of it and a star. Only such a name relaxes a limit. */
export function isSpelledOut(name: string, subject: string): boolean {
  const full = toToolSubject(name.slice(TOOL_PREFIX.length));
  return full.endsWith('*') ? subject.startsWith(full.slice(0, -1)) : full === subject;
}
