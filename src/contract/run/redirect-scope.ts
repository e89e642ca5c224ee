import { TargetPattern } from '../target-pattern.ts';

export const INVALID_SCOPE =
  'a scope must list the allowed targets as field=pattern[,field=pattern], such as repo=acme/*; give limits in words as adjustments (--adjust), which Mandate cannot enforce';

// A comma that no other pair follows is part of the pattern.
const BETWEEN_PAIRS = /,(?=[^,=]+=)/;
const PAIR = /^([^\s=]+)=(\S.*)$/;

/** Returns the target patterns of a redirect's scope, which has one on each line. Undefined for any other text. */
export function parseRedirectScope(text: string): TargetPattern[] | undefined {
  const patterns = text.trim().split('\n').map(parsePattern);
  return patterns.every((pattern) => pattern !== undefined) ? patterns : undefined;
}

function parsePattern(line: string): TargetPattern | undefined {
  const pairs = line.split(BETWEEN_PAIRS).map((part) => PAIR.exec(part.trim())?.slice(1));
  if (!pairs.every((pair) => pair !== undefined)) return undefined;
  const fields: unknown = Object.fromEntries(pairs);
  const { data } = TargetPattern.safeParse(fields);
  // A field that is named twice would lose one of its limits.
  return data !== undefined && Object.keys(data).length === pairs.length ? data : undefined;
}
