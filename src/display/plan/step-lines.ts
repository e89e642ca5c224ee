import type { DisplayedDetails, DisplayedStep } from '../../contract/approval/request-display.ts';
import { escapeControls } from '../../values/plain-text.ts';
import { labelledValuesText } from '../request/agent-call-text.ts';
import { arrangeSteps, nameTable, type StepBlock, type StepGroup } from './step-blocks.ts';

// A longer value gets a line of its own.
const MAX_CELL = 40;
// One long title mustn't push all values to the right.
const MAX_PADDED = 60;

type Step = DisplayedStep & { readonly number: number };
type Values = DisplayedDetails['values'];

/** Returns the steps by item. Those of one shape take one line each, with their values aligned. */
export function listStepLines(steps: readonly Step[], skip: readonly number[]): string[] {
  const unticked = new Set(skip);
  const blocks = arrangeSteps(steps);
  return blocks.flatMap((block, index) => [
    ...(index > 0 ? [''] : []),
    ...(block.form === 'table'
      ? listTableLines(block, unticked)
      : block.groups.flatMap((group) => listGroupLines(group, (step) => listFullLines(step, unticked)))),
  ]);
}

function listGroupLines({ item, steps }: StepGroup<Step>, toLines: (step: Step, place: number) => string[]): string[] {
  const lines = steps.flatMap(toLines);
  return item === undefined ? lines : [`Item “${escapeControls(item)}”:`, ...lines.map((line) => `  ${line}`)];
}

function listFullLines(step: Step, unticked: ReadonlySet<number>): string[] {
  return [formatHead(step, step.marks, unticked), ...listDetailLines(step)];
}

function formatHead({ number, title }: Step, marks: readonly string[], unticked: ReadonlySet<number>): string {
  const start = `${unticked.has(number) ? '(skipped) ' : ''}${number}.`;
  return escapeControls([start, title, ...marks.map(formatMark)].join(' '));
}

function listTableLines(block: StepBlock<Step>, unticked: ReadonlySet<number>): string[] {
  const rows = block.groups.filter(({ isOdd }) => !isOdd);
  const steps = rows.flatMap((row) => row.steps);
  const common = steps[0]?.marks.filter((mark) => steps.every(({ marks }) => marks.includes(mark))) ?? [];
  // A heading for each single step would double the lines.
  const isItemInLine = rows[0]?.item !== undefined && rows[0].steps.length === 1;
  const toCells = (step: Step): string[] => {
    const marks = [...new Set([...step.marks, ...step.traits.flags])].filter((mark) => !common.includes(mark));
    const item = isItemInLine ? [formatValue({ label: 'For', text: `“${step.traits.item}”` })] : [];
    return [formatHead(step, marks, unticked), ...item, ...step.values.filter(fitsLine).map(formatValue)];
  };
  const widths = (rows[0]?.steps ?? []).map((_, place) =>
    measureColumns(rows.flatMap(({ steps: own }) => own.slice(place, place + 1).map(toCells))),
  );
  const toLines = (step: Step, place: number): string[] => {
    const padded = toCells(step).map((cell, column) => cell.padEnd(widths[place]?.[column] ?? 0));
    const others = step.values.filter((value) => !fitsLine(value));
    return [padded.join(' | ').trimEnd(), ...listDetailLines({ ...step, values: others })];
  };
  return [
    `${escapeControls([nameTable(block), ...common.map(formatMark)].join(' '))}:`,
    ...block.groups.flatMap((group) =>
      group.isOdd || group.steps.some(hasSeparator)
        ? listGroupLines(group, (step) => listFullLines(step, unticked))
        : listGroupLines(isItemInLine ? { ...group, item: undefined } : group, toLines),
    ),
  ];
}

function hasSeparator({ title, traits: { item = '' } }: Step): boolean {
  return (title + item).includes('|');
}

/** A value with the separator could pass for two. */
function fitsLine({ label, text, isRepeated }: Values[number]): boolean {
  return !isRepeated && text.length <= MAX_CELL && !/[\n|]/.test(label + text);
}

function formatValue({ label, text }: Values[number]): string {
  return escapeControls(`${label}: ${text}`);
}

/** Marks make a few titles much longer, so each column is as wide as nine in ten of its cells. */
function measureColumns(rows: readonly (readonly string[])[]): number[] {
  return Array.from({ length: Math.max(...rows.map(({ length }) => length)) }, (_, column) => {
    const lengths = rows.map((cells) => cells[column]?.length ?? 0).toSorted((a, b) => a - b);
    return Math.min(MAX_PADDED, lengths[Math.floor((lengths.length - 1) * 0.9)] ?? 0);
  });
}

export function formatMark(mark: string): string {
  return `[${mark}]`;
}

export function listDetailLines({ values, sections, notes }: DisplayedDetails): string[] {
  const toLines = (rows: DisplayedDetails['values']): string[] =>
    labelledValuesText(rows.filter(({ isRepeated }) => !isRepeated))?.split('\n') ?? [];
  const quote = (rows: DisplayedDetails['values']): string[] => toLines(rows).map((line) => `| ${line}`);
  const lines = [
    ...toLines(notes.filter(({ isFirst }) => isFirst)),
    ...quote(values),
    ...sections.flatMap((each) =>
      quote(each.values).length === 0 ? [] : [`${escapeControls(each.heading)}:`, ...quote(each.values)],
    ),
    ...toLines(notes.filter(({ isFirst }) => !isFirst)),
  ];
  return lines.map((line) => `   ${line}`);
}
