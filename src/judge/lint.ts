import { findClosestName } from '../contract/closest-name.ts';
import { listSpellings, listToolGlobs, matchesTool, toServerName } from '../contract/tool-name.ts';
import { listPaths } from '../policy/run/condition.ts';
import { listPlaceholders } from '../policy/run/template.ts';
import { covers, isException, listAlternatives, matchesExample, STRICTNESS } from './cover.ts';
import { areDisjoint } from './disjoint.ts';
import { namesTool, type RuleLine } from './rule-line.ts';
import { toApprovers, type LineTerms } from './terms.ts';
import type { RuleSet } from './rule-set.ts';

/** The names that exist. Except for groups, a name is reported only if it resembles one, so they need not be complete. */
export interface KnownNames {
  /** The tools that were called, with the names of their arguments. */
  readonly tools: ReadonlyMap<string, ReadonlySet<string>>;
  /** The tools that were called with facts, with the paths of those facts, such as `order.status`. */
  readonly facts?: ReadonlyMap<string, readonly string[]>;
  readonly people: readonly string[];
  readonly groups: readonly string[];
}

export interface Finding {
  /** The number of the line in the file. Undefined for a setting of the whole file. */
  readonly line: number | undefined;
  /** The cause and the fix, without the number of the line. */
  readonly message: string;
}

/** Returns the lines of a rules file that probably do not do what they seem to do. */
export function lintRules(rules: RuleSet, known: KnownNames): readonly Finding[] {
  const lines = rules.lines.filter(({ line }) => line !== undefined);
  const ofFile = checkApprovers(toApprovers(rules.approvers ?? []), known).map((message) => ({
    line: undefined,
    message,
  }));
  const ofLines = lines.flatMap((each, index) =>
    [
      checkSyntax(each) ?? checkOrder(each, lines.slice(0, index), lines.slice(index + 1), known),
      checkBuiltInRules(each, rules),
      checkUnknownServer(each, known),
      ...checkTools(each, known),
      ...checkArguments(each, known),
      ...checkFacts(each, known),
      ...checkApprovers(each.terms?.approvers, known),
    ].flatMap((message) => (message === undefined ? [] : [{ line: each.line, message }])),
  );
  return [...ofFile, ...ofLines];
}

/** Finds the syntax of shells and of other programs' settings, which matches nothing here. */
function checkSyntax({ kind, text }: RuleLine): string | undefined {
  const [, tool, inner = ''] = /^([A-Z]\w*)\((.+)\)$/s.exec(text) ?? [];
  const start = `"${text}" never matches`;
  if (tool === 'Bash') return `${start}; write "run: ${inner.replace(/[: ]\*$/, '')}"`;
  if (tool === 'Write' || tool === 'Edit') return `${start}; write "write: ${inner}"`;
  if (tool !== undefined) return `${start}; write "tool: ${tool}", and test its arguments with "when"`;
  if (/\{[^{}]*,[^{}]*\}/.test(text)) return `${start}, because braces are not expanded; separate alternatives with |`;
  if (kind === 'run' && /\s(?:\|\|?|&&)\s|\w[,;]\s/.test(text))
    return `${start} several commands, because each is judged alone; write one line for each command`;
  return undefined;
}

function checkOrder(
  line: RuleLine,
  above: readonly RuleLine[],
  below: readonly RuleLine[],
  known: KnownNames,
): string | undefined {
  const isUnlimited = ({ when }: RuleLine): boolean => when === undefined || when === line.when;
  const overruling = below.find((each) => isException(each, line) && each.when === undefined && covers(each, line));
  if (overruling !== undefined)
    return `${quote(line)} never applies, because ${cite(overruling)} restricts the same calls; remove one of the two`;

  // An `ask` line names the people who decide when a budget is spent.
  const rivals = above.filter(
    (each) => !isException(line, each) && !(line.verdict === 'ask' && each.budget !== undefined),
  );
  const isKept = above.some((each) => isException(line, each));
  const hiding = rivals.find((each) => isUnlimited(each) && covers(each, line) && !(isKept && isLooser(each, line)));
  if (hiding !== undefined) {
    const fix =
      hiding.verdict === line.verdict
        ? 'move it above that line, or remove it'
        : `move the list ${line.verdict} above ${hiding.verdict}, or narrow that line`;
    return `${quote(line)} never applies, because ${cite(hiding)} matches first; ${fix}`;
  }
  const first = rivals.find((each) => isLooser(each, line) && !isCarvedOut(each, line) && overlaps(each, line, known));
  return (
    first &&
    `${quote(line)} does not apply to calls that ${cite(first)} matches too; move the list ${line.verdict} above ${first.verdict}, or narrow that line`
  );
}

