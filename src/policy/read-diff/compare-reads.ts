import type { KeptRead } from '../../contract/agent/kept-reads.ts';
import { REDACTED } from '../../values/secrets.ts';
import { compareReadTexts, compareReadValues } from './compare-values.ts';
import { READ_AGAIN, type Difference } from './difference.ts';
import { parseReadResult } from './parse-result.ts';
import { quoteReadText, quoteReadValue, quoteTextChange } from './quote.ts';
import type { ParsedResult } from './value.ts';

/** `notes` are about the whole read, and come first. */
export interface ReadComparison {
  readonly notes: readonly string[];
  readonly differences: readonly Difference[];
}

const NOT_KEPT = {
  size: 'it was too large to keep',
  server: "this server's results aren't kept",
} as const;

export async function compareReads(
  before: KeptRead,
  now: KeptRead,
  pause: () => Promise<void>,
): Promise<ReadComparison> {
  const outcome = describeOutcome(before, now);
  if (outcome !== undefined) return { notes: [outcome], differences: [] };
  if (before.text !== undefined && now.text !== undefined) return compareResults(before.text, now.text, pause);
  const missing = before.text === undefined ? before : now;
  const note = `The result has changed. The difference is NOT SHOWN, because ${explainMissing(missing)}. ${READ_AGAIN}`;
  return { notes: [note], differences: [] };
}

/** Returns undefined if both reads succeeded. */
function describeOutcome(before: KeptRead, now: KeptRead): string | undefined {
  if (now.outcome === 'refused') {
    const reason = now.text === undefined ? '.' : `: ${quoteReadText(now.text)}`;
    return `NOT CHECKED, because Mandate couldn't repeat this read${reason}`;
  }
  if (before.outcome === 'read') return now.outcome === 'read' ? undefined : `This read now fails: ${quoteAnswer(now)}`;
  if (now.outcome === 'read') return `This read failed before, and now returns: ${quoteAnswer(now)}`;
  return `This read still fails, but its error has changed: ${quoteAnswer(before)} → ${quoteAnswer(now)}`;
}

function quoteAnswer(read: KeptRead): string {
  if (read.text === undefined) return `(NOT SHOWN, because ${explainMissing(read)})`;
  const parsed = parseReadResult(read.text);
  if (parsed === undefined) return quoteReadText(read.text);
  const value = quoteReadValue(parsed.value);
  return parsed.rest === '' ? value : `${value}, followed by ${quoteReadText(parsed.rest)}`;
}

function explainMissing({ notKept = 'size' }: KeptRead): string {
  return NOT_KEPT[notKept];
}

async function compareResults(oldText: string, text: string, pause: () => Promise<void>): Promise<ReadComparison> {
  const before = parseReadResult(oldText);
  await pause();
  const now = parseReadResult(text);
  await pause();

  const differences: Difference[] = [];
  const notes: string[] = [];
  if (before === undefined || now === undefined) {
    compareMixed({ text: oldText, parsed: before }, { text, parsed: now }, differences);
  } else {
    compareReadValues(before.value, now.value, differences);
    if (before.rest !== now.rest) differences.push(describeRest(before.rest, now.rest));
    if (before.value.isCut || now.value.isCut)
      notes.push(
        'The result is cut off, so its last items may only seem to be added or removed. The rest is NOT SHOWN.',
      );
  }
  await pause();

  const hasSecrets = (now?.value.key ?? text).includes(REDACTED);
  if (differences.length === 0) notes.push(explainEqual(oldText === text, hasSecrets));
  else if (hasSecrets) notes.push(`A change to a secret (${REDACTED}) is NOT SHOWN.`);
  return { notes, differences };
}

interface Result {
  readonly text: string;
  readonly parsed: ParsedResult | undefined;
}

/** If only one result is data, its text would show the secrets that parsing has removed. */
function compareMixed(before: Result, now: Result, found: Difference[]): void {
  const data = before.parsed ?? now.parsed;
  if (!data?.value.key.includes(REDACTED)) return compareReadTexts(before.text, now.text, found);
  const quote = ({ text, parsed }: Result): string => (parsed ? quoteReadValue(parsed.value) : quoteReadText(text));
  found.push({
    heading: undefined,
    sort: 'changed results',
    describe: () => `Changed: ${quote(before)} → ${quote(now)}`,
  });
}

function describeRest(before: string, now: string): Difference {
  const describe = (): string => `Text after the data: ${quoteTextChange(before, now)}`;
  return { heading: undefined, sort: 'changes after the data', describe };
}

function explainEqual(isSameText: boolean, hasSecrets: boolean): string {
  if (isSameText) return `Only a secret has changed, and it's NOT SHOWN. ${READ_AGAIN}`;
  if (hasSecrets) return `Only the formatting or a secret has changed, and it's NOT SHOWN. ${READ_AGAIN}`;
  return 'Only the formatting or the order of fields has changed.';
}
