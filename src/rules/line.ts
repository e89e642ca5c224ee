import { findClosestName } from '../contract/closest-name.ts';
import { DURATION_EXAMPLES, parseDurationToSeconds } from '../contract/duration.ts';
import { omitUndefined } from '../contract/omit-undefined.ts';
import { exceedsGlobLimits, GLOB_LIMITS } from '../contract/glob.ts';
import {
  MAX_BUDGET,
  toApprovers,
  type Budget,
  type FactPath,
  type LineTerms,
  type RuleLine,
} from '../judge/rule-line.ts';
import { RULES } from '../judge/rules.ts';
import { quoteInvalidValue } from '../policy/plain-text.ts';
import { inferExpressionType, listPaths } from '../policy/run/condition.ts';
import { ANYTHING } from '../policy/run/template-context.ts';
import { listPlaceholders, validateTemplate } from '../policy/run/template.ts';

type Fields = Readonly<Record<string, unknown>>;

const KINDS = ['run', 'tool', 'write', 'rule'] as const;
const TERMS = ['approvers', 'quorum', 'deadline', 'editable'];
const LINE_FIELDS = [...KINDS, 'because', 'irreversible', 'title', 'when', 'budget', ...TERMS];
const BUDGET_FIELDS = ['sum', 'max', 'per'];
const MAX_DAYS = 366;

/** A mistake in a line of a rules file. `path` leads from the line to the faulty field. */
export class LineFault extends Error {
  readonly path: readonly string[];

  constructor(message: string, ...path: string[]) {
    super(message);
    this.path = path;
  }
}

/** Parses one entry of allow, deny or ask. `approvers` are those of the file. Throws {@link LineFault}. */
export function parseRuleLine(verdict: RuleLine['verdict'], entry: unknown, approvers?: readonly string[]): RuleLine {
  if (typeof entry === 'string') return parseShortLine(verdict, entry);
  if (!isPlainObject(entry)) {
    throw new LineFault(
      'a line in allow, deny or ask must be a command, the name of a rule, or a field run, tool or write, such as run: git push',
    );
  }
  const unknown = Object.keys(entry).find((name) => !LINE_FIELDS.includes(name));
  if (unknown !== undefined) throw new LineFault(describeUnknownWord(unknown, LINE_FIELDS));
  const [kind, second] = KINDS.filter((each) => entry[each] !== undefined);
  const text = kind === undefined ? undefined : readPattern(kind, entry[kind]);
  if (kind === undefined || second !== undefined || typeof text !== 'string' || text.trim() === '') {
    throw new LineFault(
      'a line in allow, deny or ask must have exactly one of the fields run, tool, write and rule, such as run: git push',
    );
  }
  if (kind === 'rule' && !Object.hasOwn(RULES, text))
    throw new LineFault(describeUnknownWord(text, Object.keys(RULES)), kind);
  checkPatternLength(kind, text);
  const { because, irreversible, title } = entry;
  if (irreversible !== undefined && typeof irreversible !== 'boolean')
    throw new LineFault('the field "irreversible" must be true or false');
  if (because !== undefined && typeof because !== 'string')
    throw new LineFault('the field "because" must be a text that explains the rule');
  checkFieldsApply(verdict, kind, entry);
  const when = entry['when'] === undefined ? undefined : parseExpression(entry['when'], ['when']);
  const budget = entry['budget'] === undefined ? undefined : parseBudget(entry['budget']);
  return {
    verdict,
    kind,
    text,
    ...omitUndefined({
      because,
      isIrreversible: irreversible,
      title: title === undefined ? undefined : parseTitle(title),
      when,
      budget,
      facts: findFacts(kind, [when, budget?.sum]),
      terms: TERMS.some((name) => name in entry) ? parseTerms(entry, approvers) : undefined,
    }),
  };
}

/** Reads `tool: [pay, refund]` as `pay|refund`. */
function readPattern(kind: RuleLine['kind'], value: unknown): unknown {
  return Array.isArray(value) && (kind === 'tool' || kind === 'write') ? parseNames(value)?.join('|') : value;
}

