import { findClosestName } from '../values/closest-name.ts';
import { DURATION_EXAMPLES, parseDurationToSeconds } from '../values/duration.ts';

export type Fields = Readonly<Record<string, unknown>>;

const MAX_DAYS = 366;

/** A mistake in a line of a rules file. `path` leads from the line to the faulty field. */
export class LineFault extends Error {
  readonly path: readonly (string | number)[];

  constructor(message: string, ...path: (string | number)[]) {
    super(message);
    this.path = path;
  }
}

export function parseSeconds(value: unknown, ...path: LineFault['path']): number {
  const seconds = typeof value === 'string' ? parseDurationToSeconds(value) : undefined;
  if (seconds !== undefined && seconds > 0 && seconds <= MAX_DAYS * 86_400) return seconds;
  throw new LineFault(`"${path.at(-1)}" must be ${DURATION_EXAMPLES}, at most ${MAX_DAYS}d`, ...path);
}

/** Returns a list of at least one name. The brackets around it may be missing. */
export function parseNames(value: unknown): string[] | undefined {
  const names: unknown =
    typeof value === 'string'
      ? value
          .split(',')
          .map((name) => name.trim())
          .filter((name) => name !== '')
      : value;
  return Array.isArray(names) && names.length > 0 && names.every((name) => typeof name === 'string')
    ? names
    : undefined;
}

export function describeUnknownWord(unknownWord: string, allowedWords: readonly string[]): string {
  const closest = findClosestName(unknownWord, allowedWords);
  const hint = closest === undefined ? `expected one of: ${allowedWords.join(', ')}` : `did you mean ${closest}?`;
  return `"${unknownWord}" is unknown; ${hint}`;
}
