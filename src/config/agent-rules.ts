import { findClosestName } from '../contract/closest-name.ts';
import { exceedsGlobLimits, GLOB_LIMITS } from '../judge/glob.ts';
import { findRulesFile, RULES_FILE } from '../judge/project.ts';
import { DEFAULT_RULES } from '../judge/rule-set.ts';
import type { RuleLine, RuleSet } from '../judge/rule-set.ts';
import { RULES } from '../judge/rules.ts';
import { quoteInvalidValue } from '../policy/plain-text.ts';
import { decodeTextFile } from './decode-text.ts';
import { readRegularFile, RefusedFile } from '../files/read-file.ts';
import { parseYaml } from './yaml.ts';

export { findRulesFile, RULES_FILE };

const LISTS = ['allow', 'deny', 'ask'] as const;
const SETTINGS = ['extends', 'mode', 'approvers', 'wait', ...LISTS];
const LINE_FIELDS = ['run', 'tool', 'write', 'because', 'irreversible'];
const MAX_FILE_BYTES = 200_000;
const SECONDS: Readonly<Record<string, number>> = { s: 1, m: 60, h: 3600 };
const LONGEST_WAIT_SECONDS = 12 * 3600;

/**
 * Parses a rules file. Throws an Error with one line per mistake: its position, and the nearest valid name if there is
 * one.
 */
export function parseCodingAgentRules(file: string, text: string): RuleSet {
  const yaml = parseYaml(file, text);
  const faults: string[] = [];
  const addFault = (segments: readonly (string | number)[], message: string): void => {
    faults.push(`${file}:${yaml.locate(segments)}: ${message}`);
  };
  const { value } = yaml;
  if (value === null || value === undefined) return DEFAULT_RULES;
  if (!isPlainObject(value))
    throw new Error(`${file}:1:1: the file must consist of named settings, such as the lists ${LISTS.join(', ')}`);

  for (const name of Object.keys(value)) {
    if (!SETTINGS.includes(name)) addFault([name], describeUnknownWord(name, SETTINGS));
  }
  const lines: RuleLine[] = [];
  // Rules keep the order of the file, because the first matching rule decides.
  for (const verdict of Object.keys(value).filter((name) => isRuleListName(name))) {
    const list = value[verdict] ?? [];
    if (!Array.isArray(list)) {
      addFault([verdict], `${verdict} must be a list`);
      continue;
    }
    for (const [index, entry] of (list as readonly unknown[]).entries()) {
      const line = parseRuleLineOrFault(verdict, entry);
      if (typeof line === 'string') addFault([verdict, index], line);
      else lines.push(line);
    }
  }
  if (value['extends'] === 'built-in') lines.push(...DEFAULT_RULES.lines);
  else if (value['extends'] !== undefined) addFault(['extends'], 'extends must be built-in');
  // An unreadable command could do anything, so it is denied unless the file has a line for it.
  if (!lines.some(({ text }) => text === 'unreadable'))
    lines.push({ verdict: 'deny', kind: 'rule', text: 'unreadable' });
  const { mode = 'enforce', approvers, wait = '5m' } = value;
  if (mode !== 'enforce' && mode !== 'shadow') addFault(['mode'], 'mode must be enforce or shadow');
  const waitSeconds = parseWaitSeconds(wait);
  if (waitSeconds === undefined)
    addFault(['wait'], 'wait must be a time such as 30s or 5m; more than 14m counts as 14m');
  const names = typeof approvers === 'string' ? [approvers] : approvers;
  const areNames = Array.isArray(names) && names.length > 0 && names.every((name) => typeof name === 'string');
  if (names !== undefined && !areNames) addFault(['approvers'], 'approvers must be a list of user IDs');
  if (faults.length > 0) throw new Error(faults.join('\n'));
  return {
    isShadow: mode === 'shadow',
    waitSeconds: waitSeconds ?? DEFAULT_RULES.waitSeconds,
    lines,
    ...(areNames ? { approvers: names } : {}),
  };
}

function isRuleListName(name: string): name is (typeof LISTS)[number] {
  return (LISTS as readonly string[]).includes(name);
}

