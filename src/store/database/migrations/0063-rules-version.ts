import { createHash } from 'node:crypto';
import { isDeepStrictEqual } from 'node:util';
import { sql, type Migration } from 'kysely';
import { parse, stringify } from 'yaml';
import { CONVERTED_HEADING } from '../../../judge/loaded-rules.ts';

// In rules without `version`, an earlier rule was an exception to later ones. In version 2, an `allow` rule overrides
// any `ask` rule that it's provably a special case of, so adding the version alone could let calls skip their approval.

/** Always true, and no other condition implies it, so nothing is a special case of a rule that has it. */
const NO_EXCEPTIONS = "'overridden' != 'never'";

const KINDS = ['run', 'tool', 'write', 'read', 'rule'] as const;
const BUILT_IN_NAME = /^(?:[a-z]+(?:-[a-z]+)+|unreadable|publish|deploy|merge)$/;
const BARE_WORD = /^(?=.*\p{L})[^\s(]+$/u;
const FILE_PERMISSION = /^(?:grep|(?:notebook|multi)?(?:read|write|edit))\(/i;
const HOME = /(?:~|\$HOME|\$\{HOME\})\//g;

type Patterns = string | readonly string[];
type Rule = Partial<Record<(typeof KINDS)[number] | 'except' | 'approvers', Patterns>> & { readonly when?: string };
type RulesFile = Partial<Record<'allow' | 'ask' | 'deny', readonly (string | Rule)[] | null>> & {
  readonly version?: number;
  readonly approvers?: Patterns;
};

/** Points each source that can judge from its stored text at a converted copy. Hooks always read a project's file. */
export const rulesVersion: Migration = {
  async up(db) {
    const stored = await sql<{ version: string; text: string }>`select version, text from rule_versions
      where version in (select version from rule_sources where kind != 'project')`.execute(db);
    for (const original of stored.rows) {
      const converted = convertRules(JSON.parse(original.text) as string);
      if (converted === undefined) continue;
      const { version, text } = converted;
      await sql`insert into rule_versions (version, text) values (${version}, ${JSON.stringify(text)})
        on conflict do nothing`.execute(db);
      await sql`update rule_sources set version = ${version}, revision = revision + 1
        where version = ${original.version} and kind != 'project'`.execute(db);
    }
  },
};

/** Returns rules of version 2 that are at least as strict. Returns undefined if the text is empty or has a version. */
export function convertRules(original: string): { readonly version: string; readonly text: string } | undefined {
  // The parser fails on lines that end with only a carriage return, and on indentation after a byte order mark.
  const yaml = original.replace(/^\uFEFF/, '').replaceAll(/\r\n?/g, '\n');
  const file = parse(yaml, { merge: true, stringKeys: true, logLevel: 'error' }) as RulesFile | null;
  if (file === null || file.version !== undefined) return undefined;

  const allowing = (file.allow ?? []).map((entry) => (typeof entry === 'string' ? expand(entry) : entry));
  const lists = Object.keys(file);
  const isAskFirst = allowing.length > 0 && lists.indexOf('ask') < lists.indexOf('allow');
  const asking = file.ask ?? [];
  const ask = asking.flatMap((entry, index) => {
    const later = [...asking.slice(index + 1).flatMap(splitBareWord), ...allowing.slice(isAskFirst ? 0 : 1)];
    return rewrite(entry, (rule) => {
      const named = keepApprovers(rule, later, file);
      return matchAnyFolder(isAskFirst || mayNarrowAllow(rule, allowing) ? forbidExceptions(named) : named);
    });
  });
  const allow = allowing.flatMap((rule, index) => {
    const named = 'budget' in rule ? keepApprovers(rule, allowing.slice(index + 1), file) : rule;
    return ignoreHome(named) ?? [];
  });
  const deny = (file.deny ?? []).flatMap((entry) => rewrite(entry, matchAnyFolder));

  const converted = { version: 2, ...file, allow, ask, deny };
  const body = stringify(converted, {
    defaultStringType: 'QUOTE_DOUBLE',
    defaultKeyType: 'PLAIN',
    lineWidth: 0,
    // A text with a hundred aliases would be invalid.
    aliasDuplicateObjects: false,
  });
  const text = `${CONVERTED_HEADING}${toDigest(original)}\n${body}`;
  return { version: toDigest(text), text };
}

function expand(entry: string): Rule {
  return BUILT_IN_NAME.test(entry) ? { rule: entry } : { run: entry };
}

/** Keeps an entry as it's written if nothing changes, because `tool: bash` matches more than a bare `bash`. */
function rewrite(entry: string | Rule, change: (rule: Rule) => Rule): (string | Rule)[] {
  const rules = splitBareWord(entry);
  const changed = rules.map(change);
  return isDeepStrictEqual(changed, rules) ? [entry] : changed;
}

/** Under `deny` and `ask`, a bare word names both a program and a tool. */
function splitBareWord(entry: string | Rule): Rule[] {
  if (typeof entry !== 'string') return [entry];
  const rule = expand(entry);
  return rule.run !== undefined && BARE_WORD.test(entry) ? [rule, { tool: entry }] : [rule];
}

/** The approvers of a later rule would otherwise take the place of the file's. */
function keepApprovers(rule: Rule, later: readonly Rule[], { approvers }: RulesFile): Rule {
  const hasRivals = later.some((each) => each.approvers !== undefined);
  return hasRivals && approvers !== undefined ? { approvers, ...rule } : rule;
}

function forbidExceptions(rule: Rule): Rule {
  if (rule.when === undefined) return { ...rule, when: NO_EXCEPTIONS };
  // A comment would swallow the closing parenthesis.
  const when = rule.when.includes('//') ? `${rule.when}\n` : rule.when;
  return { ...rule, when: `(${when}) && ${NO_EXCEPTIONS}` };
}

/** An `ask` rule also applied if it was a special case of the first matching `allow` rule, whatever else matched. */
function mayNarrowAllow(asking: Rule, allowing: readonly Rule[]): boolean {
  return allowing.some((first, index) => {
    const hasLifter = first.except !== undefined || allowing.slice(index + 1).some((later) => mayCover(first, later));
    return hasLifter && mayCover(first, asking);
  });
}

/** Returns false only if an `allow` rule clearly doesn't match all calls of another rule. */
function mayCover(wide: Rule, narrow: Rule): boolean {
  if (wide.when !== undefined && narrow.when === undefined) return false;
  if (narrow.rule !== undefined) return wide.tool !== undefined || wide.run !== undefined;
  if (wide.tool !== undefined && narrow.tool === undefined) return /\*|\?|[A-Z]|shell|bash|exec/.test(toPattern(wide));
  const text = toPattern(narrow).toLowerCase();
  const pattern = toPattern(wide).toLowerCase();
  const words = wide.run === undefined ? [pattern.replaceAll(',', '|')] : pattern.split(/\s+/);
  const isInText = (choice: string): boolean =>
    choice.split(/\[.*?\]|mcp__|[^a-z\d]/).every((part) => text.includes(part));
  return words.every((word) => word.split('|').some(isInText));
}

/** Under `deny` and `ask`, `~/` stood for any folder. In their exceptions, it matched nothing. */
function matchAnyFolder({ except, ...rule }: Rule): Rule {
  const kind = findFileKind(rule);
  if (kind === undefined) return { ...rule, ...(except !== undefined && { except }) };
  const exceptions = omitHome(except);
  return {
    ...rule,
    [kind]: toPattern(rule).replaceAll(HOME, ''),
    ...(exceptions.length > 0 && { except: exceptions }),
  };
}

/** Under `allow`, it's the reverse. Returns undefined if nothing is left of the rule. */
function ignoreHome(rule: Rule): Rule | undefined {
  const kind = findFileKind(rule);
  if (kind === undefined) return rule;
  const patterns = omitHome(rule[kind]);
  if (patterns.length === 0) return undefined;
  const except = [rule.except ?? []].flat().map((each) => each.replaceAll(HOME, ''));
  return { ...rule, [kind]: patterns.join('|'), ...(except.length > 0 && { except }) };
}

function omitHome(patterns: Patterns = []): string[] {
  const choices = [patterns].flat().flatMap((each) => each.split('|'));
  return choices.filter((each) => each.search(HOME) === -1);
}

function findFileKind(rule: Rule): (typeof KINDS)[number] | undefined {
  const kinds = FILE_PERMISSION.test(toPattern(rule)) ? KINDS : (['read', 'write'] as const);
  return kinds.find((kind) => rule[kind] !== undefined);
}

function toPattern(rule: Rule): string {
  return KINDS.flatMap((kind) => rule[kind] ?? []).join('|');
}

function toDigest(text: string): string {
  return createHash('sha256').update(text).digest('hex');
}
