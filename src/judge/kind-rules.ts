import type { ConfiguredKinds } from '../contract/rules.ts';
import { listToolGlobs } from '../contract/tool-name.ts';
import type { LoadedRules, RuleSet } from './loaded-rules.ts';
import { findMeant } from './meant-name.ts';
import { isExcepted, namesTool, type RuleLine } from './rule-line.ts';
import { isKnownTool } from './tool-names.ts';

/** A `deny` or `ask` rule that is meant for a kind, but wouldn't apply to it. */
export interface MissedKind {
  readonly kind: string;
  readonly line: number | undefined;
  readonly message: string;
}

/**
 * Lets `deny` and `ask` rules, and the exceptions to `allow` rules, name a kind by its activity. A name that belongs to a
 * kind only means that kind.
 */
export function matchActivities(rules: RuleSet, kinds: ConfiguredKinds): RuleSet {
  if (Object.keys(kinds.activities ?? {}).length === 0) return rules;
  const lines = rules.lines.map((line) => {
    if (line.verdict === 'allow') return exceptByActivity(line, kinds);
    const named = listByActivity(line, kinds);
    return named.length === 0 ? line : { ...line, kinds: named };
  });
  return { ...rules, lines };
}

function exceptByActivity(line: RuleLine, kinds: ConfiguredKinds): RuleLine {
  const { except = [] } = line;
  const named = except.flatMap((each) => listByActivity({ ...each, verdict: 'deny' }, kinds));
  const added = named.map((text) => ({ kind: 'tool' as const, text }));
  return added.length === 0 ? line : { ...line, except: [...except, ...added] };
}

/** Returns the kinds that a restriction only names by their activity. */
function listByActivity(line: RuleLine, kinds: ConfiguredKinds): string[] {
  const globs = listToolGlobs(line.text).filter((glob) => glob.includes('*') || !isKindName(line, glob, kinds));
  return Object.entries(kinds.activities ?? {})
    .filter(([kind, activity]) => !namesTool(line, kind) && globs.some((glob) => appliesAs(line, glob, activity)))
    .map(([kind]) => kind);
}

/** Returns the rules as they apply to actions. */
export function toActionRules<Loaded extends LoadedRules>(loaded: Loaded, kinds: ConfiguredKinds): Loaded {
  return { ...loaded, rules: matchActivities(loaded.rules, kinds) };
}

/** Finds restrictions that misspell a kind, or name one that `rules.kinds` leaves out. Its actions mustn't run. */
export function findMissedKinds(rules: RuleSet, kinds: ConfiguredKinds): MissedKind[] {
  const { lines } = matchActivities(rules, kinds);
  return lines
    .filter(({ line }) => line !== undefined)
    .flatMap((line) =>
      line.verdict === 'allow'
        ? findMisspeltExceptions(line, kinds)
        : [...findExcludedKinds(line, kinds), ...findMisspeltKinds(line, kinds)],
    );
}

/**
 * Returns which of the `implied` kinds these rules judge. A file that names none of them is about tools or coding agents.
 * Otherwise it covers them all, unless it has no approvers to ask about a kind that it doesn't name.
 */
export function listJudgedKinds({ rules, faults }: LoadedRules, kinds: ConfiguredKinds): readonly string[] {
  const { implied = [] } = kinds;
  // Nobody knows what an invalid file denies.
  if (faults !== undefined) return implied;

  const lines = matchActivities(rules, kinds).lines.filter(({ line }) => line !== undefined);
  const missed = findMissedKinds(rules, kinds).map(({ kind }) => kind);
  const named = implied.filter((kind) => missed.includes(kind) || lines.some((line) => isAbout(line, kind)));
  return named.length > 0 && rules.approvers !== undefined ? implied : named;
}

/** Sorts the `implied` kinds by whether these rules judge them. Pass no rules if the project has none. */
export function sortImpliedKinds(kinds: ConfiguredKinds, loaded: LoadedRules | undefined): ConfiguredKinds {
  const { implied } = kinds;
  if (implied === undefined) return kinds;
  const judged = loaded === undefined ? [] : listJudgedKinds(loaded, kinds);
  return {
    ...kinds,
    ruled: [...judged, ...kinds.ruled.filter((kind) => !implied.includes(kind))],
    unlisted: implied.filter((kind) => !judged.includes(kind)),
  };
}

