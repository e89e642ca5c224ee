import type { Part } from './line-match.ts';
import { mayNameDestination } from './push-line.ts';
import type { RuleLine } from '../../judge/rule-line.ts';
import { cacheByObject } from '../../judge/cache-by-object.ts';

// A pattern without options, wildcards or quotes matches only commands that have its last word, however it is read.
const PLAIN_COMMAND = /^\w[\w-]*(?: (\w[\w./:-]*))+$/;

const listNeededWords = cacheByObject((lines: readonly RuleLine[]) =>
  lines.map(({ kind, text }) => (kind === 'run' ? PLAIN_COMMAND.exec(text)?.[1]?.toLowerCase() : undefined)),
);

/** Returns the lines that may match a part of a call, so that a file with thousands of commands is judged quickly. */
export function listCandidateLines(lines: readonly RuleLine[], { words, callers = [], push }: Part): RuleLine[] {
  const needed = listNeededWords(lines);
  const given = new Set([words, ...callers].flat().map((word) => word.toLowerCase()));
  return lines.filter(({ text }, index) => {
    const word = needed[index];
    // A push can go to a branch that it does not name.
    return word === undefined || given.has(word) || (push !== undefined && mayNameDestination(text, word, push));
  });
}
