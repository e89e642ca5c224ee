import { digestOf } from '../../contract/canonical.ts';
import { isCalendarDay } from '../../contract/date.ts';
import type { Json } from '../../contract/json.ts';
import type { InputSpec, Pipeline } from '../../contract/run/pipeline.ts';
import { truncate } from '../../contract/text.ts';
import { matchesGlob } from '../standing-approval/target-pattern.ts';
import { isRecord } from '../../values/own-value.ts';
import { renderTemplate } from './template.ts';

export type RunIdentity = { readonly id: string; readonly requester: string };

const TYPES: Readonly<Record<InputSpec['type'], { readonly name: string; readonly has: (value: Json) => boolean }>> = {
  string: { name: 'a string', has: (value) => typeof value === 'string' },
  number: { name: 'a number', has: (value) => typeof value === 'number' },
  integer: { name: 'an integer', has: Number.isSafeInteger },
  date: { name: 'a date such as 2026-12-31', has: (value) => typeof value === 'string' && isCalendarDay(value) },
  boolean: { name: 'a boolean', has: (value) => typeof value === 'boolean' },
  path: { name: 'a path', has: (value) => typeof value === 'string' && value !== '' },
  list: { name: 'a list', has: Array.isArray },
  object: { name: 'an object', has: isRecord },
};

