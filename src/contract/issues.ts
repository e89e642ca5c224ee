import type { z } from 'zod';
import { findClosestName } from '../values/closest-name.ts';
import { replaceHiddenCharacters } from '../values/joiner.ts';
import { asText } from '../values/own-value.ts';
import { truncate } from '../values/truncate.ts';

type Issue = z.core.$ZodIssue;

const DEFAULT_MESSAGE = /^(?:Invalid (?:input|option)|Too small|Too big): expected /;

export interface Fault {
  /** The field as written in code: `stages[2].agent.tier`. */
  readonly path: string;
  readonly segments: readonly (string | number)[];
  readonly message: string;
  /** The approvers whom Mandate doesn't know, if too few people can decide without them. */
  readonly unknownApprovers?: readonly string[];
}

/** A fault, with what a caller needs in order to suggest a fix. */
export interface DetailedFault extends Fault {
  /** Set for an unknown field, which is `misspelled` if it resembles a known name. */
  readonly field?: 'unknown' | 'misspelled';
  /** Set for a value of the wrong type: the validator's name of the right one. */
  readonly expected?: string | undefined;
}

/**
 * Lists what is wrong with a value: the path, the requirement and the given value. `knownFieldNames` are known names,
 * suggested for a misspelled one.
 */
export function listFaults(error: z.ZodError, value: unknown, knownFieldNames: readonly string[] = []): Fault[] {
  return listDetailedFaults(error, value, knownFieldNames).map(toPlainFault);
}

export function toPlainFault({ path, segments, message }: Fault): Fault {
  return { path, segments, message };
}

export function listDetailedFaults(
  error: z.ZodError,
  value: unknown,
  knownFieldNames: readonly string[],
): DetailedFault[] {
  return error.issues.flatMap((issue) => toFaults(issue, { value, fields: knownFieldNames }, []));
}

// A longer list would scroll the first mistakes off the screen.
const MAX_FAULT_LINES = 50;

/** Joins the lines about the mistakes in a file, up to 50. */
export function joinFaultLines(file: string, lines: readonly string[]): string {
  const more = lines.length - MAX_FAULT_LINES;
  return [...lines.slice(0, MAX_FAULT_LINES), ...(more > 0 ? [`${file}: and ${more} more errors`] : [])].join('\n');
}

/** Describes a value's faults in one line, with the first five in full. */
export function summarizeIssues(error: z.ZodError, value: unknown): string {
  return summarizeFaults(listFaults(error, value));
}

export function summarizeFaults(faults: readonly Fault[]): string {
  const shown = faults.slice(0, 5).map(({ path, message }) => (path === '' ? message : `${path}: ${message}`));
  const more = faults.length > 5 ? [`and ${faults.length - 5} more`] : [];
  return [...shown, ...more].join('; ');
}

export function formatPath(segments: readonly (string | number)[]): string {
  return segments
    .map((segment, index) =>
      typeof segment === 'number' ? `[${segment}]` : `${index === 0 ? '' : '.'}${formatPathName(segment)}`,
    )
    .join('');
}

interface ValidatedValue {
  readonly value: unknown;
  readonly fields: readonly string[];
}

function toFaults(issue: Issue, judged: ValidatedValue, prefix: readonly PropertyKey[]): DetailedFault[] {
  const path = [...prefix, ...issue.path];
  // Of a union's branches, the one that matched furthest was probably meant.
  if (issue.code === 'invalid_union' && issue.errors.length > 0) {
    const nearest = issue.errors.reduce((a, b) => (maxPathLength(b) > maxPathLength(a) ? b : a));
    if (maxPathLength(nearest) > 0) return nearest.flatMap((inner) => toFaults(inner, judged, path));
  }
  if (issue.code === 'unrecognized_keys') {
    return issue.keys.map((key) => {
      const meant = findClosestName(key, judged.fields);
      const isMisplaced = meant === key;
      const message = isMisplaced
        ? 'unknown field in this section; move the field to the section that it belongs to'
        : describeUnknownField(meant);
      return {
        ...createFault([...path, key], message),
        field: meant === undefined || isMisplaced ? 'unknown' : 'misspelled',
      };
    });
  }
  // The value may be correct; only the name is not.
  if (issue.code === 'invalid_key') {
    return issue.issues.map(({ message }) => createFault(path, `${message}, given ${previewValue(path.at(-1))}`));
  }
  // The message already contains the value.
  if (issue.code === 'custom' && issue.params?.['isSentence'] === true) return [createFault(path, issue.message)];
  const given = getValueAt(judged.value, path);
  const words = describeRequirement(issue);
  if (given === undefined) return [createFault(path, `is missing; ${words}`)];
  // For a list that is too long, the length is more useful than its first entries.
  const shown = issue.code === 'too_big' && Array.isArray(given) ? given.length : given;
  const values = issue.code === 'invalid_value' ? issue.values.map(String) : [];
  const meant = typeof given === 'string' ? findClosestName(given, values) : undefined;
  const message = `${words}, given ${previewValue(shown)}${meant === undefined ? '' : `; did you mean ${meant}?`}`;
  return [{ ...createFault(path, message), expected: findExpectedType(issue) }];
}