function isLooser(a: RuleLine, b: RuleLine): boolean {
  return STRICTNESS[a.verdict] < STRICTNESS[b.verdict];
}

/** Returns whether a line is evidently meant as an exception to a later, stricter one, or cannot meet it. */
function isCarvedOut(first: RuleLine, line: RuleLine): boolean {
  if (line.when !== undefined) return first.when !== undefined && areDisjoint(first.when, line.when);
  const isListed = line.kind === first.kind && listAlternatives(line).some((text) => covers(first, { ...line, text }));
  return covers(line, first) && (first.when !== undefined || !isListed);
}

/** Returns whether some call matches both lines, apart from their conditions. */
function overlaps(first: RuleLine, line: RuleLine, known: KnownNames): boolean {
  if (covers(first, line)) return true;
  if (first.kind === 'tool' && line.kind === 'write')
    return ['Write', 'Edit', 'Bash'].some((tool) => namesTool(first, tool));
  if (first.kind !== line.kind || line.kind === 'rule') return false;
  const examples = listAlternatives(first).flatMap((a) =>
    listAlternatives(line).flatMap((b) => combine(line.kind, a, b)),
  );
  const seen = line.kind === 'tool' ? known.tools.keys() : [];
  return [...examples, ...seen].some((example) => matchesExample(first, example) && matchesExample(line, example));
}

/** Returns texts that match both patterns, if any do. */
function combine(kind: RuleLine['kind'], a: string, b: string): string[] {
  if (kind === 'run') return [`${a} ${listOptions(b)}`, `${b} ${listOptions(a)}`].filter(() => isSameCommand(a, b));
  // Any server could have a tool `refund`, so only the tools that were seen count for `github/*`.
  if (kind === 'tool' && !(a.includes('*') && b.includes('*'))) return [a, b];
  const inFolder = kind === 'write' && !/[.*][^/]*$/.test(b) ? [`${b}/${a}`] : [];
  return [a, b, a.replaceAll('*', () => b), b.replaceAll('*', () => a), ...inFolder];
}

function listOptions(command: string): string {
  return command
    .split(' ')
    .filter((word) => word.startsWith('-'))
    .join(' ');
}

/** `git status` could be given the option of `git --no-verify`, but that line is not about it. */
function isSameCommand(a: string, b: string): boolean {
  const [ours, theirs] = [a, b].map((command) => command.split(' ').filter((word) => !word.startsWith('-')).length);
  return ours === theirs || Math.min(ours ?? 0, theirs ?? 0) > 1 || listOptions(a + ' ' + b) === '';
}

function checkBuiltInRules(line: RuleLine, { lines }: RuleSet): string | undefined {
  const inherited = lines.find((each) => each.line === undefined && each.text === 'delete-project');
  const isPlain = line.verdict === 'allow' && line.when === undefined && line.budget === undefined;
  return isPlain && inherited !== undefined && covers(line, inherited)
    ? `${quote(line)} also allows every command of a coding agent, so "extends: built-in" stops none; name the tools or commands to allow`
    : undefined;
}

/** Cursor does not say which server a tool belongs to. */
function checkUnknownServer(line: RuleLine, { tools }: KnownNames): string | undefined {
  if (line.verdict === 'allow' || (line.kind !== 'tool' && line.isBare !== true)) return undefined;
  const server = listToolGlobs(line.text).find((glob) => /^[^/]+\/\*+$/.test(toServerName(glob)));
  const missed = [...tools.keys()].find((tool) => tool.startsWith('MCP:') && !namesTool(line, tool));
  return server === undefined || missed === undefined
    ? undefined
    : `"${server}" does not apply to Cursor's calls such as ${missed}, which name no server; name the server's tools too`;
}

