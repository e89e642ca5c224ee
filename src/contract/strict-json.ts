import { canonicalize, NotCanonical } from './canonical.ts';
import { validateIntegerSize } from './large-integer.ts';

/** Thrown for text that is not strict JSON. */
export class InvalidJson extends Error {
  override readonly name = 'InvalidJson';
}

/**
 * Parses JSON text like `JSON.parse`, but also rejects duplicate names in an object and values without a canonical
 * form, such as lone surrogates and numbers too large for a double.
 *
 * @throws InvalidJson
 */
export function parseJsonWithUniqueNames(text: string): unknown {
  try {
    const value = JSON.parse(text) as unknown;
    rejectDuplicateNames(text);
    canonicalize(value);
    return value;
  } catch (cause) {
    if (!(cause instanceof SyntaxError || cause instanceof NotCanonical)) throw cause;
    const [, fault = '', at] = /^(.*?)(?: in JSON)? at position (\d+)(?: \(line .*)?$/s.exec(cause.message) ?? [];
    throw new InvalidJson(at === undefined ? cause.message : `${formatLocation(text, Number(at))}: ${fault}`, {
      cause,
    });
  }
}

export const STRINGS_AND_NUMBERS = /"[^"\\]*(?:\\.[^"\\]*)*"|-?\d[\d.eE+-]*/g;

/**
 * Parses user input like {@link parseJsonWithUniqueNames}, but also rejects integers beyond 2^53, which a double would
 * change. Stored data is read without this check.
 *
 * @throws InvalidJson
 */
export function parseStrictJsonInput(text: string): unknown {
  const value = parseJsonWithUniqueNames(text);
  for (const { 0: token, index } of text.matchAll(STRINGS_AND_NUMBERS)) {
    const message = token.startsWith('"') ? undefined : validateIntegerSize(Number(token), token);
    if (message !== undefined) throw new InvalidJson(`${formatLocation(text, index)}: ${message}`);
  }
  return value;
}

const COLON = /\s*:/y;

/** Expects valid JSON, in which only member names are followed by a colon. */
function rejectDuplicateNames(text: string): void {
  const objects: Set<string>[] = [];
  let start: number | undefined;
  for (const { 0: token, index } of text.matchAll(/\\.|["{}]/g)) {
    if (start === undefined) {
      if (token === '"') start = index;
      else if (token === '{') objects.push(new Set());
      else objects.pop();
    } else if (token === '"') {
      COLON.lastIndex = index + 1;
      if (COLON.test(text)) {
        const name = JSON.parse(text.slice(start, index + 1)) as string;
        const names = objects.at(-1);
        if (names?.has(name) === true) {
          const fault = `duplicate field ${JSON.stringify(name)}; use each field name only once`;
          throw new InvalidJson(`${formatLocation(text, start)}: ${fault}`);
        }
        names?.add(name);
      }
      start = undefined;
    }
  }
}

/** Returns `line:column`, counted from 1. */
function formatLocation(text: string, index: number): string {
  const lines = text.slice(0, index).split(/\r\n|\r|\n/);
  return `${lines.length}:${(lines.at(-1) ?? '').length + 1}`;
}
