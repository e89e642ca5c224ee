import { TOOL_CALL } from '../call/call.ts';
import { exceedsGlobLimits } from '../glob.ts';
import type { JsonObject } from '../json.ts';
import { matchesTool, splitNames, toServerName } from '../tool-name.ts';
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
  return `${PREFIX}${toServerName(tool)}`;
}

export function isToolSubject(subject: string): boolean {
  return subject.startsWith(PREFIX);
}

export function subjectOf({ kind, target }: Aimed): string {
  const tool = target?.['tool'];
  return kind === TOOL_CALL && typeof tool === 'string' ? toToolSubject(tool) : kind;
}

/** Returns whether the hook of a coding agent has made a call. */
export function isHookCall({ kind, target }: Aimed): boolean {
  return kind === TOOL_CALL && target?.['client'] !== undefined;
}

/** Returns whether an operator can write this name for tools: `tool:` and a pattern such as `refund` or `github/*`. */
export function isToolPattern(name: string): boolean {
  return /^tool:(?=[^\s\p{C}])\P{C}{1,201}$/u.test(name) && !splitNames(name).some(exceedsGlobLimits);
}

/** Returns the names that an operator has written for this tool. */
export function listMatchingNames(names: readonly string[], subject: string): string[] {
  if (!isToolSubject(subject)) return [];
  const tool = subject.slice(PREFIX.length);
  return names.filter(
    (name) => isToolSubject(name) && (isSpelledOut(name, subject) || matchesTool(name.slice(PREFIX.length), tool)),
  );
}

/** Returns whether a name is the tool's full name, or the start of it and a star. Only such a name relaxes a limit. */
export function isSpelledOut(name: string, subject: string): boolean {
  const full = toToolSubject(name.slice(PREFIX.length));
  return full.endsWith('*') ? subject.startsWith(full.slice(0, -1)) : full === subject;
}

/** Returns whether a name in an order stands for a subject. The API and the library pass tools on without `tool:`. */
export function namesSubject(name: string, subject: string): boolean {
  const pattern = isToolSubject(name) || isKnownKind(name) ? name : `${PREFIX}${name}`;
  return name === subject || listMatchingNames([pattern], subject).length > 0;
}

/** Returns whether a list of names has one for this subject. The kind `tool_call` stands for all tools. */
export function includesSubject(names: readonly string[], subject: string): boolean {
  return names.some((name) => namesSubject(name, subject) || (name === TOOL_CALL && isToolSubject(subject)));
}
