import type { Command } from 'commander';
import { readAtPath } from '../../contract/value-path.ts';
import { readNamedValue, resolveEditPath } from '../../policy/approval/edit-paths.ts';
import { isRecord } from '../../values/own-value.ts';
import type { Action } from '../../contract/action.ts';
import { digestOf } from '../../contract/canonical.ts';
import type { Json, JsonObject } from '../../contract/json.ts';
import { InvalidJson, parseStrictJsonInput } from '../../contract/strict-json.ts';
import { previewEditedAction } from '../../policy/approval/decide.ts';
import { escapeControls, quoteInvalidValue } from '../../values/plain-text.ts';
import { parseTypedNumber, type Typed } from '../../values/typed-number.ts';
import { findRecipientList, isSimpleList, parseTypedBoolean, parseTypedList } from '../../values/typed-value.ts';
import { usageError } from '../errors.ts';
import { createRepeatableOption } from '../repeatable-option.ts';

// Normal text does not start like this.
const BEGINS_AS_JSON = /^\s*[[{"]/;

/** Adds the option `--edit`. `format` describes how {@link parseEditOptions} reads its values. */
export function addEditOption(command: Command, format: string): Command {
  return command.addOption(
    createRepeatableOption('--edit <field=value>', `change a field of the payload before approving; ${format}`),
  );
}

/**
 * Returns the changed fields with their new values, or undefined without changes. Valid JSON is read as JSON, and
 * anything else as the type of the value in `payload`. Text is only replaced by JSON that starts with a quote, a bracket
 * or a brace.
 */
export function parseEditOptions(
  editOptions: readonly string[] = [],
  payload: JsonObject = {},
): JsonObject | undefined {
  if (editOptions.length === 0) return undefined;
  const edits = splitEditOptions(editOptions).map(([field, text]) => {
    const parsed = parseFieldValue(field, text, payload);
    if ('value' in parsed) return [field, parsed.value];
    throw usageError(`--edit ${escapeControls(field)}: ${parsed.problem}`, { field: 'edit', given: text });
  });
  // fromEntries also works for a field named __proto__.
  return Object.fromEntries(edits) as JsonObject;
}

/** Returns each option's field and text. */
export function splitEditOptions(editOptions: readonly string[] = []): [string, string][] {
  const edits = editOptions.map(splitEditOption);
  const names = edits.map(([name]) => name);
  const twice = names.find((name, index) => names.indexOf(name) !== index);
  if (twice !== undefined)
    throw usageError(`--edit changes the field "${twice}" twice. Keep only one of the two changes.`, {
      field: 'edit',
      given: twice,
    });
  return edits;
}

/** An edited action and its changes. */
interface Edit {
  readonly digest: string;
  readonly action: Action;
  readonly changes: Readonly<Record<string, Change>>;
}

interface Change {
  readonly before?: Json | undefined;
  readonly after?: Json | undefined;
}

export function previewEdit(action: Action, edits: JsonObject): Edit {
  const edited = previewEditedAction(action, edits);
  const changes = Object.fromEntries(
    Object.entries(edits).map(([field, after]) => [field, { before: readNamedValue(action.payload, field), after }]),
  );
  return { digest: digestOf(edited), action: edited, changes };
}

function splitEditOption(text: string): [string, string] {
  const at = text.indexOf('=');
  const field = text.slice(0, Math.max(at, 0));
  if (field.trim() === '')
    throw usageError(
      `--edit ${quoteInvalidValue(text)} is not a change. Use FIELD=VALUE, for example: --edit title="Good morning"`,
      { field: 'edit', given: text },
    );
  return [field, text.slice(at + 1)];
}

function parseFieldValue(field: string, text: string, payload: JsonObject): Typed<unknown> {
  const found = resolveEditPath(payload, field);
  const path = 'path' in found ? found.path : [field];
  const before =
    readAtPath(payload, path) ?? findRecipientList(path.at(-1) ?? '', readAtPath(payload, path.slice(0, -1)));
  if (typeof before === 'string' && !BEGINS_AS_JSON.test(text)) return { value: text };
  // `52.000` is ambiguous, but scripts may rely on it being JSON for a top-level field.
  if (field.includes('.') && !Object.hasOwn(payload, field) && /^\s*-?\d+\.\d{3}\s*$/.test(text))
    return parseTypedNumber(text, typeof before === 'number' ? before : 0);
  try {
    return { value: parseStrictJsonInput(text) };
  } catch (error) {
    if (!(error instanceof InvalidJson)) throw error;
    const isJson = error.cause === undefined;
    if (isJson) return { problem: `${error.message}.` };
    if (typeof before === 'string') return { value: text };
    // A typing error must not turn JSON into text.
    return BEGINS_AS_JSON.test(text) ? { problem: `invalid JSON: ${error.message}.` } : parseLike(before, text);
  }
}

function parseLike(before: Json | undefined, text: string): Typed<unknown> {
  if (typeof before === 'number') return parseTypedNumber(text, before);
  if (typeof before === 'boolean') return parseTypedBoolean(text);
  if (isRecord(before))
    return { problem: 'This is a record. Edit one of its fields by path, or give the record as JSON.' };
  if (!Array.isArray(before)) return { value: text };
  if (!isSimpleList(before)) return { problem: 'Give this list as JSON, or edit one of its items by path.' };
  const parsed = parseTypedList(text, before);
  const maySplit = !text.includes('\n') && 'value' in parsed && parsed.value.some((item) => /[,;]/.test(String(item)));
  return maySplit
    ? { problem: `${quoteInvalidValue(text)} could be one item or several. Use JSON, like ["a", "b"].` }
    : parsed;
}
