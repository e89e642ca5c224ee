import { escapeMisleadingCharacters } from '../frame/escape-text.tsx';
import type { Html } from '../frame/icon.tsx';

/** An error that is shown next to its field, and nowhere else. */
export interface FieldError {
  /** The name in the form, such as `reason` or `edit.amount`. */
  readonly field: string;
  readonly text: string;
}

const ERROR_ID = 'field-error';

/** Returns the attributes that tie a field to its error. The focus scrolls it into view. */
export function markInvalid(field: string, error: FieldError | undefined): Record<string, string | boolean> {
  return error?.field === field ? { 'aria-invalid': 'true', 'aria-describedby': ERROR_ID, autofocus: true } : {};
}

export function FieldErrorText({ field, error }: { field: string; error: FieldError | undefined }): Html {
  if (error?.field !== field) return <></>;
  return (
    <span class="edit-note danger" id={ERROR_ID}>
      {escapeMisleadingCharacters(error.text)}
    </span>
  );
}
