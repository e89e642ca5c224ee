// Ten plans of 500 steps are far more than a model's context holds. So a prompt shortens steps, and then leaves them
// out. It begins with those that need nothing more from the model.
import { truncateWithEllipsis } from '../../values/truncate.ts';

// These texts follow the rules in `model-messages.ts`.

/** About 40,000 tokens, which leaves a context of 128,000 room for the tools and the turn. */
export const MAX_STEP_LINES_BYTES = 150_000;
const MAX_BRIEF_VALUE = 50;
const MAX_BRIEF = 180;

export const SHORTENED_NOTE =
  'For lack of room, some values above are cut off at “…”. Never pass such a value on: look it up, or write it anew.';

export interface PromptLine {
  /** `notable` is a failure, or something that a person has said or done. */
  readonly weight: 'settled' | 'open' | 'notable';
  readonly full: string;
  readonly brief: string;
}

export interface StepLine extends PromptLine {
  /** What a list of omitted steps calls it, such as `Done`. */
  readonly state: string;
  readonly title: string;
}

/** The text of each line that is shown. */
export type FittedLines = ReadonlyMap<PromptLine, string>;

export function fitLines(lines: readonly PromptLine[], maxBytes = MAX_STEP_LINES_BYTES): FittedLines {
  const texts = new Map(lines.map((line) => [line, line.full]));
  const measure = (line: PromptLine): number => Buffer.byteLength(texts.get(line) ?? '');
  const sum = (some: readonly PromptLine[]): number => some.reduce((bytes, line) => bytes + measure(line), 0);
  const reduce = (some: readonly PromptLine[], how: 'shorten' | 'omit', keptBytes = 0): void => {
    let excess = Math.min(sum(lines) - maxBytes, sum(some) - keptBytes);
    for (const line of some) {
      if (excess <= 0) return;
      const before = measure(line);
      if (how === 'omit') texts.delete(line);
      else texts.set(line, line.brief);
      excess -= before - measure(line);
    }
  };

  const select = (wanted: PromptLine['weight']): PromptLine[] => lines.filter(({ weight }) => weight === wanted);
  // The latest results matter most, and so do the next steps.
  const [settled, open, notable] = [select('settled'), select('open').toReversed(), select('notable')];
  reduce(settled, 'shorten');
  reduce(settled, 'omit', maxBytes / 3);
  reduce(open, 'shorten');
  reduce(notable, 'shorten');
  for (const some of [settled, open, notable]) reduce(some, 'omit');
  return texts;
}

export function hasShortened(fitted: FittedLines): boolean {
  return [...fitted].some(([{ full }, text]) => text !== full);
}

/** Numbers the steps of one plan, and adds a line for each state of those that are left out. */
export function numberSteps(lines: readonly StepLine[], fitted: FittedLines): string[] {
  const numbered = lines.map((line, index) => ({ line, number: index + 1 }));
  const shown = numbered.flatMap(({ line, number }) => (fitted.has(line) ? `${number}. ${fitted.get(line)}` : []));
  const omitted = numbered.filter(({ line }) => !fitted.has(line));
  const summaries = [...new Set(omitted.map(({ line }) => line.state))].map((state) => {
    const own = omitted.filter(({ line }) => line.state === state);
    const ends = [own[0], ...own.slice(1).slice(-1)].map((each) => JSON.stringify(each?.line.title));
    const numbers = joinRanges(own.map(({ number }) => number));
    return `${state}, and not listed for lack of room: ${numbers} (${ends.join(' to ')}).`;
  });
  return [...shown, ...summaries];
}

/** For a plan of which no step has run. */
export function listSteps(lines: readonly StepLine[]): string[] {
  const fitted = fitLines(lines);
  return [...numberSteps(lines, fitted), ...(hasShortened(fitted) ? [SHORTENED_NOTE] : [])];
}

/** Cuts each long text, so that the IDs behind it survive. */
export function quoteBriefly(value: unknown): string {
  const cutText = (_name: string, part: unknown): unknown =>
    typeof part === 'string' ? truncateWithEllipsis(part, MAX_BRIEF_VALUE) : part;
  return truncateWithEllipsis(JSON.stringify(value, cutText), MAX_BRIEF);
}

function joinRanges(numbers: readonly number[]): string {
  const firsts = numbers.filter((number, index) => numbers[index - 1] !== number - 1);
  const lasts = numbers.filter((number, index) => numbers[index + 1] !== number + 1);
  return firsts.map((first, index) => (first === lasts[index] ? first : `${first}–${lasts[index]}`)).join(', ');
}
