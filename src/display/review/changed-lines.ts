import { diffArrays } from 'diff';

// Comparing more takes seconds.
const MAX_EDITED_LINES = 200;

/** Returns only the lines that differ, each after `-` or `+`. */
export function formatChangedLines(was: string[], now: string[]): string {
  const parts = diffArrays(was, now, { maxEditLength: MAX_EDITED_LINES }) ?? [
    { value: was, added: false, removed: true },
    { value: now, added: true, removed: false },
  ];
  return parts
    .filter(({ added, removed }) => added || removed)
    .flatMap(({ value, added }) => value.map((line) => `${added ? '+' : '-'} ${line}`))
    .join('\n');
}
