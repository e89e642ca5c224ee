import { createContext, useContext } from 'hono/jsx';
import type { ShownStep } from '../../display/plan/show-plan.ts';
import type { Html } from '../frame/icon.tsx';
import { DECIDE_FORM } from './editable.tsx';
import { OPEN_STEP } from './step-edits.ts';

export interface OpenEditors {
  /** The address that shows the page again with what the form contains. */
  readonly previewPath: string;
  /** By the number of their step. The others are only loaded on demand, because a plan can have hundreds. */
  readonly open: ReadonlyMap<number, Html>;
}

/** Undefined if the viewer can't decide. */
export const StepEditors = createContext<OpenEditors | undefined>(undefined);

interface StepProps {
  readonly step: Pick<ShownStep, 'number' | 'editable'>;
}

export function EditStepButton({ step }: StepProps): Html {
  const editors = useContext(StepEditors);
  if (editors === undefined || step.editable.length === 0) return <></>;
  const { number } = step;
  return (
    <button
      class="link edit-step"
      form={DECIDE_FORM}
      formaction={`${editors.previewPath}#step-${number}`}
      formnovalidate
      name={OPEN_STEP}
      value={number}
      aria-label={`Edit step ${number}`}
      hidden={editors.open.has(number)}
    >
      Edit
    </button>
  );
}

export function StepEditor({ step }: StepProps): Html {
  const editors = useContext(StepEditors);
  if (editors === undefined || step.editable.length === 0) return <></>;
  const editor = editors.open.get(step.number);
  return (
    <div data-editor={step.number} hidden={editor === undefined}>
      {editor}
    </div>
  );
}

export function StepEditorRow({ step, columns }: StepProps & { readonly columns: number }): Html {
  const editors = useContext(StepEditors);
  if (editors === undefined || step.editable.length === 0) return <></>;
  const editor = editors.open.get(step.number);
  return (
    <tr class="step-editor-row" hidden={editor === undefined}>
      <td colspan={columns} data-editor={step.number}>
        {editor}
      </td>
    </tr>
  );
}
