import { isMcpKind } from '../../contract/dispatch/kinds.ts';
import type { ConfiguredKinds } from '../../contract/rules.ts';
import { parseYaml } from '../../files/yaml.ts';
import { findMissedKinds, type MissedKind } from '../../judge/kind-rules.ts';
import { CONVERTED_HEADING, type LoadedRules, type RuleSet } from '../../judge/loaded-rules.ts';
import { nameSome } from '../../values/plain-text.ts';
import { isEmptyRulesFile, RULES_FILE } from '../file.ts';
import { checkKindFields } from './lint-fields.ts';
import { checkActivityNames, checkKind, checkKindSpelling, checkRunFacts } from './lint-kinds.ts';
import { lintApprovers, lintRules, type Finding, type KnownNames } from './lint.ts';

const CONVERTED =
  'these rules had no version, so Mandate converted them, and some calls may now be denied or need approval; add "version: 2" to your file, check it, and run: mandate apply FILE';

/** Returns all warnings about a valid rules file. Set `known.kinds.fields` only if it governs the actions of runs. */
export function lintRulesFile(loaded: LoadedRules, known: KnownNames): Finding[] {
  if (loaded.faults !== undefined) return [];
  const findings = [...lintText(loaded, known.kinds), ...lintRules(loaded.rules, known)];
  const missed = known.kinds?.fields === undefined ? [] : findMissedKinds(loaded.rules, known.kinds);
  return sortByLine(omitLines(findings, missed));
}

/** Returns the warnings about the rules for actions that don't depend on past calls or on the people in the database. */
export function lintActionRules(loaded: LoadedRules, kinds: ConfiguredKinds): Finding[] {
  if (loaded.faults !== undefined || kinds.ruled.length === 0) return [];
  const { fields = {} } = kinds;
  const unknown = loaded.rules.lines.flatMap((rule) =>
    [
      ...checkActivityNames(rule, kinds),
      ...checkKindSpelling(rule, kinds),
      ...checkKindFields(rule, fields, new Map(), loaded.rules.factSources),
      ...checkRunFacts(rule, loaded.rules, kinds),
    ].map((message) => ({
      line: rule.line,
      message,
    })),
  );
  const approvers = lintApprovers(loaded.rules, { people: [], groups: [] });
  const missed = findMissedKinds(loaded.rules, kinds);
  return sortByLine([
    ...lintText(loaded, { ...kinds, fields }),
    ...omitLines(unknown, missed),
    ...listRefusals(loaded, kinds),
    ...approvers,
  ]);
}

/** Returns the errors that only show with the kinds of the runs. Set `used` to leave out those about other kinds. */
export function listKindFaults(
  file: string,
  { rules }: LoadedRules,
  kinds: ConfiguredKinds,
  used?: readonly string[],
): string[] {
  const missed = findMissedKinds(rules, kinds).filter(({ kind }) => used?.includes(kind) ?? true);
  return missed.map((each) => formatRuleFinding(file, each));
}

function listRefusals({ rules }: LoadedRules, kinds: ConfiguredKinds): Finding[] {
  return findMissedKinds(rules, kinds).map(({ kind, line, message }) => ({
    line,
    message: `${kind} will be refused, because ${message}`,
  }));
}

/** A rule with an error needs no warning about the same thing. */
function omitLines(findings: readonly Finding[], missed: readonly MissedKind[]): Finding[] {
  return findings.filter(({ line }) => !missed.some((each) => each.line === line));
}

/** Returns a warning for each rule that names one of these kinds without governing it. */
export function warnAboutKinds(
  file: string,
  { rules }: LoadedRules,
  names: readonly string[],
  kinds: ConfiguredKinds,
): string[] {
  return findUngovernedKinds(rules, names, kinds).map((each) => formatRuleFinding(file, each));
}

function findUngovernedKinds({ lines }: RuleSet, names: readonly string[], kinds: ConfiguredKinds): Finding[] {
  return lines.flatMap((rule) =>
    names.flatMap((name) => checkKind(rule, name, kinds) ?? []).map((message) => ({ line: rule.line, message })),
  );
}

/** Returns what will go wrong with the actions of the kinds in `used` under this file, including an invalid one. */
export function warnAboutActionRules(
  file: string,
  loaded: LoadedRules,
  used: readonly string[],
  kinds: ConfiguredKinds,
): string[] {
  const ruled = used.filter((kind) => kinds.ruled.includes(kind));
  if (loaded.faults !== undefined) {
    const faults = loaded.faults.replaceAll('\n', '; ');
    return ruled.length === 0 ? [] : [`${nameSome(ruled, 5)} will be refused until the rules are fixed: ${faults}`];
  }
  const findings = ruled.length === 0 ? listRefusals(loaded, kinds) : lintActionRules(loaded, kinds);
  const ungoverned = omitLines(findUngovernedKinds(loaded.rules, used, kinds), findMissedKinds(loaded.rules, kinds));
  return [...ungoverned, ...findings].map((each) => formatRuleFinding(file, each));
}

export function formatRuleFinding(file: string, { line, message }: Finding): string {
  return `${file}${line === undefined ? '' : `:${line}`}: ${message}`;
}

function lintText(loaded: LoadedRules, kinds: ConfiguredKinds | undefined): Finding[] {
  if (loaded.text === undefined) return [];
  if (loaded.text.startsWith(CONVERTED_HEADING)) return [{ line: undefined, message: CONVERTED }];
  if (!isEmptyRulesFile(loaded)) return parseYaml(RULES_FILE, loaded.text).listWarnings('rules');
  // MCP tools are under the rules without being listed.
  const listed = kinds?.ruled.filter((kind) => !isMcpKind(kind) && !kinds.implied?.includes(kind)) ?? [];
  if (kinds?.fields === undefined || listed.length === 0) return [];
  const message = `the file is empty, but rules.kinds lists ${listed.join(', ')}; restore its rules, or remove rules.kinds from the configuration file`;
  return [{ line: undefined, message }];
}

function sortByLine(findings: readonly Finding[]): Finding[] {
  return findings.toSorted((one, other) => (one.line ?? 0) - (other.line ?? 0));
}
