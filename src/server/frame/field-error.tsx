import { escapeMisleadingCharacters } from './escape-text.tsx';
import type { Html } from './icon.tsx';

/** An error that is shown next to its field, and nowhere else. */
export interface FieldError {
  /** The name in the form, such as `reason` or `edit.amount`. */
  readonly field: string;
  readonly text: string;
}

// A page shows at most one such error.
const ERROR_ID = 'field-error';

/** The attributes of the field that an `InvalidFieldNote` follows. */
export const INVALID_FIELD = { 'aria-invalid': 'true', 'aria-describedby': ERROR_ID, autofocus: true } as const;

export function InvalidFieldNote({ text }: { text: string | undefined }): Html {
  if (text === undefined) return <></>;
  return (
    <p class="danger" id={ERROR_ID} role="alert">
      {escapeMisleadingCharacters(text)}
    </p>
  );
}
