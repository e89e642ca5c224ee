import { truncateWithEllipsis } from '../../values/truncate.ts';
import { groupBy } from '../../values/group-by.ts';
import type { ReadComparison } from './compare-reads.ts';
import { READ_AGAIN, type Difference, type LazyText } from './difference.ts';

const MAX_SUMMARY_CHARACTERS = 2_000;
const MAX_EXAMPLE = 250;
// A field with so few new values is like a status, and one of them may be rare.
const MAX_STATUSES = 8;
// One example describes a column of timestamps.
const FREQUENT = 50;
// Trying a group takes time even if it doesn't fit.
const MAX_MISSES = 5;
// For "NOT SHOWN: 25000 other changes."
const LAST_LINE = 35;
const ADVICE = 'Where something is NOT SHOWN, read it again if the plan depends on it.';
const INDENT = '  ';

type Group = readonly Difference[];

/**
 * Returns a function that writes at most `room` characters, which must be 200 or more. The most frequent differences
 * are left out first.
 */
export function createComparisonWriter({ notes, differences }: ReadComparison): (room: number) => string {
  const groups = groupRarestFirst(differences);
  return (room) => {
    const forLines = room - ADVICE.length - 1;
    const noteText = fitNotes(notes.join('\n'), differences.length === 0 ? forLines : Math.floor(forLines / 2));
    const lines = writeDifferences(differences, groups, forLines - noteText.length - 1);
    const text = [noteText, ...lines].filter((line) => line !== '').join('\n');
    return text.includes('NOT SHOWN') && !text.endsWith(READ_AGAIN) ? `${text}\n${ADVICE}` : text;
  };
}

function fitNotes(text: string, room: number): string {
  const end = ' (the rest is NOT SHOWN)';
  return text.length <= room ? text : truncateWithEllipsis(text, room - end.length) + end;
}

function writeDifferences(differences: Group, groups: readonly Group[], room: number): string[] {
  const selection = new Selection();
  // A few differences read best in their own order. Among many, a rare one must come first.
  const ordered = differences.length > FREQUENT ? listInOrder(groups) : differences;
  if (selection.add(ordered, room)) return selection.write();

  const forDetails = room - Math.min(Math.max(room / 4, LAST_LINE), MAX_SUMMARY_CHARACTERS);
  const missed: Group[] = [];
  for (const group of groups) {
    if (missed.length >= MAX_MISSES || !selection.add(group, forDetails)) missed.push(group);
  }
  const omitted = missed.flatMap((group, index) => {
    const isFrequentChange = group.length > FREQUENT && group[0]?.newValue !== undefined;
    if (isFrequentChange || index >= MAX_MISSES) return [group];
    const firstOmitted = group.findIndex((difference) => !selection.add([difference], forDetails));
    return firstOmitted === -1 ? [] : [group.slice(firstOmitted)];
  });
  return [...selection.write(), ...summarize(omitted, room - selection.length)];
}

function* listInOrder(groups: readonly Group[]): Iterable<Difference> {
  for (const group of groups) yield* group;
}

function groupRarestFirst(differences: readonly Difference[]): Group[] {
  const groups = groupBy(differences, ({ sort }) => sort).flatMap((group) => {
    if (group.length <= MAX_STATUSES || group[0]?.newValue === undefined) return [group];
    const byValue = groupBy(group, ({ newValue }) => newValue);
    return byValue.length <= MAX_STATUSES ? byValue : [group];
  });
  return groups.sort((a, b) => a.length - b.length);
}

function summarize(groups: readonly Group[], room: number): string[] {
  const lines: string[] = [];
  let left = room - LAST_LINE;
  let others = 0;
  for (const group of groups) {
    const line = others === 0 ? writeSummary(group, left) : undefined;
    if (line === undefined) {
      others += group.length;
      continue;
    }
    lines.push(line);
    left -= line.length + 1;
  }
  if (others > 0) lines.push(`NOT SHOWN: ${others} more ${others === 1 ? 'change' : 'changes'}.`);
  return lines;
}

function writeSummary(group: Group, room: number): string | undefined {
  const [first] = group;
  if (first === undefined) return undefined;
  const count =
    group.length === 1 ? `NOT SHOWN: one of the ${first.sort}.` : `NOT SHOWN: ${group.length} ${first.sort}.`;
  const example = first.describe();
  const withExample = `${count} Example: ${example}`;
  if (example.length <= MAX_EXAMPLE && withExample.length < room) return withExample;
  return count.length < room ? count : undefined;
}

/** The differences that are shown, under the headings of their items. */
class Selection {
  length = 0;
  private readonly sections = new Map<LazyText | undefined, string[]>([[undefined, []]]);

  /** Adds all of the differences, or none if the text would become longer than `limit`. */
  add(differences: Iterable<Difference>, limit: number): boolean {
    const added = new Map<LazyText | undefined, string[]>();
    let length = this.length;
    for (const { heading, describe } of differences) {
      const lines = added.get(heading) ?? [];
      const needsHeading = heading !== undefined && lines.length === 0 && !this.sections.has(heading);
      const own = [...(needsHeading ? [heading()] : []), heading === undefined ? describe() : INDENT + describe()];
      for (const line of own) length += line.length + 1;
      if (length > limit) return false;
      lines.push(...own);
      added.set(heading, lines);
    }
    for (const [heading, lines] of added) {
      const section = this.sections.get(heading) ?? [];
      section.push(...lines);
      this.sections.set(heading, section);
    }
    this.length = length;
    return true;
  }

  write(): string[] {
    return [...this.sections.values()].flat();
  }
}
