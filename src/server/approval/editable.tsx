import type { PropsWithChildren } from 'hono/jsx';
import { escapeMisleadingCharacters } from '../frame/escape-text.tsx';
import type { FieldError } from '../frame/field-error.tsx';
import type { Html } from '../frame/icon.tsx';
import type { FormEdits } from './form-edits.ts';

/** The id of the form that approves. Fields in the action refer to it, because they are outside of the form. */
export const DECIDE_FORM = 'decide';

/** The fields that the viewer may edit, with the text that they typed before an error or a preview. */
export interface EditableFields extends FormEdits {
  /** The address that reads the form without deciding. */
  readonly previewPath: string;
  readonly error: FieldError | undefined;
}

interface EditableProps {
  readonly name: string;
  readonly edits: EditableFields | undefined;
}

/** Shows a value of the payload, with a field to edit it if the viewer may change it. */
export function ValueWithOptionalEditField({ name, edits, children }: PropsWithChildren<EditableProps>): Html {
  const field = edits?.fields.find((each) => each.name === name);
  if (edits === undefined || field === undefined) return <>{children}</>;
  const { before, kind, unit, hint } = field;
  const text = edits.typed.get(name) ?? before;
  const error = edits.error?.field === `edit.${name}` ? edits.error : undefined;
  const note = error === undefined ? edits.notes.get(name) : { text: error.text, isProblem: true };
  const isShort = kind !== 'text' && kind !== 'json';
  const noteId = `note-${edits.fields.indexOf(field)}`;
  return (
    <div class="editable">
      <div class="editable-shown">{children}</div>
      <details open={text !== before || note !== undefined}>
        <summary class="link">Edit</summary>
        <div class="editable-line">
          <div class="editable-field">
            {/* In an input, Enter would approve. */}
            <textarea
              form={DECIDE_FORM}
              name={`edit.${name}`}
              aria-label={field.label}
              autofocus={error !== undefined}
              aria-describedby={noteId}
              aria-invalid={note?.isProblem === true ? 'true' : undefined}
              rows={Math.min(Math.max(text.split('\n').length, isShort ? 1 : 2), 16)}
              inputmode={kind === 'money' && !before.startsWith('-') ? 'decimal' : undefined}
              autocomplete="off"
              data-before={before}
              data-kind={kind}
            >
              {/* Browsers drop one line break at the beginning. */}
              {`\n${text}`}
            </textarea>
          </div>
          {unit !== undefined && <span>{unit}</span>}
        </div>
        {hint !== undefined && <p class="small">{hint}</p>}
        <p class={note?.isProblem === true ? 'edit-note danger' : 'edit-note'} id={noteId} aria-live="polite">
          {escapeMisleadingCharacters(note?.text ?? '')}
        </p>
        {kind !== 'text' && (
          <noscript>
            <button class="link" form={DECIDE_FORM} formaction={edits.previewPath} formnovalidate>
              Show the result
            </button>
          </noscript>
        )}
        <button class="link" type="reset" form={DECIDE_FORM}>
          Undo changes
        </button>
      </details>
    </div>
  );
}
