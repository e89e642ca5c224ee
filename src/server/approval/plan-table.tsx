import { hasDetails } from '../../display/plan/shared-details.ts';
import type { StepGroup } from '../../display/plan/step-blocks.ts';
import type { StepTable, TableStep } from '../../display/plan/step-table.ts';
import { escapeMisleadingCharacters } from '../frame/escape-text.tsx';
import type { Html } from '../frame/icon.tsx';
import { Badges, SharedValues, StepDetailRows, StepHead, StepValue, type ListState } from './plan-step.tsx';
import { EditStepButton, StepEditorRow } from './step-editor.tsx';

interface TableProps {
  readonly table: StepTable;
  readonly state: ListState;
}

/** Each row is a `tbody`, because its long values and its editor are below it. On a phone, its cells are stacked. */
export function PlanTable({ table, state }: TableProps): Html {
  const { name, places, columns, hasItems, rows } = table;
  const hasEdits = state.unticked !== undefined && rows.some(({ steps }) => steps[0].step.editable.length > 0);
  const hasEditColumn = hasEdits && places.length === 1;
  const width = places.length + columns.length + Number(hasEditColumn);
  return (
    <div class="step-table">
      <h3>{escapeMisleadingCharacters(name)}</h3>
      {places.map(({ shared }) => shared !== undefined && <SharedValues details={shared} />)}
      <table class={places.length === 1 ? 'plan-steps' : 'plan-steps has-places'}>
        <thead>
          <tr>
            {hasItems && <th scope="col">Item</th>}
            {places.map(({ heading, marks }) => (
              <th scope="col" class="step-place">
                {escapeMisleadingCharacters(heading)}
                <Badges marks={marks} />
              </th>
            ))}
            {columns.map(({ label, isNumber }) => (
              <th scope="col" class={isNumber ? 'number' : undefined}>
                {escapeMisleadingCharacters(label)}
              </th>
            ))}
            {hasEditColumn && <td />}
          </tr>
        </thead>
        {rows.map((row) => (
          <Row {...{ row, table, state, width, hasEditColumn }} />
        ))}
      </table>
    </div>
  );
}

interface RowProps extends TableProps {
  readonly row: StepGroup<TableStep>;
  /** The number of columns beside the item's. */
  readonly width: number;
  readonly hasEditColumn: boolean;
}

function Row(props: RowProps): Html {
  const { row, table, state, width } = props;
  const { item, steps, isOdd } = row;
  const [first] = steps;
  const isFlat = !isOdd && table.places.length === 1;
  const evidence = state.evidence?.[first.step.number - 1];
  const cells = steps.map((each) => <WholeStep {...{ each, state }} />);
  return (
    <tbody id={isFlat ? `step-${first.step.number}` : undefined} class={isOdd && 'is-odd'} data-steps={steps.length}>
      <tr>
        {table.hasItems && (item === undefined ? <td /> : <th scope="row">{escapeMisleadingCharacters(item)}</th>)}
        {isFlat && <FlatCells {...props} />}
        {!isFlat && (isOdd ? <OddCell {...props}>{cells}</OddCell> : cells.map((cell) => <td>{cell}</td>))}
      </tr>
      {isFlat && (first.marks.length > 0 || hasDetails(first.rest) || (evidence ?? []).length > 0) && (
        <tr class="step-rest">
          {table.hasItems && <td />}
          <td colspan={width}>
            <Badges marks={first.marks} flags={first.step.traits.flags} />
            <StepDetailRows details={first.rest} evidence={evidence} />
          </td>
        </tr>
      )}
      {steps.map(({ step }) => (
        <StepEditorRow step={step} columns={width + Number(table.hasItems)} />
      ))}
    </tbody>
  );
}

function OddCell({ row: { item }, table, width, children }: RowProps & { readonly children: Html[] }): Html {
  return (
    <td colspan={width}>
      {item !== undefined && !table.hasItems && <b>{escapeMisleadingCharacters(item)}</b>}
      {children}
    </td>
  );
}

function FlatCells({ row: { steps }, table, state, hasEditColumn }: RowProps): Html {
  const [each] = steps;
  return (
    <>
      <td class={each.showsTitle ? 'step-cell' : 'step-cell is-untitled'}>
        <Head each={{ ...each, marks: [] }} state={state} />
      </td>
      {table.columns.map(({ label, isNumber }, index) => {
        const cell = each.cells[index];
        return (
          <td class={isNumber ? 'number' : undefined}>
            {cell !== undefined && (
              <>
                <span class="cell-label">{escapeMisleadingCharacters(label)} </span>
                <StepValue row={cell} />
              </>
            )}
          </td>
        );
      })}
      {hasEditColumn && (
        <td>
          <EditStepButton step={each.step} />
        </td>
      )}
    </>
  );
}

/** Shows a step in one cell. */
function WholeStep({ each, state }: HeadProps): Html {
  const { step, rest } = each;
  return (
    <div id={`step-${step.number}`} class="whole-step">
      <Head each={each} state={state} namesKind />
      <StepDetailRows details={rest} evidence={state.evidence?.[step.number - 1]} />
      <EditStepButton step={step} />
    </div>
  );
}

interface HeadProps extends Pick<TableProps, 'state'> {
  readonly each: TableStep;
  /** For a row with several steps, whose headings a phone can't show above them. */
  readonly namesKind?: boolean;
}

function Head({ each: { step, showsTitle, marks }, state, namesKind = false }: HeadProps): Html {
  const shortTitle = namesKind ? step.traits.kindLabel : '';
  return (
    <StepHead step={step} state={state} name={showsTitle ? undefined : `${step.number}. ${step.title}`}>
      <span>
        <span class="step-title">
          <span class="count">{step.number}.</span> {escapeMisleadingCharacters(showsTitle ? step.title : shortTitle)}
        </span>
        <Badges marks={marks} flags={step.traits.flags} />
      </span>
    </StepHead>
  );
}
