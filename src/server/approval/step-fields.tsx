import { listArgumentRows } from '../../display/call/shown-values.ts';
import { toRuleInput } from '../../policy/dispatch/ruling.ts';
import { correctAction } from '../../policy/plan/corrections.ts';
import { escapeMisleadingCharacters } from '../frame/escape-text.tsx';
import type { FieldError } from '../frame/field-error.tsx';
import type { Html } from '../frame/icon.tsx';
import { PayloadChanges } from './changes.tsx';
import { digestUnits } from './edit-fields.ts';
import { DECIDE_FORM, EditableArguments } from './editable.tsx';
import { OvertakenEdits } from './overtaken-edits.tsx';
import { nameEditorFields, type StepEdits } from './step-edits.ts';

interface FieldsProps {
  readonly edits: StepEdits;
  readonly previewPath: string;
  readonly error?: FieldError | undefined;
}

/** Shows the editors of a step's editable values. They belong to the decision's form. */
export function StepFields({ edits, previewPath, error }: FieldsProps): Html {
  const { number, step, setting, isOvertaken } = edits;
  const payload = toRuleInput(step.action, step.ruling?.converted);
  const values = { input: payload, context: setting.item.facts?.context ?? {} };
  const rows = listArgumentRows(values, [...(setting.resultFormats ?? []), ...setting.show], { zone: setting.zone });
  const { prefix } = nameEditorFields(number);
  return (
    <fieldset class="step-editor">
      <legend>Edit step {number}</legend>
      <EditorVersion edits={edits} form={DECIDE_FORM} />
      {isOvertaken && <p class="danger">Someone else has edited this step since you opened it. Check its values.</p>}
      {isOvertaken && <OvertakenEdits edits={edits.overtaken} />}
      <EditableArguments rows={rows} edits={{ ...edits, payload, previewPath, error, prefix, startsOpen: true }} />
    </fieldset>
  );
}

interface ChangesProps {
  readonly steps: readonly StepEdits[];
  /** Those of all steps, with the edits. */
  readonly titles: readonly string[];
}

/** Shows what the viewer's edits change, and carries them to the decision. */
export function StepChanges({ steps, titles }: ChangesProps): Html {
  const changed = steps.filter(({ edits }) => Object.keys(edits).length > 0);
  if (changed.length === 0) return <></>;
  return (
    <section class="step-changes">
      <h2>Your edits</h2>
      {changed.map((each) => {
        const { number, step, setting, edits, typed } = each;
        return (
          <>
            <h3>
              {number}. {escapeMisleadingCharacters(titles[number - 1] ?? step.title)}
            </h3>
            <PayloadChanges before={step.action} after={correctAction(step, edits)} by="you" setting={setting} />
            <EditorVersion edits={each} />
            {[...typed].map(([name, text]) => (
              <textarea name={`edit.${nameEditorFields(number).prefix}${name}`} hidden>
                {`\n${text}`}
              </textarea>
            ))}
          </>
        );
      })}
    </section>
  );
}

function EditorVersion({ edits: { number, step, setting }, form }: { edits: StepEdits; form?: string }): Html {
  const { version, units } = nameEditorFields(number);
  // A draft needs these to load its editor, but must not put an old version into a new one.
  const forDraft = form && { form, 'data-draft': '', 'data-base': step.digest + digestUnits(setting) };
  return (
    <>
      <input type="hidden" name={version} value={step.digest} {...forDraft} />
      <input type="hidden" name={units} value={digestUnits(setting)} {...forDraft} />
    </>
  );
}
