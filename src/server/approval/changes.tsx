import { isDeepStrictEqual } from 'node:util';
import { diffWordsWithSpace } from 'diff';
import type { Action } from '../../contract/action.ts';
import type { Json, JsonObject } from '../../contract/json.ts';
import { writePath } from '../../contract/value-path.ts';
import type { CallValues } from '../../judge/show.ts';
import { valuesText } from '../../policy/review/values-text.ts';
import { toLabel } from '../../values/label.ts';
import { isSimpleList } from '../../values/typed-value.ts';
import type { Html } from '../frame/icon.tsx';
import { Quote, escapeMisleadingCharacters } from '../frame/escape-text.tsx';
import { separateChangedRows, type ChangedRow } from './changed-rows.ts';
import { MOST_MARKS, type TextChange } from './changed-text.tsx';
import { listFieldsAt, type EditField } from './edit-fields.ts';
import { labelEditPath } from './edit-rows.ts';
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
  /** Set for a whole row of a list. */
  readonly row?: ChangedRow['is'];
}

/** Returns the changes of an approver. An amount also counts if only its currency has changed. */
export function listShownChanges(before: Action, after: Action, setting: EditSetting): Change[] {
  const names = Object.keys({ ...before.payload, ...after.payload });
  const asked = { ...setting, item: { ...setting.item, action: before } };
  const old = readValues(asked);
  const now = readValues({ item: { ...setting.item, action: after } });
  const { aligned, rows } = separateChangedRows(before.payload, after.payload);
  const inPlace = { ...now, input: { ...now.input, ...aligned } };
  const changes = names.flatMap((name) => {
    const [whole, ...members] = listFieldsAt([name], asked);
    const parts = members.filter(({ kind }) => kind !== 'row');
    const ownRows = rows.filter(({ list }) => list[0] === name);
    if (parts.length + ownRows.length > 0 && coversAllChanges(whole, parts, old, inPlace))
      return [
        ...parts.map((part) => compareField(part, old, inPlace)),
        ...ownRows.map((row) => describeRow(row, before.payload)),
      ];
    const formatted = parts.filter(({ shown }) => shown !== undefined);
    return [compareField(whole, old, now), ...formatted.map((part) => compareField(part, old, inPlace))];
  });
  return changes.filter(({ was, willBe }) => was !== willBe);
}

function compareField(field: EditField, old: CallValues, now: CallValues): Change {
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
}

function describeRow({ is, list, index, row }: ChangedRow, payload: JsonObject): Change {
  const lines = Object.entries(row).map(([name, value]) => valuesText({ [toLabel(name)]: value }));
  const text = lines.join('\n') || 'nothing';
  const common = { label: `${labelEditPath(payload, list)}, row ${index + 1}`, isFormatted: false, row: is };
  return is === 'removed'
    ? { ...common, was: text, willBe: '', isRemoved: true }
    : { ...common, was: '', willBe: text };
}

function listTypes(value: Json | undefined): string {
  return Array.isArray(value) ? `[${[...new Set(value.map((item) => typeof item))].join()}]` : typeof value;
}

/** A record is shown by its fields, unless they would hide a change, such as a new field. */
function coversAllChanges(whole: EditField, parts: readonly EditField[], old: CallValues, now: CallValues): boolean {
  let { input } = old;
  for (const part of parts) input = writePath(input, part.path, readField(part, now) ?? null) as JsonObject;
  return isDeepStrictEqual(readField(whole, { input }), readField(whole, now));
}

/** Shows the changes of an approver beside the proposed text. */
export function PayloadChanges({ before, after, by, setting }: ChangesProps): Html {
  return (
    <>
      {listShownChanges(before, after, setting).map(({ label: name, was, willBe, isFormatted, row }) => {
        if (row !== undefined)
          return (
            <div class="versions">
              <Quote who={`${name}, ${row} by ${by}`}>
                <pre>
                  {row === 'removed' ? (
                    <del>{escapeMisleadingCharacters(was)}</del>
                  ) : (
                    <ins>{escapeMisleadingCharacters(willBe)}</ins>
                  )}
                </pre>
              </Quote>
            </div>
          );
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
