import { canCopy } from './copyable.ts';
import { toWellFormed } from './json.ts';
import { field, invoke, isObject, tryTo, type Fields } from './values.ts';

export function toArguments(input: unknown): Fields {
  return isObject(input) && !Array.isArray(input) ? input : { input };
}

/** Returns a copy, so that no function of the program can change the arguments of another. */
export function applyEdits(input: unknown, edits: Fields | undefined): unknown {
  if (edits === undefined) return copyArguments(input);
  return copyArguments(toArguments(input) === input ? { ...(input as Fields), ...edits } : edits['input']);
}

/** Copies arguments with their types, so that a program that reuses its object cannot change a judged call. */
export function copyArguments(input: unknown): unknown {
  const copies = new Map<object, object>();
  const copy = (value: unknown): unknown => {
    if (typeof value === 'string') return toWellFormed(value);
    if (!isObject(value)) return value;
    const prototype = Object.getPrototypeOf(value) as object | null;
    if (prototype === Date.prototype) return new Date(Number(value));
    if (copies.has(value) || !canCopy(value)) return copies.get(value) ?? value;
    const made = Object.setPrototypeOf(Array.isArray(value) ? [] : {}, prototype) as object;
    copies.set(value, made);
    for (const name of Reflect.ownKeys(value)) {
      const own = Object.getOwnPropertyDescriptor(value, name) ?? {};
      // JSON shows only these members. Others, such as a hidden connection, stay shared.
      const isShown = typeof name === 'string' && own.enumerable === true;
      const shown = isShown && { value: copy(value[name]), enumerable: true, writable: true, configurable: true };
      Object.defineProperty(made, isShown ? toWellFormed(name) : name, shown || own);
    }
    return made;
  };
  // Arguments that are nested too deeply are refused when they are sent.
  return tryTo(() => copy(input)) ?? input;
}

export async function checkEdits(
  call: { input: unknown; schema?: unknown },
  edits?: Fields,
): Promise<string | undefined> {
  if (edits === undefined || toArguments(call.input) !== call.input) return undefined;
  const { issues = [] } = await validate(call.schema, JSON.parse(JSON.stringify(applyEdits(call.input, edits))));
  // The other arguments are parsed already, and may no longer look like input.
  const issue = issues.find(
    ({ path: [step] = [] }) => step === undefined || ((field(step, 'key') ?? step) as PropertyKey) in edits,
  );
  return issue && `an approver's changes ${JSON.stringify(edits)} are invalid: ${issue.message}.`;
}

export interface Validation {
  readonly value?: unknown;
  readonly issues?: readonly { readonly message: string; readonly path?: readonly unknown[] | undefined }[];
}

/** Takes a Standard Schema, or a record of them. Other schemas accept everything. */
export async function validate(schema: unknown, value: unknown): Promise<Validation> {
  const standard = field(schema, '~standard');
  if (isObject(standard)) return (await invoke(standard, 'validate', value)) as Validation;
  const shape = Object.entries(isObject(schema) ? schema : {});
  if (!isObject(schema) || !shape.every(([, each]) => isObject(field(each, '~standard')))) return { value };
  const parsed: Fields = {};
  const issues = [];
  for (const [name, each] of shape) {
    const result = await validate(each, field(value, name));
    parsed[name] = result.value;
    issues.push(...(result.issues ?? []).map(({ message }) => ({ message, path: [name] })));
  }
  return issues.length === 0 ? { value: parsed } : { issues };
}