function parseShortLine(verdict: RuleLine['verdict'], entry: string): RuleLine {
  if (Object.hasOwn(RULES, entry)) return { verdict, kind: 'rule', text: entry };
  const [, field, text] = /^(run|tool|write):(\S.*)$/s.exec(entry) ?? [];
  if (field !== undefined) throw new LineFault(`"${field}:" needs a space after the colon: ${field}: ${text}`);
  // A single word with hyphens, or with a name similar to a rule's, is meant as the name of a rule, not as a program.
  const names = Object.keys(RULES);
  if (/^[a-z]+(?:-[a-z]+)+$/.test(entry) || (/^[a-z_-]+$/i.test(entry) && findClosestName(entry, names) !== undefined))
    throw new LineFault(`${describeUnknownWord(entry, names)} (for a program with this name, write "run: ${entry}")`);
  checkPatternLength('run', entry);
  const isBare = verdict !== 'allow' && /^(?=.*\p{L})\S+$/u.test(entry);
  return { verdict, kind: 'run', text: entry, ...(isBare && { isBare }) };
}

/** Rejects a pattern that would match nothing. */
function checkPatternLength(kind: RuleLine['kind'], text: string): void {
  const pattern = text.split(kind === 'run' ? /[\s|]+/ : '|').find(exceedsGlobLimits);
  if (pattern !== undefined)
    throw new LineFault(`the pattern ${quoteInvalidValue(pattern)} is too long; use at most ${GLOB_LIMITS}`);
}

/** Rejects fields that would have no effect. */
function checkFieldsApply(verdict: RuleLine['verdict'], kind: RuleLine['kind'], entry: Fields): void {
  if ('budget' in entry && (verdict !== 'allow' || kind === 'rule'))
    throw new LineFault('"budget" belongs to a line in allow with run, tool or write', 'budget');
  const term = TERMS.find((name) => name in entry);
  if (term !== undefined && verdict !== 'ask' && !('budget' in entry))
    throw new LineFault(`"${term}" has no effect here; it belongs to a line in ask, or to one with a budget`, term);
  if ('title' in entry && verdict === 'deny')
    throw new LineFault('"title" names a request, so it belongs to a line in ask or allow; use "because"', 'title');
  if ('editable' in entry && kind !== 'tool')
    throw new LineFault('"editable" belongs to a line with tool, since it names arguments of a tool', 'editable');
}

function parseTitle(value: unknown): string {
  if (typeof value !== 'string' || value.trim() === '')
    throw new LineFault(`"title" must be a text, such as 'Refund {{ input.amount }}'`, 'title');
  if (listPlaceholders(value).some((name) => /^context\b/.test(name)))
    throw new LineFault(
      '"title" cannot read context, because notifications and the ledger show it; use input',
      'title',
    );
  if (listPlaceholders(value).includes('')) throw new LineFault('"title" has {{ }} without a name', 'title');
  const fault = validateTemplate(value, { input: ANYTHING, tool: '' });
  if (fault !== undefined)
    throw new LineFault(`"title" is invalid: ${fault.replace('run.id', 'input.amount')}`, 'title');
  return value.trim();
}

function findFacts(kind: RuleLine['kind'], expressions: readonly (string | undefined)[]): FactPath[] | undefined {
  const paths = expressions.flatMap((each) => (each === undefined ? [] : listPaths(each, 'context')));
  if (paths.length > 0 && kind !== 'tool')
    throw new LineFault('only a line with tool can read context, because only governed tools send facts');
  return paths.length === 0 ? undefined : paths;
}

const EXPRESSIONS = {
  when: { example: 'input.amount > 100', result: 'true or false', types: ['bool', 'dyn'] },
  sum: { example: 'input.amount', result: 'a number', types: ['int', 'double', 'dyn'] },
};

