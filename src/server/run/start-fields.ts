import { isCalendarDay } from '../../contract/date.ts';
import type { Json, JsonObject } from '../../contract/json.ts';
import type { InputSpec, Pipeline } from '../../contract/run/pipeline.ts';
import { ownValue } from '../../values/own-value.ts';
import { parseTypedDigits, parseTypedNumber, toExactNumber, type Typed } from '../../values/typed-number.ts';
import { parseJson } from '../approval/value-editors.ts';
import type { FieldError } from '../frame/field-error.tsx';

/** An input of a pipeline as a field of the form that starts it. */
export interface StartField {
  readonly input: string;
  /** The name in the form, which is also the path of the input's faults. */
  readonly name: string;
  readonly spec: InputSpec;
  /** What was typed, or else the default. */
  readonly text: string;
  readonly choices: readonly Choice[] | undefined;
}

interface Choice {
  /** What the form sends. */
  readonly text: string;
  readonly label: string;
  readonly value: Json;
}

export function listStartFields({ inputs }: Pipeline, form: Readonly<Record<string, unknown>> = {}): StartField[] {
  return Object.entries(inputs).map(([input, spec]) => {
    const name = `inputs.${input}`;
    const sent = ownValue(form, name);
    const text = typeof sent === 'string' ? sent.replaceAll('\r\n', '\n') : formatDefault(spec);
    const values = listChoices(spec);
    const choices = values?.map((value) => ({ value, text: JSON.stringify(value), label: labelChoice(value) }));
    return { input, name, spec, text, choices };
  });
}

/** Returns a form that is filled in with an earlier run's inputs, apart from those that each run computes. */
export function fillForm({ inputs }: Pipeline, earlier: JsonObject): Record<string, string> {
  const entries = Object.entries(inputs).flatMap(([input, spec]) => {
    const value = ownValue(earlier, input) ?? undefined;
    if (value === undefined || hasComputedDefault(spec)) return [];
    return [[`inputs.${input}`, formatValue(value, spec)] as const];
  });
  return Object.fromEntries(entries);
}

/** Returns the inputs, or the first field's error. Leaves out defaults and empty optional fields, which the run fills in. */
export function readStartFields(fields: readonly StartField[]): { inputs: JsonObject } | { error: FieldError } {
  const inputs: JsonObject = {};
  for (const field of fields.filter((each) => !keepsDefault(each))) {
    const typed = parseField(field);
    if ('problem' in typed) return { error: { field: field.name, text: typed.problem } };
    inputs[field.input] = typed.value;
  }
  return { inputs };
}

/** Only the run can fill in a default such as `{{run.id}}`, so its field starts empty. */
export function hasComputedDefault({ default: value }: InputSpec): boolean {
  return typeof value === 'string' && value.includes('{{');
}

function listChoices({ type, choices }: InputSpec): readonly Json[] | undefined {
  return choices ?? (type === 'boolean' ? [true, false] : undefined);
}

function labelChoice(value: Json): string {
  if (typeof value === 'boolean') return value ? 'Yes' : 'No';
  return typeof value === 'string' ? value : JSON.stringify(value);
}

function formatDefault(spec: InputSpec): string {
  const { default: value } = spec;
  return value === undefined || hasComputedDefault(spec) ? '' : formatValue(value, spec);
}

function formatValue(value: Json, spec: InputSpec): string {
  return typeof value === 'string' && listChoices(spec) === undefined ? value : JSON.stringify(value);
}

function keepsDefault({ spec, text }: StartField): boolean {
  if (spec.default === undefined) return spec.optional === true && text.trim() === '';
  return text === formatDefault(spec);
}

function parseField({ spec, text, choices }: StartField): Typed<Json> {
  if (choices !== undefined) return choices.find((each) => each.text === text) ?? { problem: 'Choose an option.' };
  const isText = spec.type === 'string' || spec.type === 'path';
  // A starter may clear a text's default.
  if (text.trim() === '' && !(isText && spec.default !== undefined)) return { problem: 'Fill in this field.' };
  if (isText) return { value: text };
  if (spec.type === 'number') return parseTypedNumber(text, typeof spec.default === 'number' ? spec.default : 0);
  if (spec.type === 'integer') return parseInteger(text);
  if (spec.type === 'date') return parseDate(text.trim());
  return parseJson(text);
}

function parseInteger(text: string): Typed<number> {
  const digits = parseTypedDigits(text, 0);
  if ('problem' in digits || digits.value.fraction !== '') return { problem: 'Type a whole number, such as 12.' };
  return toExactNumber(digits.value);
}

function parseDate(text: string): Typed<string> {
  return isCalendarDay(text) ? { value: text } : { problem: 'Enter a date that exists, such as 2026-12-31.' };
}
