import { groupByKey } from '../../values/group-by.ts';
import { toValueText } from '../call/shown-values.ts';
import type { ShownStep } from './show-plan.ts';
import type { StepRow } from './step-details.ts';

type Cell = string | number;

export const STEPS_FILE = 'steps.csv';

// A spreadsheet keeps 15 digits of a number.
const MAX_DIGITS = 15;

/** A plan with one row for each step, and one column for each field. Agents supply the names of those columns too. */
export interface PlanSheet {
  readonly head: readonly string[];
  readonly rows: readonly (readonly Cell[])[];
}

export function createPlanSheet(steps: readonly ShownStep[], skip: readonly number[]): PlanSheet {
  const unticked = new Set(skip);
  const hasItems = steps.some(({ traits }) => traits.item !== undefined);
  const rows = steps.map((step) => {
    const { number, title, marks, traits, notes } = step;
    const noteTexts = [...groupByKey(notes, ({ label }) => label)].map(
      ([label, own]) => [label, own.map(({ text }) => text).join(' ')] as const,
    );
    return {
      start: [
        ['Step', number],
        ...(hasItems ? [['Item', traits.item ?? ''] as const] : []),
        ['Ticked', unticked.has(number) ? 'no' : 'yes'],
        ['Action', traits.kindLabel],
        ['Title', title],
        ['Marks', [...new Set([...marks, ...traits.flags])].join(', ')],
      ] as const,
      fields: listFields(step),
      notes: noteTexts,
    };
  });
  const parts = (['start', 'fields', 'notes'] as const).map((part) => {
    const cells = rows.map((row) => new Map<string, Cell>(row[part]));
    return { cells, names: [...new Set(cells.flatMap((own) => [...own.keys()]))] };
  });
  const [start, fields, notes] = parts.map(({ names }) => names);
  // An argument named `ticked` must not pass for Mandate's column.
  const reserved = new Set([...(start ?? []), ...(notes ?? [])]);
  return {
    head: [
      ...(start ?? []),
      ...(fields ?? []).map((name) => (reserved.has(name) ? `Value: ${name}` : name)),
      ...(notes ?? []),
    ],
    rows: rows.map((_, index) =>
      parts.flatMap(({ cells, names }) => names.map((name) => cells[index]?.get(name) ?? '')),
    ),
  };
}

function listFields({ values, added, facts, previous, corrected, traits }: ShownStep): (readonly [string, Cell])[] {
  const toCells = (rows: readonly StepRow[], prefix: string): (readonly [string, Cell])[] =>
    rows.filter(({ path }) => path !== undefined).map((row) => [prefix + row.label, toCell(row)]);
  const own = values.flatMap((row): (readonly [string, Cell])[] => {
    const money = traits.amounts.find(({ label }) => label === row.label);
    // A sum only works on a plain number.
    return money === undefined ? toCells([row], '') : [[`${row.label} (${money.currency})`, toNumber(money.amount)]];
  });
  const replaced = values.flatMap(({ was, label, path }) => (was === undefined ? [] : { label, path, ...was }));
  return [
    ...own,
    ...toCells(replaced, 'Replaces: '),
    ...toCells(added, 'Filled in automatically: '),
    ...toCells(facts, 'Fact: '),
    ...toCells(corrected, 'Before the edit: '),
    ...toCells(previous, 'In the last plan: '),
  ];
}

function toCell(row: StepRow): Cell {
  return typeof row.value === 'number' && row.text === undefined ? toNumber(String(row.value)) : toValueText(row);
}

function toNumber(text: string): Cell {
  return text.replaceAll(/\D/g, '').length > MAX_DIGITS ? text : Number(text);
}
