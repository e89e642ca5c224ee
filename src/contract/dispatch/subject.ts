import { TOOL_CALL } from '../call/call.ts';
import type { JsonObject } from '../json.ts';
import { isKnownKind } from './kinds.ts';

// Limits, pauses and approval rules apply to a subject: a kind of action, or `tool:NAME` for the calls of one tool.
const PREFIX = 'tool:';

/** An action, as far as its subject depends on it. */
export interface Aimed {
  readonly kind: string;
  readonly target?: JsonObject | undefined;
}

/** Returns the subject of a tool. A tool of an MCP server has one subject behind the gateway and behind a hook. */
export function toToolSubject(tool: string): string {
  return `${PREFIX}${tool.replace(/^mcp__(.+?)__(?=.)/s, '$1/')}`;
}

export function isToolSubject(subject: string): boolean {
  return subject.startsWith(PREFIX);
}

/** Returns the tool of a subject without its prefix, unless that is the name of a kind. */
export function toBareName(subject: string): string {
  const name = isToolSubject(subject) ? subject.slice(PREFIX.length) : subject;
  return isKnownKind(name) ? subject : name;
}

export function subjectOf({ kind, target }: Aimed): string {
  const tool = target?.['tool'];
  return kind === TOOL_CALL && typeof tool === 'string' ? toToolSubject(tool) : kind;
}

/** Returns whether the hook of a coding agent has made a call. */
export function isHookCall({ kind, target }: Aimed): boolean {
  return kind === TOOL_CALL && target?.['client'] !== undefined;
}

/** Returns whether an operator can write this name for tools: `tool:refund`, or `tool:github/*` for several. */
export function isToolPattern(name: string): boolean {
  return /^tool:(?=[^\s\p{C}])[^*\p{C}]{0,200}\*?$/u.test(name);
}

/** Returns the names that an operator has written for this tool, the most specific first. */
export function listMatchingNames(names: readonly string[], subject: string): string[] {
  const rate = (name: string): number => (name.endsWith('*') ? name.length : Number.MAX_SAFE_INTEGER);
  return names
    .filter((name) => {
      const pattern = isToolSubject(name) ? toToolSubject(name.slice(PREFIX.length)) : undefined;
      return pattern?.endsWith('*') === true ? subject.startsWith(pattern.slice(0, -1)) : pattern === subject;
    })
    .sort((a, b) => rate(b) - rate(a));
}

/** Returns whether a list of subjects has this one. The kind `tool_call` stands for all tools. */
export function includesSubject(subjects: readonly string[], subject: string): boolean {
  return subjects.includes(subject) || (isToolSubject(subject) && subjects.includes(TOOL_CALL));
}