/** An exception to an `allow` rule asks for approval, although no rule then matches the kind. */
function isAbout(line: RuleLine, kind: string): boolean {
  if (!namesTool(line, kind)) return false;
  if (line.verdict !== 'allow') return !isExcepted(line, kind);
  return singlesOut(line, kind) || isExcepted(line, kind);
}

function findExcludedKinds(line: RuleLine, { unlisted, implied = [] }: ConfiguredKinds): MissedKind[] {
  return unlisted
    .filter((kind) => !implied.includes(kind) && singlesOut(line, kind))
    .map((kind) => ({
      kind,
      line: line.line,
      message: `this rule can't apply to ${kind} actions in runs; add ${kind} to rules.kinds, or remove that setting`,
    }));
}

function findMisspeltKinds(line: RuleLine, kinds: ConfiguredKinds): MissedKind[] {
  // A plain word such as `curl` is a program, which only resembles a kind by chance.
  const mayBeTool = line.kind === 'tool' || (line.isBare === true && /[A-Z_/-]/.test(line.text));
  if (!mayBeTool) return [];
  const { ruled, unlisted, reads = [], activities = {} } = kinds;
  const actions = [...ruled, ...unlisted].filter((kind) => !reads.includes(kind));
  const spellings = actions.flatMap((kind) =>
    [kind, kind.replace(/.*\//s, ''), activities[kind] ?? kind].map((name) => ({ kind, name })),
  );
  const names = [...spellings.map(({ name }) => name), ...reads];
  return listToolGlobs(line.text).flatMap((glob) => {
    const isKnown = names.some((name) => matchesGlob(line, glob, name));
    const meant = isKnown || glob.includes('*') || isKnownTool(glob) ? undefined : findMeantName(glob, names);
    return spellings
      .filter(({ kind, name }) => name === meant && !namesTool(line, kind))
      .filter(({ kind }, index, all) => all.findIndex((each) => each.kind === kind) === index)
      .map(({ kind }) => ({
        kind,
        line: line.line,
        message: `runs have no action "${glob}"; did you mean ${meant}? If it's another tool, give runs their own rules.file`,
      }));
  });
}

/** Returns the kinds that an `allow` rule only allows because its `except` misspells them. */
function findMisspeltExceptions(line: RuleLine, kinds: ConfiguredKinds): MissedKind[] {
  const { except = [], ...rule } = line;
  return except
    .flatMap((each) => findMisspeltKinds({ ...rule, ...each, verdict: 'deny' }, kinds))
    .filter(({ kind }) => namesTool(line, kind) && !isExcepted(line, kind));
}

/** Ignores case, as restrictions do. A shared server would make `crm/unblock_user` look like `crm/block_user`. */
function findMeantName(glob: string, names: readonly string[]): string | undefined {
  const written = glob.toLowerCase();
  const server = written.slice(0, written.indexOf('/') + 1);
  const ofServer = names.filter((name) => name.toLowerCase().startsWith(server));
  const [candidates, start] = ofServer.length > 0 ? [ofServer, server.length] : [names, 0];
  const compared = candidates.map((name) => name.toLowerCase().slice(start));
  const meant = findMeant(written.slice(start), compared);
  return meant && candidates[compared.indexOf(meant)];
}

/** `*` names no kind in particular. */
function singlesOut(line: RuleLine, kind: string): boolean {
  const globs = listToolGlobs(line.text).filter((glob) => /[^*]/.test(glob));
  const isNamed = line.kinds?.includes(kind) === true || globs.some((glob) => matchesGlob(line, glob, kind));
  return isNamed && !isExcepted(line, kind);
}

function isKindName(line: RuleLine, glob: string, { ruled, unlisted }: ConfiguredKinds): boolean {
  return [...ruled, ...unlisted].some((kind) => matchesGlob(line, glob, kind));
}

function appliesAs(line: RuleLine, glob: string, name: string): boolean {
  return matchesGlob(line, glob, name) && !isExcepted(line, name);
}

function matchesGlob({ kinds: _kinds, ...line }: RuleLine, text: string, name: string): boolean {
  return namesTool({ ...line, text }, name);
}
