import type { PropsWithChildren } from 'hono/jsx';
import type { InboxItem } from '../../contract/approval/request.ts';
import type { Json } from '../../contract/json.ts';
import type { Html } from '../frame/icon.tsx';

/** The id of the form that approves. Fields in the action refer to it, because they are outside of the form. */
export const DECIDE_FORM = 'decide';

/** The members of the payload that the viewer may edit. */
export interface EditableFields {
  readonly names: readonly string[];
  /** Text that the viewer typed before an error, by name. */
  readonly typed: Readonly<Record<string, string>>;
}

/** Returns the text of a form field: JSON, except for strings. */
export function formatFieldValue(value: Json | undefined): string {
  return typeof value === 'string' ? value : JSON.stringify(value ?? null, null, 2);
}

interface EditableProps {
  readonly name: string;
  readonly value: Json | undefined;
  readonly edits: EditableFields | undefined;
  /** Explains how to write the value. */
  readonly hint?: string | undefined;
}

/** Shows a member of the payload, with a field to edit it if the viewer may change it. */
export function ValueWithOptionalEditField({
  name,
  value,
  edits,
  hint,
  children,
}: PropsWithChildren<EditableProps>): Html {
  if (edits?.names.includes(name) !== true) return <>{children}</>;
  const before = formatFieldValue(value);
  const text = edits.typed[name] ?? before;
  return (
    <div class="editable">
      <div class="editable-shown">{children}</div>
      <details open={text !== before}>
        <summary class="link">Edit</summary>
        <div class="editable-field">
          <textarea
            form={DECIDE_FORM}
            name={`edit.${name}`}
            aria-label={name}
            rows={Math.min(Math.max(text.split('\n').length, typeof value === 'number' ? 1 : 2), 16)}
            autocomplete="off"
            data-before={before}
          >
            {/* Browsers drop one line break at the beginning. */}
            {`\n${text}`}
          </textarea>
        </div>
        {hint !== undefined && <p class="small">{hint}</p>}
        <button class="link" type="reset" form={DECIDE_FORM}>
          Undo changes
        </button>
      </details>
    </div>
  );
}

/** Returns the editable members of a request, with the text from the form. */
export function readEditable({ editable }: InboxItem, form: Readonly<Record<string, unknown>> = {}): EditableFields {
  const typed = editable.flatMap((name) => {
    const text = form[`edit.${name}`];
    return typeof text === 'string' ? [[name, text.replaceAll('\r\n', '\n')]] : [];
  });
  return { names: editable, typed: Object.fromEntries(typed) as Record<string, string> };
}
