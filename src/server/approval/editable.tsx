import type { PropsWithChildren } from 'hono/jsx';
import { ALLOWED_FOR } from '../../contract/agent/agent-call.ts';
import type { JsonObject } from '../../contract/json.ts';
import { readAtPath } from '../../contract/value-path.ts';
import type { OldValue } from '../../judge/display/shown-values.ts';
import { isWithinPath, type EditPath } from '../../policy/approval/edit-paths.ts';
import { escapeMisleadingCharacters } from '../frame/escape-text.tsx';
import type { FieldError } from '../frame/field-error.tsx';
import type { Html } from '../frame/icon.tsx';
import type { EditField } from './edit-fields.ts';
import type { FormEdits } from './form-edits.ts';
import { findOldMember } from './old-values.ts';
import { FormattedValue, ValueRows } from './value-rows.tsx';
import { labelMember, type Pair } from './values.tsx';

/** The id of the form that approves. Fields in the action refer to it, because they are outside of the form. */
export const DECIDE_FORM = 'decide';

/** The fields that the viewer may edit, with the text that they typed before an error or a preview. */
export interface EditableFields extends FormEdits {
  readonly payload: JsonObject;
  /** The address that reads the form without deciding. */
  readonly previewPath: string;
  readonly error: FieldError | undefined;
}

interface EditableProps {
  readonly path: EditPath;
  readonly edits: EditableFields | undefined;
  readonly was?: OldValue | undefined;
}

/** Shows a value of the payload, with fields for whatever the viewer may change in it. */
export function EditableValue({ path, edits, was, children }: PropsWithChildren<EditableProps>): Html {
  const within = edits?.fields.filter((field) => isWithinPath(field.path, path)) ?? [];
  if (edits === undefined || within.length === 0) return <>{children}</>;
  const own = within.find((field) => field.path.length === path.length);
  const parts = within.filter((field) => field !== own);
  if (own !== undefined && parts.length === 0)
    return (
      <FieldEditor field={own} edits={edits}>
        {children}
      </FieldEditor>
    );

  const value = readAtPath(edits.payload, path) ?? {};
  const names = new Set([...Object.keys(value), ...parts.flatMap((field) => field.path[path.length] ?? [])]);
  const pairs = [...names].map((name): Pair => [
    labelMember(value, name),
    <EditableMember path={[...path, name]} edits={edits} was={findOldMember(was, value, name)} />,
  ]);
  return (
    <>
      <ValueRows pairs={pairs} />
      {own && <FieldEditor field={own} edits={edits} />}
    </>
  );
}

/** Shows the editable arguments that the agent has left out. */
export function OmittedArguments({ edits }: Pick<EditableProps, 'edits'>): Html {
  if (edits === undefined) return <></>;
  const omitted = edits.fields.filter(
    ({ name, path }) => path.length === 1 && name !== ALLOWED_FOR && !Object.hasOwn(edits.payload, name),
  );
  return <ValueRows pairs={omitted.map(({ label, path }) => [label, <EditableMember path={path} edits={edits} />])} />;
}

function EditableMember({ path, edits, was }: EditableProps & { edits: EditableFields }): Html {
  const value = readAtPath(edits.payload, path);
  return (
    <EditableValue path={path} edits={edits} was={was}>
      {value === undefined ? <small>Not set</small> : <FormattedValue shown={{ label: '', value, was }} />}
    </EditableValue>
  );
}

function FieldEditor({ field, edits, children }: PropsWithChildren<{ field: EditField; edits: EditableFields }>): Html {
  const { name, before, kind, unit, hint } = field;
  const text = edits.typed.get(name) ?? before;
  const error = edits.error?.field === `edit.${name}` ? edits.error : undefined;
  const note = error === undefined ? edits.notes.get(name) : { text: error.text, isProblem: true };
  const isShort = ['money', 'date', 'word'].includes(kind);
  const noteId = `note-${Buffer.from(name).toString('base64url')}`;
  return (
    <div class="editable">
      <div class="editable-shown">{children}</div>
      <details open={text !== before || note !== undefined}>
        <summary class="link">{kind === 'json' ? 'Edit as JSON' : 'Edit'}</summary>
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
