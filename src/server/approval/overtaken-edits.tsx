import { escapeMisleadingCharacters } from '../frame/escape-text.tsx';
import type { Html } from '../frame/icon.tsx';
import type { OvertakenEdit } from './typed-texts.ts';

/** Repeats the edits that weren't applied, so that they can be typed again. The script adds those of a draft. */
export function OvertakenEdits({ edits }: { edits: readonly OvertakenEdit[] }): Html {
  return (
    <div class="overtaken-edits" hidden={edits.length === 0}>
      <b>These values have changed since you edited them, so your edits weren't applied. You had entered:</b>
      {edits.map(({ label, text }) => (
        <p>{escapeMisleadingCharacters(`${label}: ${text}`)}</p>
      ))}
    </div>
  );
}
