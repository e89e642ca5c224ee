import { BuiltInKind, isMcpKind } from '../../contract/dispatch/kinds.ts';
import { listGovernable, listServerReads, type ConfiguredKinds } from '../../contract/rules.ts';
import { listToolGlobs } from '../../contract/tool-name.ts';
import { explainUnreadableFact, findUnreadableFact, planRunFacts } from '../../judge/facts/plan.ts';
import { listFetchable } from '../../judge/facts/source.ts';
import type { RuleSet } from '../../judge/loaded-rules.ts';
import { findMeant } from '../../judge/meant-name.ts';
import { namesTool, type RuleLine } from '../../judge/rule-line.ts';
import { appliesTo } from './lint-fields.ts';

/** Returns the kinds that the rules don't govern. A tool can have a built-in kind's name, such as `git_push`. */
export function listUngovernedKinds({ ruled, unlisted }: ConfiguredKinds, seenTools: readonly string[]): string[] {
  const taken = [...ruled, ...unlisted, ...seenTools.map((tool) => tool.replace(/.*(?:\/|__|:)/s, ''))];
  return [...unlisted, ...BuiltInKind.options.filter((kind) => !taken.includes(kind))];
}

/** Returns a warning if a rule names a kind whose actions it doesn't govern. `*` names no kind in particular. */
export function checkKind(line: RuleLine, kind: string, kinds: ConfiguredKinds): string | undefined {
  if (listGovernable(kinds).includes(kind) || !namesTool(line, kind)) return undefined;
  const globs = listToolGlobs(line.text).filter((glob) => /[^*]/.test(glob));
  const problem = `this rule doesn't apply to ${kind} actions in runs`;
  if (kinds.unlisted.includes(kind)) {
    const isNamed = globs.some((text) => namesTool({ ...line, text }, kind));
    return isNamed ? `${problem}; add ${kind} to rules.kinds in the configuration file` : undefined;
  }
  return BuiltInKind.safeParse(kind).success && globs.includes(kind)
    ? `${problem}, and built-in kinds can't be listed in rules.kinds; restrict them in the pipeline or with approval rules`
    : undefined;
}

/** Returns a warning for each name in a rule that nearly matches a kind or a read of the runs. */
export function checkKindSpelling(line: RuleLine, kinds: ConfiguredKinds): string[] {
  const { ruled, unlisted } = kinds;
  if (line.kind !== 'tool') return [];
  const spellings = ruled.flatMap((name) => [name, name.replace(/.*\//s, '')]);
  return listToolGlobs(line.text).flatMap((text) => {
    const isKnown = text.includes('*') || [...ruled, ...unlisted].some((kind) => namesTool({ ...line, text }, kind));
    const meant = isKnown || listKindsOfActivity(line, text, kinds).length > 0 ? undefined : findMeant(text, spellings);
    return meant === undefined ? [] : [`runs have no action or read "${text}"; did you mean ${meant}?`];
  });
}

/** Returns a warning for each name in an `allow` rule that is a kind's activity. A governed tool may have that name too. */
export function checkActivityNames(
  line: RuleLine,
  kinds: ConfiguredKinds,
  seenTools: readonly string[] = [],
): string[] {
  if (line.verdict !== 'allow') return [];
  return listToolGlobs(line.text).flatMap((text) => {
    const meant = listKindsOfActivity(line, text, kinds);
    if (meant.length === 0 || seenTools.some((tool) => namesTool({ ...line, text }, tool))) return [];
    return [
      `"${text}" names an activity, but allow rules only match an action by its kind; did you mean ${meant.join('|')}?`,
    ];
  });
}

/** Returns the kinds that a rule misses because one of its names only matches their activity. */
export function listKindsOfActivity(line: RuleLine, text: string, kinds: ConfiguredKinds): string[] {
  const { ruled, unlisted, activities = {} } = kinds;
  const isNamed = (name: string): boolean => namesTool({ ...line, text }, name);
  if ([...ruled, ...unlisted].some(isNamed)) return [];
  return Object.entries(activities).flatMap(([kind, activity]) =>
    isNamed(activity) && !namesTool(line, kind) ? [kind] : [],
  );
}

/** Returns a warning if a rule needs a fact about an MCP tool that runs can't fetch. */
export function checkRunFacts(line: RuleLine, rules: RuleSet, kinds: ConfiguredKinds): string[] {
  for (const tool of kinds.ruled.filter((name) => isMcpKind(name) && appliesTo(line, name))) {
    const [server = ''] = tool.split('/');
    const plan = planRunFacts({ rules: { ...rules, lines: [line] } }, tool);
    const unreadable = plan && findUnreadableFact(plan, listServerReads(server, kinds));
    if (unreadable !== undefined)
      return [
        `${explainUnreadableFact(unreadable, server)}, so ${tool} can't run; add ${unreadable.tool} to that list`,
      ];

    const fetchable = listFetchable(rules.factSources, server);
    const missing = line.facts?.find(([name]) => (name === undefined ? !plan : !fetchable.includes(name)));
    if (missing === undefined) continue;
    const effect = line.verdict === 'allow' ? 'may never allow it' : 'can stop every call to it';
    return [
      `${['context', ...missing].join('.')} is always missing for ${tool}, so this rule ${effect}; fetch it from ${server} under "facts", or only use "input" for that tool`,
    ];
  }
  return [];
}
