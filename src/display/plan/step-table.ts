import { groupBy, type Group } from '../../values/group-by.ts';
import { toValueText } from '../call/shown-values.ts';
import { filterDetails, findCommonDetails, type Detail, type SharedDetails } from './shared-details.ts';
import type { ShownStep } from './show-plan.ts';
import { nameTable, type StepBlock, type StepGroup } from './step-blocks.ts';
import type { StepDetails, StepRow } from './step-details.ts';
import { findInTitles } from './title-values.ts';

// These widths count characters. A table that scrolled sideways would show 24900 as 249.
const TABLE_WIDTH = 72;
const GAP_WIDTH = 2;
// A wider text is wrapped, and one that would take many lines goes below its row.
const MAX_COLUMN_WIDTH = 28;
const MAX_CELL = 60;

/** Steps of one shape. Each detail of a step is in its title, in a column, in `rest` or in `shared`. */
export interface StepTable {
  readonly name: string;
  /** One for each step of a row. */
  readonly places: readonly StepPlace[];
  /** Only a row of a single step has room for them. */
  readonly columns: readonly TableColumn[];
  readonly hasItems: boolean;
  readonly rows: readonly StepGroup<TableStep>[];
}

export interface StepPlace {
  /** The title that all of its steps have, or else their kind. */
  readonly heading: string;
  /** The badges that all of its steps have. */
  readonly marks: readonly string[];
  readonly shared: SharedDetails | undefined;
}

export interface TableColumn {
  readonly label: string;
  readonly isNumber: boolean;
}

export interface TableStep {
  readonly step: ShownStep;
  /** False if the heading and the values say all that its title does. */
  readonly showsTitle: boolean;
  readonly marks: readonly string[];
  readonly cells: readonly (StepRow | undefined)[];
  readonly rest: StepDetails;
}

export function createStepTable(block: StepBlock<ShownStep>): StepTable {
  const regular = block.groups.filter(({ isOdd }) => !isOdd);
  const hasItems = regular[0]?.item !== undefined;
  const byPlace = groupBy(
    regular.flatMap(({ steps }) => steps.map((step, place) => ({ step, place }))),
    ({ place }) => place,
  );
  const room = byPlace.length > 1 ? 0 : TABLE_WIDTH - measure(regular.map(({ item = '' }) => item));
  const places = byPlace.map((own) =>
    fillPlace(
      mapGroup(own, ({ step }) => step),
      room,
    ),
  );
  const filled = new Map(places.flatMap(({ steps }) => steps.map((each) => [each.step, each])));
  const toTableStep = (step: ShownStep): TableStep =>
    filled.get(step) ?? { step, showsTitle: true, marks: listBadges(step), cells: [], rest: step };
  return {
    name: nameTable(block),
    places: places.map(({ place }) => place),
    columns: places[0]?.columns ?? [],
    hasItems,
    rows: block.groups.map((group) => ({ ...group, steps: mapGroup(group.steps, toTableStep) })),
  };
}

function mapGroup<From, To>([first, ...others]: Group<From>, convert: (item: From) => To): Group<To> {
  return [convert(first), ...others.map(convert)];
}

/** Among hundreds of rows, the reasons for which the summary names one have to be at the row too. */
function listBadges({ marks, traits }: ShownStep): string[] {
  return [...new Set([...marks, ...traits.flags])];
}

function fillPlace(
  steps: Group<ShownStep>,
  room: number,
): { place: StepPlace; columns: TableColumn[]; steps: TableStep[] } {
  const [first] = steps;
  const hasOneTitle = steps.every(({ title }) => title === first.title);
  // A title that Mandate has made of the values adds nothing to them.
  const showsTitle = !hasOneTitle && steps.some(({ inTitle }) => inTitle === undefined);
  const inTitles: ReadonlySet<Detail> = showsTitle ? findInTitles(steps) : new Set();
  const { shared, copies } = findCommonDetails(steps, inTitles);

  const titleWidth = showsTitle ? measure(steps.map(({ title }) => title)) : 0;
  // Amounts are easier to compare in a column, even if the titles have them.
  const isWanted = (row: StepRow): boolean => !inTitles.has(row) || row.field?.format === 'money';
  const fields = chooseColumns(
    listFields(steps, copies).filter(({ rows }) => [...rows.values()].every(isWanted)),
    room - titleWidth,
  );
  const inCells = new Set<Detail>(fields.flatMap(({ rows }) => [...rows.values()]));
  const isLeft = (detail: Detail): boolean => !copies.has(detail) && !inCells.has(detail) && !inTitles.has(detail);

  const marks = listBadges(first).filter((mark) => steps.every((step) => listBadges(step).includes(mark)));
  return {
    place: { heading: hasOneTitle ? first.title : first.traits.kindLabel, marks, shared },
    columns: fields.map(({ label, rows }) => ({ label, isNumber: [...rows.values()].every(isNumber) })),
    steps: steps.map((step) => ({
      step,
      showsTitle,
      marks: listBadges(step).filter((mark) => !marks.includes(mark)),
      cells: fields.map(({ rows }) => rows.get(step)),
      rest: filterDetails(step, isLeft),
    })),
  };
}

interface Field {
  readonly label: string;
  readonly rows: ReadonlyMap<ShownStep, StepRow>;
}

/** Returns the fields in which most steps have a value of their own. */
function listFields(steps: readonly ShownStep[], copies: ReadonlySet<Detail>): Field[] {
  const cells = steps.flatMap((step) => [
    ...step.values.map((row) => ({ step, row, label: row.label })),
    // An agent's argument must not pass for a fact of the same name.
    ...step.facts.map((row) => ({ step, row, label: `Fact: ${row.label}` })),
  ]);
  const own = cells.filter(({ row }) => !copies.has(row));
  return groupBy(own, ({ label, row }) => JSON.stringify([label, row.path]))
    .map((field) => ({ label: field[0].label, rows: new Map(field.map(({ step, row }) => [step, row])) }))
    .filter(({ rows }) => rows.size * 2 >= steps.length);
}

function chooseColumns(fields: readonly Field[], room: number): Field[] {
  let left = room;
  return fields.filter(({ label, rows }) => {
    const cells = [...rows.values()];
    const width = measure([...label.split(' '), ...cells.map(toValueText)]);
    if (width > left || !cells.every(fitsCell)) return false;
    left -= width;
    return true;
  });
}

function fitsCell(row: StepRow): boolean {
  const text = toValueText(row);
  return (typeof row.value !== 'object' || row.value === null) && text.length <= MAX_CELL && !text.includes('\n');
}

function measure(texts: readonly string[]): number {
  return GAP_WIDTH + Math.min(MAX_COLUMN_WIDTH, Math.max(...texts.map(({ length }) => length)));
}

function isNumber({ value, field }: StepRow): boolean {
  return typeof value === 'number' || field?.format === 'money';
}
