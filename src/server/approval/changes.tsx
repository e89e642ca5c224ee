import { isDeepStrictEqual } from 'node:util';
import { diffWordsWithSpace } from 'diff';
import type { Action } from '../../contract/action.ts';
import type { Json, JsonObject } from '../../contract/json.ts';
import { writePath } from '../../contract/value-path.ts';
import type { CallValues } from '../../judge/show.ts';
import { isSimpleList } from '../../values/typed-value.ts';
import type { Html } from '../frame/icon.tsx';
import { Quote, escapeMisleadingCharacters } from '../frame/escape-text.tsx';
import { MOST_MARKS, type TextChange } from './changed-text.tsx';
import { listFieldsAt, type EditField } from './edit-fields.ts';
import { readField } from './form-edits.ts';
import { readValues, type EditSetting } from './value-editors.ts';

interface ChangesProps {
  readonly before: Action;
  readonly after: Action;
  readonly by: string;
  readonly setting: EditSetting;
}

/** A changed value, as the page shows it. */
interface Change extends TextChange {
  readonly label: string;
  /** Set for an amount or a date. */
  readonly isFormatted: boolean;
}

/** Returns the changes of an approver. An amount also counts if only its currency has changed. */
export function listShownChanges(before: Action, after: Action, setting: EditSetting): Change[] {
  const names = Object.keys({ ...before.payload, ...after.payload });
  const asked = { ...setting, item: { ...setting.item, action: before } };
  const old = readValues(asked);
  const now = readValues({ item: { ...setting.item, action: after } });
  const fields = names.flatMap((name) => selectClearestFields(listFieldsAt([name], asked), old, now));
  const changes = fields.map((field): Change => {
    const isFormatted = field.kind === 'money' || field.kind === 'date';
    const [oldValue, newValue] = [readField(field, old), readField(field, now)];
    const was = oldValue === undefined ? '' : field.format(oldValue, old);
    const willBe = newValue === undefined ? '' : field.format(newValue, now);
    const common = { label: field.label, isFormatted, isRemoved: newValue === undefined };
    const isRetyped = !isFormatted && was !== '' && willBe !== '' && listTypes(oldValue) !== listTypes(newValue);
    // The page shows a time without its seconds, and "false" like false.
    if (was === willBe || isRetyped)
      return { ...common, was: JSON.stringify(oldValue) ?? '', willBe: JSON.stringify(newValue) ?? '' };
    return { ...common, was, willBe, isList: field.kind === 'list' && isSimpleList(newValue ?? []) };
  });
  return changes.filter(({ was, willBe }) => was !== willBe);
}

function listTypes(value: Json | undefined): string {
  return Array.isArray(value) ? `[${[...new Set(value.map((item) => typeof item))].join()}]` : typeof value;
}

/** Shows a record by its fields, unless they would hide a change, such as a new field. */
function selectClearestFields(
  [whole, ...parts]: [EditField, ...EditField[]],
  old: CallValues,
  now: CallValues,
): EditField[] {
  if (parts.length === 0) return [whole];
  let { input } = old;
  for (const part of parts) input = writePath(input, part.path, readField(part, now) ?? null) as JsonObject;
  const isComplete = isDeepStrictEqual(readField(whole, { input }), readField(whole, now));
  return isComplete ? parts : [whole, ...parts.filter(({ shown }) => shown !== undefined)];
}

/** Shows the changes of an approver beside the proposed text. */
export function PayloadChanges({ before, after, by, setting }: ChangesProps): Html {
  return (
    <>
      {listShownChanges(before, after, setting).map(({ label: name, was, willBe, isFormatted }) => {
        const parts = isFormatted
          ? replaceWhole(was, willBe)
          : diffWordsWithSpace(was, willBe, { maxEditLength: MOST_MARKS });
        return (
          <div class="versions">
            <Quote who={`${name}, changed by ${by}`}>
              <pre>
                {parts
                  ?.filter(({ removed }) => !removed)
                  .map(({ added, value }) =>
                    added ? <ins>{escapeMisleadingCharacters(value)}</ins> : escapeMisleadingCharacters(value),
                  ) ?? escapeMisleadingCharacters(willBe)}
              </pre>
            </Quote>
            <Quote who={`${name}, as requested`}>
              <pre>
                {parts
                  ?.filter(({ added }) => !added)
                  .map(({ removed, value }) =>
                    removed ? <del>{escapeMisleadingCharacters(value)}</del> : escapeMisleadingCharacters(value),
                  ) ?? escapeMisleadingCharacters(was)}
              </pre>
            </Quote>
          </div>
        );
      })}
    </>
  );
}

/** A mark on the 99 of 99.90 alone would be hard to read. */
function replaceWhole(was: string, willBe: string): { value: string; added: boolean; removed: boolean }[] {
  return [
    { value: was, added: false, removed: true },
    { value: willBe, added: true, removed: false },
  ];
}