function parseExpression(value: unknown, path: ['when'] | ['budget', 'sum']): string {
  const field = path[1] ?? 'when';
  const { example, result, types } = EXPRESSIONS[field];
  if (typeof value !== 'string' || value.trim() === '')
    throw new LineFault(`"${field}" must be an expression on input or context, such as ${example}`, ...path);
  const typed = inferExpressionType(value, { input: ANYTHING, context: ANYTHING });
  if (!typed.ok) throw new LineFault(`"${field}" is invalid: ${typed.message}`, ...path);
  if (!types.includes(typed.type))
    throw new LineFault(`"${field}" must return ${result}, but returns a ${typed.type}`, ...path);
  return value.trim();
}

function parseBudget(value: unknown): Budget {
  if (!isPlainObject(value))
    throw new LineFault('"budget" must have the form { sum: input.amount, max: 500, per: 24h }', 'budget');
  const unknown = Object.keys(value).find((name) => !BUDGET_FIELDS.includes(name));
  if (unknown !== undefined) throw new LineFault(describeUnknownWord(unknown, BUDGET_FIELDS), 'budget', unknown);
  const { sum, max, per } = value;
  if (typeof max !== 'number' || !(max > 0 && max <= MAX_BUDGET))
    throw new LineFault(`"max" must be a number above 0 and at most ${MAX_BUDGET}`, 'budget', 'max');
  return {
    ...(sum !== undefined && { sum: parseExpression(sum, ['budget', 'sum']) }),
    max,
    per: String(per),
    seconds: parseSeconds(per, 'budget', 'per'),
  };
}

function parseSeconds(value: unknown, ...path: string[]): number {
  const seconds = typeof value === 'string' ? parseDurationToSeconds(value) : undefined;
  if (seconds !== undefined && seconds > 0 && seconds <= MAX_DAYS * 86_400) return seconds;
  throw new LineFault(`"${path.at(-1)}" must be ${DURATION_EXAMPLES}, at most ${MAX_DAYS}d`, ...path);
}

function parseTerms(entry: Fields, fileApprovers: readonly string[] | undefined): LineTerms {
  const { quorum, deadline } = entry;
  const [approvers, editable] = [parseNames(entry['approvers']), parseNames(entry['editable'])];
  if ('approvers' in entry && !approvers?.every((name) => /^(?!group:\s*$)\S/.test(name)))
    throw new LineFault('"approvers" must be a list of user IDs and groups, such as [ana, group:finance]', 'approvers');
  if ('editable' in entry && editable === undefined)
    throw new LineFault('"editable" must be a list of names of arguments, such as [amount]', 'editable');
  return omitUndefined({
    approvers: approvers && toApprovers(approvers),
    quorum: quorum === undefined ? undefined : parseQuorum(quorum, approvers ?? fileApprovers),
    timeoutSeconds: deadline === undefined ? undefined : parseSeconds(deadline, 'deadline'),
    editable,
  });
}

function parseQuorum(value: unknown, approvers: readonly string[] | undefined): number {
  if (typeof value !== 'number' || !Number.isInteger(value) || value < 1)
    throw new LineFault('"quorum" must be a whole number from 1', 'quorum');
  const hasGroup = toApprovers(approvers ?? []).some((each) => 'group' in each);
  if (!hasGroup && value > Math.max(new Set(approvers).size, 1))
    throw new LineFault(`"quorum" is ${value}, but "approvers" names fewer people; add people or a group`, 'quorum');
  return value;
}

/** Returns a list of at least one name. The brackets around it may be missing. */
export function parseNames(value: unknown): string[] | undefined {
  const names: unknown =
    typeof value === 'string'
      ? value
          .split(',')
          .map((name) => name.trim())
          .filter((name) => name !== '')
      : value;
  return Array.isArray(names) && names.length > 0 && names.every((name) => typeof name === 'string')
    ? names
    : undefined;
}

export function isPlainObject(value: unknown): value is Fields {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

export function describeUnknownWord(unknownWord: string, allowedWords: readonly string[]): string {
  const closest = findClosestName(unknownWord, allowedWords);
  const hint = closest === undefined ? `valid are ${allowedWords.join(', ')}` : `did you mean ${closest}?`;
  return `"${unknownWord}" is unknown; ${hint}`;
}