function checkTools(line: RuleLine, { tools }: KnownNames): string[] {
  const seen = [...tools.keys()];
  if (line.kind === 'run' && line.verdict === 'allow' && /^[\w/]+$/.test(line.text) && /[A-Z_/]/.test(line.text)) {
    const isTool = seen.some((tool) => matchesTool(line.text, tool));
    return isTool ? [`${quote(line)} allows a program of this name; for the tool, write "tool: ${line.text}"`] : [];
  }
  // Short bare words are programs, whose names resemble those of tools by chance.
  if (line.kind !== 'tool' && !(line.isBare === true && line.text.length > 4)) return [];
  const isSeen = (text: string): boolean => seen.some((tool) => namesTool({ ...line, text }, tool));
  const spellings = seen.flatMap(listSpellings).flatMap((name) => [name, name.replace(/.*\//s, '')]);
  return listToolGlobs(line.text).flatMap((glob) => {
    if (isSeen(glob)) return [];
    if (glob.includes(' ') && glob.split(/ +/).some(isSeen))
      return [`"${glob}" is read as one tool; did you mean ${glob.replaceAll(/ +/g, '|')}?`];
    if (seen.flatMap(listSpellings).some((name) => name.startsWith(`${glob}/`)))
      return [`"${glob}" is a server, not a tool; did you mean ${glob}/*?`];
    const meant = findMeantTool(glob, spellings);
    return meant === undefined ? [] : [`no tool "${glob}" was seen; did you mean ${meant}?`];
  });
}

function findMeantTool(glob: string, names: readonly string[]): string | undefined {
  if (!glob.endsWith('*')) return findMeant(glob, names);
  const start = glob.slice(0, -1);
  const starts = names.flatMap((name) =>
    [...name.matchAll(/__|[/_]/g)].map((end) => name.slice(0, end.index + end[0].length)),
  );
  // `get_*` and `set_*` are both right.
  const meant = start.length > 4 ? findMeant(start, starts) : undefined;
  return meant && `${meant}*`;
}

function checkArguments(line: RuleLine, { tools }: KnownNames): string[] {
  const seen = [...tools].flatMap(([tool, names]) => (namesTool(line, tool) ? [...names] : []));
  if (line.kind === 'run') seen.push('command');
  const inTitle = listPlaceholders(line.title ?? '').flatMap((name) => /^input\.([^.]+)/.exec(name)?.[1] ?? []);
  const named = [...[line.when, line.budget?.sum].flatMap(readArguments), ...inTitle, ...(line.terms?.editable ?? [])];
  return [...new Set(named)].flatMap((name) => {
    const meant = findMeant(name, seen);
    return meant === undefined ? [] : [`no call of ${line.text} had the argument "${name}"; did you mean ${meant}?`];
  });
}

function checkFacts(line: RuleLine, { facts = new Map() }: KnownNames): string[] {
  const seen = [...facts].flatMap(([tool, paths]): readonly string[] => (namesTool(line, tool) ? paths : []));
  const messages = (line.facts ?? []).flatMap((path) =>
    path.flatMap((name, index) => {
      const start = path
        .slice(0, index)
        .map((each) => `${each}.`)
        .join('');
      const names = seen.flatMap((each) => (each.startsWith(start) ? each.slice(start.length).split('.', 1) : []));
      const meant = findMeant(name, names);
      return meant === undefined
        ? []
        : `no call of ${line.text} had the fact "context.${start}${name}"; did you mean context.${start}${meant}?`;
    }),
  );
  return [...new Set(messages)];
}

function checkApprovers(approvers: LineTerms['approvers'], { people, groups }: KnownNames): string[] {
  return (approvers ?? []).flatMap((each) => {
    if ('group' in each) {
      const meant = findMeant(each.group, groups);
      if (meant !== undefined) return [`there is no group "${each.group}"; did you mean group:${meant}?`];
      return people.length === 0 || groups.includes(each.group)
        ? []
        : [`no person is in the group "${each.group}"; add people to it, or name other approvers`];
    }
    if (people.includes(each.id)) return [];
    const words = each.id.split(/ +/);
    const list = words.length > 1 && words.every((word) => people.includes(word)) ? `[${words.join(', ')}]` : undefined;
    const meant = groups.includes(each.id) ? `group:${each.id}` : (list ?? findMeant(each.id, people));
    return meant === undefined ? [] : [`there is no person "${each.id}"; did you mean ${meant}?`];
  });
}

/** Returns the known name of which an unknown one is probably a typing error. */
function findMeant(name: string, known: readonly string[]): string | undefined {
  if (known.includes(name)) return undefined;
  const flatten = (text: string): string => text.toLowerCase().replaceAll(/[_-]/g, '');
  // Two edits also lead from `block_user` to `unblock_user`, and one from `get_user` to `set_user`.
  const alike = known.filter((other) => other[0] === name[0] || other.slice(1) === name);
  return (
    known.find((other) => flatten(other) === flatten(name)) ??
    findClosestName(name, alike) ??
    known.find((other) => isSwapped(name, other))
  );
}

/** Two swapped letters count as two edits, which is too many for a short name. */
function isSwapped(name: string, other: string): boolean {
  const at = name.split('').findIndex((letter, index) => letter !== other[index]);
  return at >= 0 && other === `${name.slice(0, at)}${name.charAt(at + 1)}${name.charAt(at)}${name.slice(at + 2)}`;
}

function readArguments(expression: string | undefined): readonly string[] {
  return expression === undefined ? [] : listPaths(expression, 'input').flatMap((path) => path.slice(0, 1));
}

function quote({ verdict, text }: RuleLine): string {
  return `${verdict} "${text}"`;
}

function cite(line: RuleLine): string {
  return `${quote(line)} in line ${line.line}`;
}
