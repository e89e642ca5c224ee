import type { Unsupported } from '../../contract/enforcement.ts';
import type { JsonObject } from '../../contract/json.ts';
import { omitUndefined } from '../../values/omit-undefined.ts';

/** Marks a corrective result. Marked text is not a source for later actions. */
const MARK = 'mandateBlocked';

export interface Correction {
  readonly tool: string;
  readonly unsupported: readonly Unsupported[];
  readonly reason?: string;
  /** The tools that can provide correct information, if known. */
  readonly readTool?: string;
}

/**
 * Returns the result that replaces the real one: nothing was done, the reason, and what to do. It is always the same
 * for the same input.
 */
export function createCorrectiveResult({ tool, unsupported, reason, readTool }: Correction): JsonObject {
  const found = unsupported.filter(({ parts }) => parts.length > 0);
  const why = found.map(({ argument, parts }) => `${argument}: ${parts.join(', ')}`).join('; ');
  return markAsBlocked({
    tool,
    message: `${tool} was not executed${reason === undefined ? '.' : `: ${reason}`}`,
    unsupported: found.map(({ argument, parts }) => ({ argument, parts: [...parts] })),
    next: describeCorrection(why, readTool),
    ...omitUndefined({ readTool }),
  });
}

/** Adds the mark to a result and replaces an existing one. */
export function markAsBlocked(result: JsonObject): JsonObject {
  return { ...result, [MARK]: true };
}

/** Returns whether a value contains the mark at any depth, because agents may repeat a result. */
export function containsBlockedMark(value: unknown): boolean {
  if (typeof value !== 'object' || value === null) return false;
  return Object.entries(value).some(
    ([name, member]) => (name === MARK && member === true) || containsBlockedMark(member),
  );
}

function describeCorrection(unsupportedValues: string, readTool: string | undefined): string {
  const look = readTool === undefined ? 'Look up the right values' : `Look up the right values with ${readTool}`;
  if (unsupportedValues === '')
    return readTool === undefined
      ? 'Propose a different action, or end your turn.'
      : `${look}, then propose the action again.`;
  return `These identifiers couldn't be confirmed, so they may be wrong: ${unsupportedValues}. ${look}, then try again. If you have already looked them up, don't retry or guess: say in your final answer that the action wasn't executed.`;
}