function isPlainObject(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

function describeUnknownWord(unknownWord: string, allowedWords: readonly string[]): string {
  const closest = findClosestName(unknownWord, allowedWords);
  const hint = closest === undefined ? `valid are ${allowedWords.join(', ')}` : `did you mean ${closest}?`;
  return `"${unknownWord}" is unknown; ${hint}`;
}

function parseRuleLineOrFault(verdict: RuleLine['verdict'], entry: unknown): RuleLine | string {
  if (typeof entry === 'string') {
    if (Object.hasOwn(RULES, entry)) return { verdict, kind: 'rule', text: entry };
    const [, field, text] = /^(run|tool|write):(\S.*)$/s.exec(entry) ?? [];
    if (field !== undefined) return `"${field}:" needs a space after the colon: ${field}: ${text}`;
    // A single word with hyphens, or with a name similar to a rule's, is meant as the name of a rule, not as a program.
    const names = Object.keys(RULES);
    const isName =
      /^[a-z]+(?:-[a-z]+)+$/.test(entry) || (/^[a-z_-]+$/i.test(entry) && findClosestName(entry, names) !== undefined);
    return isName
      ? `${describeUnknownWord(entry, names)} (for a program with this name, write "run: ${entry}")`
      : (describeTooLongPattern('run', entry) ?? { verdict, kind: 'run', text: entry });
  }
  if (!isPlainObject(entry))
    return 'a line in allow, deny or ask must be a command, the name of a rule, or a field run, tool or write, such as run: git push';
  const unknown = Object.keys(entry).find((name) => !LINE_FIELDS.includes(name));
  if (unknown !== undefined) return describeUnknownWord(unknown, LINE_FIELDS);
  const kinds = (['run', 'tool', 'write'] as const).filter((kind) => entry[kind] !== undefined);
  const [kind] = kinds;
  const text = kind === undefined ? undefined : entry[kind];
  if (kind === undefined || kinds.length > 1 || typeof text !== 'string' || text.trim() === '') {
    return 'a line in allow, deny or ask must have exactly one of the fields run, tool and write, such as run: git push';
  }
  const { because, irreversible = false } = entry;
  if (typeof irreversible !== 'boolean') return 'the field "irreversible" must be true or false';
  if (because !== undefined && typeof because !== 'string')
    return 'the field "because" must be a text that explains the rule';
  return (
    describeTooLongPattern(kind, text) ?? {
      verdict,
      kind,
      text,
      ...(because === undefined ? {} : { because }),
      ...(irreversible && { isIrreversible: true }),
    }
  );
}

/** Returns a message for a pattern that would match nothing. */
function describeTooLongPattern(kind: RuleLine['kind'], text: string): string | undefined {
  const pattern = text.split(kind === 'run' ? /[\s|]+/ : '|').find(exceedsGlobLimits);
  return pattern === undefined
    ? undefined
    : `the pattern ${quoteInvalidValue(pattern)} is too long; use at most ${GLOB_LIMITS}`;
}

function parseWaitSeconds(value: unknown): number | undefined {
  const [, count, unit = ''] = /^(\d{1,5})([smh])$/.exec(String(value)) ?? [];
  const seconds = Number(count) * (SECONDS[unit] ?? Number.NaN);
  return seconds > 0 && seconds <= LONGEST_WAIT_SECONDS ? seconds : undefined;
}

interface RulesOrDefaultsAndFaults {
  readonly rules: RuleSet;
  /** The mistakes in the file. While it has any, the default rules apply. */
  readonly faults?: string;
}

// The server needs the same rules for each call of an agent.
const LAST_READ = new Map<string, RulesOrDefaultsAndFaults & { readonly text: string }>();

/** Returns the rules that apply in a folder, or the default rules if the file is missing or invalid. */
export function loadCodingAgentRules(folder: string): RulesOrDefaultsAndFaults {
  const file = findRulesFile(folder);
  if (file === undefined) return { rules: DEFAULT_RULES };
  try {
    const text = decodeTextFile(readRegularFile(file, MAX_FILE_BYTES));
    const last = LAST_READ.get(file);
    if (last?.text === text) return last;
    const loaded = { text, rules: parseCodingAgentRules(RULES_FILE, text) };
    LAST_READ.set(file, loaded);
    return loaded;
  } catch (error) {
    if (error instanceof RefusedFile)
      return { rules: DEFAULT_RULES, faults: `${file} ${error.message}; replace it with a text file of rules` };
    return { rules: DEFAULT_RULES, faults: error instanceof Error ? error.message : String(error) };
  }
}
