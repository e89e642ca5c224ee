import { isRecord } from '../values/own-value.ts';
import type { JsonObject } from '../contract/json.ts';
import { omitUndefined } from '../values/omit-undefined.ts';
import type { Permission } from '../judge/rules.ts';
import { isClientTool } from '../judge/tool-names.ts';
import { describeUnknownWord, LineFault, parseNames, type Fields } from './fields.ts';

/** One entry of `tests`: a call, and the verdict that the author of the file expects for it. */
export interface RuleTest {
  /** Its number in the rules file. */
  readonly line: number;
  readonly kind: (typeof KINDS)[number];
  /** The command, the name of the tool, or the path. */
  readonly text: string;
  readonly input: JsonObject;
  readonly context: JsonObject;
  readonly expect: Permission;
  readonly approvers?: readonly string[];
  /** The time of the call, in milliseconds. */
  readonly at?: number;
  readonly branch?: string;
  /** How often the call is made. `expect` is about the last one. */
  readonly times: number;
}

/** A server runs the tests of an applied file, and answers no call meanwhile. */
export const MAX_TESTS = 1_000;

/** Has an offset, because a local time is another moment on each machine. */
export const TIME_FORM = /^(\d{4}-\d\d-\d\d)[T ](\d\d:\d\d(?::\d\d(?:\.\d+)?)?) ?(Z|[+-]\d\d:?\d\d)$/;

const KINDS = ['run', 'tool', 'write', 'read'] as const;
const TEST_FIELDS = [...KINDS, 'input', 'context', 'expect', 'approvers', 'at', 'branch', 'times'];
const VERDICTS = ['allow', 'ask', 'deny'] as const;
const EXAMPLE = '{ run: git push, expect: ask }';

/** Parses one entry of `tests`. Throws {@link LineFault}. */
export function parseRuleTest(entry: unknown, line: number): RuleTest {
  if (!isRecord(entry)) throw new LineFault(`a test must have the form ${EXAMPLE}`);
  const unknown = Object.keys(entry).find((name) => !TEST_FIELDS.includes(name));
  if (unknown !== undefined) throw new LineFault(describeUnknownWord(unknown, TEST_FIELDS), unknown);
  const [kind, second] = KINDS.filter((each) => each in entry);
  if (kind === undefined || second !== undefined)
    throw new LineFault(`a test must have exactly one of the fields run, tool, write and read, such as ${EXAMPLE}`);
  const text = parseText(entry, kind);
  if (kind === 'tool') checkToolName(text, entry);
  const expect = VERDICTS.find((each) => each === entry['expect']);
  if (expect === undefined) throw new LineFault('a test needs "expect" with allow, ask or deny', 'expect');
  return {
    line,
    kind,
    text,
    input: parseValues(entry, 'input', kind),
    context: parseValues(entry, 'context', kind),
    expect,
    times: 'times' in entry ? parseTimes(entry['times']) : 1,
    ...omitUndefined({
      approvers: 'approvers' in entry ? parseApprovers(entry['approvers'], expect) : undefined,
      at: 'at' in entry ? parseTime(entry['at']) : undefined,
      branch: 'branch' in entry ? parseText(entry, 'branch') : undefined,
    }),
  };
}

function parseText(entry: Fields, field: string): string {
  const value = entry[field];
  if (typeof value === 'string' && value.trim() !== '') return value.trim();
  const advice = typeof value === 'number' || typeof value === 'boolean' ? '; put it in quotes' : '';
  throw new LineFault(`"${field}" in a test must be a non-empty string${advice}`, field);
}

function checkToolName(tool: string, entry: Fields): void {
  // Copied from a line, `shop/*` would test a tool with that very name.
  if (/[*?|,]/.test(tool))
    throw new LineFault('a test calls one tool, so "tool" must be a name, not a pattern', 'tool');
  if ('context' in entry && isClientTool(tool))
    throw new LineFault("a coding agent's call has no facts; for a wrapped server, write tool: SERVER/TOOL", 'context');
}

function parseValues(entry: Fields, field: 'input' | 'context', kind: RuleTest['kind']): JsonObject {
  if (!(field in entry)) return {};
  if (kind !== 'tool') throw new LineFault(`"${field}" only works in a test with "tool"`, field);
  const value = entry[field] ?? {};
  if (!isRecord(value))
    throw new LineFault(`"${field}" must map names to values, such as { order: A-1, amount: 40 }`, field);
  // YAML reads { amount:40 } as a name without a value, and { amount: 1,000 } as two entries.
  const broken = Object.keys(value).find((name) => value[name] === null && /:|^\d+(?:\.\d+)?$/.test(name));
  if (broken !== undefined) {
    const advice = broken.includes(':') ? 'put a space after the colon' : 'write numbers without a comma';
    throw new LineFault(`YAML reads "${broken}" as a name without a value; ${advice}`, field, broken);
  }
  try {
    return JSON.parse(JSON.stringify(value)) as JsonObject;
  } catch {
    throw new LineFault(`"${field}" contains itself through an alias`, field);
  }
}

function parseTimes(value: unknown): number {
  if (typeof value === 'number' && Number.isInteger(value) && value >= 1) return value;
  throw new LineFault('"times" must be a positive integer', 'times');
}

function parseApprovers(value: unknown, expect: Permission): string[] {
  if (expect !== 'ask') throw new LineFault('"approvers" only works in a test with expect: ask', 'approvers');
  const names = parseNames(value);
  if (names !== undefined) return names;
  throw new LineFault('"approvers" must be a list of user IDs and groups, such as [ana, group:finance]', 'approvers');
}

function parseTime(value: unknown): number {
  const [, day = '', time, offset] = (typeof value === 'string' && TIME_FORM.exec(value)) || [];
  const parsed = Date.parse(`${day}T${time}${offset}`);
  // JavaScript reads February 30 as a day in March.
  if (!Number.isNaN(parsed) && new Date(day).toISOString().startsWith(day)) return parsed;
  throw new LineFault('"at" must be a date with a time and an offset or Z, such as 2030-12-24T18:00+01:00', 'at');
}
