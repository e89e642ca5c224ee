import type { Command } from 'commander';
import { ownValue } from '../../values/own-value.ts';
import type { Action } from '../../contract/action.ts';
import { digestOf } from '../../contract/canonical.ts';
import type { Json, JsonObject } from '../../contract/json.ts';
import { InvalidJson, parseStrictJsonInput } from '../../contract/strict-json.ts';
import { applyEditsToPayload } from '../../policy/approval/decide.ts';
import { escapeControls, quoteInvalidValue } from '../../values/plain-text.ts';
import { explainCents } from '../../values/typed-money.ts';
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
 * Returns the changed fields with their new values, or undefined without changes. Valid JSON is read as JSON. Fields
 * that are text in `payload` stay text, unless the value starts with a quote, a bracket or a brace.
 */
export function parseEditOptions(
  editOptions: readonly string[] = [],
  payload: JsonObject = {},
): JsonObject | undefined {
  if (editOptions.length === 0) return undefined;
  const edits = editOptions.map((text) => parseEditOption(text, payload));
  const names = edits.map(([name]) => name);
  const twice = names.find((name, index) => names.indexOf(name) !== index);
  if (twice !== undefined)
    throw usageError(`--edit changes the field "${twice}" twice. Keep only one of the two changes.`, {
      field: 'edit',
      given: twice,
    });
  // fromEntries also works for a field named __proto__.
  return Object.fromEntries(edits) as JsonObject;
}

/** Refuses `amount=100.00` for a tool that counts cents. Mandate would get the number 100, and the tool would pay 1.00. */
export function refuseDecimalCents(editOptions: readonly string[] = [], inCents: readonly string[] = []): void {
  for (const text of editOptions) {
    const field = text.slice(0, text.indexOf('='));
    const value = text.slice(field.length + 1).trim();
    if (!inCents.includes(field) || !/^-?\d+\.0+$/.test(value)) continue;
    throw usageError(`--edit ${escapeControls(field)}: ${value} has decimals. ${explainCents(undefined)}`, {
      field: 'edit',
      given: text,
    });
  }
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
  const edited = applyEditsToPayload(action, edits);
  const changes = Object.fromEntries(
    Object.entries(edits).map(([field, after]) => [field, { before: ownValue(action.payload, field), after }]),
  );
  return { digest: digestOf(edited), action: edited, changes };
}

function parseEditOption(text: string, payload: JsonObject): [string, unknown] {
  const at = text.indexOf('=');
  const field = text.slice(0, Math.max(at, 0));
  if (field.trim() === '')
    throw usageError(
      `--edit ${quoteInvalidValue(text)} is not a change. Use FIELD=VALUE, for example: --edit title="Good morning"`,
      { field: 'edit', given: text },
    );
  const value = text.slice(at + 1);
  if (typeof payload[field] === 'string' && !BEGINS_AS_JSON.test(value)) return [field, value];
  return [field, parseFieldValue(field, value)];
}

function parseFieldValue(field: string, text: string): unknown {
  try {
    return parseStrictJsonInput(text);
  } catch (error) {
    if (!(error instanceof InvalidJson)) throw error;
    // A typing error must not turn JSON into text.
    const isJson = error.cause === undefined;
    if (!isJson && !BEGINS_AS_JSON.test(text)) return text;
    throw usageError(`--edit ${field}: ${isJson ? '' : 'invalid JSON: '}${error.message}.`, {
      field: 'edit',
      given: text,
      cause: error,
    });
  }
}