function findExpectedType(issue: Issue): string | undefined {
  if (issue.code === 'invalid_union') return 'union';
  if (issue.code === 'custom') return asText(issue.params?.['expected']);
  // A schema's own message says more than the type does.
  return issue.code === 'invalid_type' && DEFAULT_MESSAGE.test(issue.message) ? issue.expected : undefined;
}

export function describeSchemaType(type: string): string {
  return TYPES[type] ?? `of the type ${type}`;
}

export function describeUnknownField(meant: string | undefined): string {
  return `unknown field; ${meant === undefined ? 'remove the field or correct its name' : `did you mean ${meant}?`}`;
}

/** Returns the schema's own message, or a plain one in place of the validator's default. */
function describeRequirement(issue: Issue): string {
  if (!DEFAULT_MESSAGE.test(issue.message)) return issue.message;
  switch (issue.code) {
    case 'invalid_type':
      return `must be ${describeSchemaType(issue.expected)}`;
    case 'invalid_value':
      return `must be ${issue.values.length > 1 ? 'one of ' : ''}${issue.values.join(', ')}`;
    case 'too_small':
      return `must ${describeSize(issue.origin, (issue.inclusive ?? true) ? 'at least' : 'more than', issue.minimum)}`;
    case 'too_big':
      return `must ${describeSize(issue.origin, (issue.inclusive ?? true) ? 'at most' : 'less than', issue.maximum)}`;
    default:
      return issue.message;
  }
}

const TYPES: Readonly<Partial<Record<string, string>>> = {
  string: 'text',
  number: 'a number',
  int: 'a whole number',
  boolean: 'true or false',
  array: 'a list',
  object: 'an object',
  record: 'an object',
  null: 'null',
};

function describeSize(origin: string, bound: string, count: number | bigint): string {
  if (origin === 'string') return `have ${bound} ${count} character${count === 1 ? '' : 's'}`;
  if (origin === 'array') return `have ${bound} ${count} entr${count === 1 ? 'y' : 'ies'}`;
  return `be ${bound} ${count}`;
}

export function createFault(path: readonly PropertyKey[], message: string): Fault {
  const segments = path.map((segment) => (typeof segment === 'number' ? segment : String(segment)));
  return { path: formatPath(segments), segments, message };
}

function maxPathLength(issues: readonly Issue[]): number {
  return Math.max(0, ...issues.map((issue) => issue.path.length));
}

export function getValueAt(value: unknown, path: readonly PropertyKey[]): unknown {
  let at = value;
  for (const segment of path) {
    if (typeof at !== 'object' || at === null || !Object.hasOwn(at, segment)) return undefined;
    at = (at as Record<PropertyKey, unknown>)[segment];
  }
  return at;
}

function formatPathName(segment: string): string {
  return /^\P{C}{0,60}$/u.test(segment) ? segment : previewValue(segment);
}

/** Shortens a value and escapes control characters, which could hide or reorder a message. */
function previewValue(value: unknown): string {
  const text = replaceHiddenCharacters(toJsonText(value), escapeCharacter);
  return text.length > 60 ? `${truncate(text, 57)}...` : text;
}

/** Never throws, even if the value is nested too deeply to serialize. */
function toJsonText(value: unknown): string {
  try {
    return JSON.stringify(value) ?? String(value);
  } catch {
    return 'a value that cannot be displayed';
  }
}

function escapeCharacter(character: string): string {
  return `\\u{${character.codePointAt(0)?.toString(16) ?? ''}}`;
}
