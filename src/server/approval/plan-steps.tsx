import type { SharedDetails } from '../../display/plan/shared-details.ts';
import type { ShownStep } from '../../display/plan/show-plan.ts';
import { arrangeSteps, type StepGroup } from '../../display/plan/step-blocks.ts';
import { createStepTable } from '../../display/plan/step-table.ts';
import { escapeMisleadingCharacters } from '../frame/escape-text.tsx';
import type { Html } from '../frame/icon.tsx';
import { omitRepeated, SharedValues, StepDetailRows, StepHead, StepTitle, type ListState } from './plan-step.tsx';
import { PlanTable } from './plan-table.tsx';
import { EditStepButton, StepEditor } from './step-editor.tsx';

interface BlocksProps extends ListState {
  readonly steps: readonly ShownStep[];
  /** Without these, a step outside a table shows all of its details itself. */
  readonly shared?: readonly SharedDetails[];
}

/** Shows steps by item, and those of one shape as a table. */
export function StepBlocks({ steps, shared, ...state }: BlocksProps): Html {
  const blocks = arrangeSteps(steps);
  const tabled = blocks.filter(({ form }) => form === 'table').flatMap(({ groups }) => groups);
  // A table has its own shared values, which may be far from the other steps of its kind.
  const tabledKinds = new Set(tabled.flatMap((group) => group.steps.map(({ traits }) => traits.kind)));
  const isCondensed = ({ traits }: ShownStep): boolean => shared !== undefined && !tabledKinds.has(traits.kind);
  return (
    <>
      {shared?.map((details) => !tabledKinds.has(details.kind) && <SharedValues details={details} />)}
      {blocks.map((block) =>
        block.form === 'table' ? (
          <PlanTable table={createStepTable(block)} state={state} />
        ) : (
          <ol class="plan-steps">
            {block.groups.map((group) => (
              <ListedGroup {...{ group, state, isCondensed }} />
            ))}
          </ol>
        ),
      )}
    </>
  );
}

interface GroupProps {
  readonly group: StepGroup<ShownStep>;
  readonly state: ListState;
  readonly isCondensed: (step: ShownStep) => boolean;
}

function ListedGroup({ group: { item, steps }, state, isCondensed }: GroupProps): Html {
  const rows = steps.map((step) => (
    <li id={`step-${step.number}`} data-steps={item === undefined ? 1 : undefined}>
      <StepHead step={step} state={state}>
        <StepTitle step={step} isUnderItem />
      </StepHead>
      <StepDetailRows
        details={isCondensed(step) ? omitRepeated(step) : step}
        evidence={state.evidence?.[step.number - 1]}
      />
      <EditStepButton step={step} />
      <StepEditor step={step} />
    </li>
  ));
  if (item === undefined) return <>{rows}</>;
  return (
    <li class="step-item" data-steps={steps.length}>
      <p>{escapeMisleadingCharacters(item)}</p>
      <ol class="plan-steps">{rows}</ol>
    </li>
  );
}