// Texts such as `report.*`, `[urgent] *` and `C:\data\*` are ordinary patterns.
const REGEX_SIGNS = [
  /^\/?\^|[\])}+]\$\/?$/, // anchors
  /\\[dws](?:[+{]|\\[dws]|$)|\\\./, // \d+ and \.
  /\[\^?\w*\w-\w[^\]]*\][+*{]|\[\^?(?:a-z|A-Z|0-9)/, // [a-f]+
  /\([^()]*\|[^()]*\)|\.\+|\.\{\d/, // (a|b) and .+
];

export type InputValidationResult =
  | { readonly ok: true; readonly inputs: { [name: string]: Json } }
  | { readonly ok: false; readonly name: string; readonly message: string };

/**
 * Checks the given inputs against the pipeline and adds defaults. Defaults may use `{{run.id}}` and
 * `{{run.requester}}`. Given inputs are never treated as templates.
 */
export function resolveInputs(
  pipeline: Pipeline,
  givenInputs: { readonly [name: string]: Json },
  run: RunIdentity,
): InputValidationResult {
  const declared = pipeline.inputs;
  const inputs: { [name: string]: Json } = {};
  for (const name of Object.keys(givenInputs)) {
    if (!Object.hasOwn(declared, name)) {
      const known = Object.keys(declared).join(', ') || 'none';
      return { ok: false, name, message: `the input is not declared by the pipeline; declared: ${known}` };
    }
  }
  for (const [name, spec] of Object.entries(declared)) {
    const isGiven = Object.hasOwn(givenInputs, name);
    const chosen = isGiven ? givenInputs[name] : getFallback(spec);
    if (chosen === undefined) {
      return { ok: false, name, message: `the input is missing; set it with --input ${name}=...` };
    }
    try {
      inputs[name] = requireValidValueWithDefaults(
        spec,
        isGiven || typeof chosen !== 'string' ? chosen : renderTemplate(chosen, { run: { ...run } }),
      );
    } catch (error) {
      if (!(error instanceof InvalidValue)) throw error;
      return { ok: false, name, message: error.message };
    }
  }
  return { ok: true, inputs };
}

export function isRequiredInput(spec: InputSpec): boolean {
  return getFallback(spec) === undefined;
}

/** Returns the value of an input that a run leaves out, or undefined if it's required. */
function getFallback({ default: value, optional }: InputSpec): Json | undefined {
  if (value !== undefined) return value;
  return optional === true ? null : undefined;
}

/** Returns why a pattern can't do what its author expects, or undefined. */
export function explainRegexPattern(pattern: string): string | undefined {
  if (!REGEX_SIGNS.some((sign) => sign.test(pattern))) return undefined;
  return `the pattern ${pattern} looks like a regular expression, but only * and ** have a meaning in it; write a pattern such as INV-*, or use choices or the type date or integer`;
}

/**
 * Returns why a default is invalid, or undefined. If it contains a template, only its type can be checked before the
 * run.
 */
export function validateDefault(spec: InputSpec): string | undefined {
  const { type, default: value } = spec;
  if (value === undefined) return undefined;
  try {
    requireValidValueWithDefaults(typeof value === 'string' && value.includes('{{') ? { type } : spec, value);
    return undefined;
  } catch (error) {
    if (!(error instanceof InvalidValue)) throw error;
    return error.message;
  }
}

/**
 * Returns a value with the defaults of its missing fields. Throws {@link InvalidValue} with the location:
 * `[2].path must be a string`.
 */
function requireValidValueWithDefaults(spec: InputSpec, value: Json, place = ''): Json {
  const { type, choices, pattern, entries, fields } = spec;
  // A repeated run passes the inputs of the first one, including those that were left out.
  const isEmptyList = type === 'list' && Array.isArray(value) && value.length === 0;
  if (spec.optional === true && (value === null || isEmptyList)) return type === 'list' ? [] : null;
  // Before `optional`, this default was the way to leave out an object.
  if (type === 'object' && value === null && spec.default === null) return null;
  const subject = place === '' ? 'the value' : place;
  const refuse = (requirement: string): never => {
    throw new InvalidValue(`${requirement}, given ${truncate(JSON.stringify(value), 100)}`);
  };
  if (!TYPES[type].has(value)) refuse(`${subject} must be ${TYPES[type].name}`);
  if (choices !== undefined && !choices.some((choice) => digestOf(choice) === digestOf(value))) {
    refuse(`${subject} must be one of ${choices.map((choice) => JSON.stringify(choice)).join(', ')}`);
  }
  if (pattern !== undefined && typeof value === 'string' && !matchesGlob(pattern, value)) {
    const mistake = explainRegexPattern(pattern);
    if (mistake !== undefined) throw new InvalidValue(mistake);
    refuse(`${subject} must match the pattern ${pattern}`);
  }
  if (Array.isArray(value)) {
    return entries === undefined
      ? value
      : value.map((entry, index) => requireValidValueWithDefaults(entries, entry, `${place}[${index}]`));
  }
  if (typeof value !== 'object' || value === null || fields === undefined) return value;
  const joinInputPath = (name: string): string => (place === '' ? name : `${place}.${name}`);
  const unknown = Object.keys(value).find((name) => !Object.hasOwn(fields, name));
  if (unknown !== undefined) {
    const known = Object.keys(fields).join(', ');
    throw new InvalidValue(`field ${joinInputPath(unknown)} is not declared by the pipeline; declared: ${known}`);
  }
  const members = Object.entries(fields).map(([name, its]) => {
    const member = Object.hasOwn(value, name) ? value[name] : getFallback(its);
    if (member === undefined) throw new InvalidValue(`${joinInputPath(name)} is missing`);
    return [name, requireValidValueWithDefaults(its, member, joinInputPath(name))] as const;
  });
  return Object.fromEntries(members);
}

/** Applies `change` to all paths in a value, with their location. Other values stay unchanged. */
export function mapPathsInInputValue(
  { type, entries, fields = {} }: InputSpec,
  value: Json,
  change: (path: string, at: readonly (string | number)[]) => string,
  at: readonly (string | number)[] = [],
): Json {
  if (type === 'path') return typeof value === 'string' && value !== '' ? change(value, at) : value;
  if (Array.isArray(value)) {
    return entries === undefined
      ? value
      : value.map((entry, index) => mapPathsInInputValue(entries, entry, change, [...at, index]));
  }
  if (typeof value !== 'object' || value === null) return value;
  const members = Object.entries(value).map(([name, member]) => {
    const its = Object.hasOwn(fields, name) ? fields[name] : undefined;
    return [name, its === undefined ? member : mapPathsInInputValue(its, member, change, [...at, name])] as const;
  });
  return Object.fromEntries(members);
}

class InvalidValue extends Error {}
