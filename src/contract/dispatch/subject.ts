import { TOOL_CALL } from '../call/call.ts';
import { exceedsGlobLimits } from '../../values/glob.ts';
import type { JsonObject } from '../json.ts';
import { matchesName, splitNames } from '../tool-name.ts';
import { isSpelledOut, isToolSubject, listMatchingNames, TOOL_PREFIX, toToolSubject } from './tool-subject.ts';

// Limits, pauses and approval rules apply to a subject: a kind of action, or `tool:NAME` for the calls of one tool.
export { isSpelledOut, isToolSubject, listMatchingNames, toToolSubject };

/** An action, as far as its subject depends on it. */
export interface Aimed {
  readonly kind: string;
  readonly target?: JsonObject | undefined;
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

/** Returns the pattern for the tools that a name in an order stands for. */
export function toSubjectPattern(name: string): string {
  return isToolSubject(name) ? name : `${TOOL_PREFIX}${name}`;
}

/** Returns whether a name in an order stands for a subject. Without `tool:`, it names both kinds and tools. */
export function namesSubject(name: string, subject: string): boolean {
  if (name === subject) return true;
  if (isToolSubject(subject)) return listMatchingNames([toSubjectPattern(name)], subject).length > 0;
  // A pattern such as `*_call` isn't meant for the kind that all tools share.
  if (isToolSubject(name) || subject === TOOL_CALL) return false;
  return matchesName(splitNames(name), subject, false);
}

/** Returns whether a list of names has one for this subject. The kind `tool_call` stands for all tools. */
export function includesSubject(names: readonly string[], subject: string): boolean {
  return names.some((name) => namesSubject(name, subject) || (name === TOOL_CALL && isToolSubject(subject)));
}
