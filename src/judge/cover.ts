import { listToolGlobs } from '../contract/tool-name.ts';
import { matchesCommandPattern, parseCommandPattern } from './pattern.ts';
import { listFileGlobs, namesFileOrFolder, namesTool, type RuleLine } from './rule-line.ts';
import type { Permission, RuleName } from './rules.ts';
import { isShellTool } from './tools.ts';

// Lines are compared through examples: a pattern's own text, with a mark that only another wildcard matches.
const ANY_TEXT = '\0\0\0';
const ANY_CHARACTER = '\0';
const MAX_EXAMPLES = 200;

/** The commands that a built-in rule is about, if they are few. */
const RULE_COMMANDS: Partial<Record<string, readonly string[]>> = {
  'rewrite-shared-branch': ['git push'],
  'skip-checks': ['git commit', 'git push'],
  merge: ['gh pr merge'],
  'remote-shell': ['ssh', 'scp'],
} satisfies Partial<Record<RuleName, readonly string[]>>;

export const STRICTNESS: Readonly<Record<Permission, number>> = { allow: 0, ask: 1, deny: 2 };

/**
 * Returns the line that decides instead of a matching `allow` line, if any: a later restriction of the file that the
 * line covers entirely, and that would otherwise never apply. `apply` returns a line if it matches the call.
 */
export function findException(
  allowing: RuleLine,
  lines: readonly RuleLine[],
  apply: (line: RuleLine) => RuleLine | undefined,
): RuleLine | undefined {
  if (allowing.verdict !== 'allow') return undefined;
  let found: RuleLine | undefined;
  for (const line of lines.slice(lines.indexOf(allowing) + 1)) {
    const met = line.line === undefined || line.verdict === 'allow' ? undefined : apply(line);
    if (met !== undefined && isException(line, allowing) && (found === undefined || hides(found, line))) found = met;
  }
  return found;
}

/** Returns whether a later line applies in spite of an `allow` line. Those that `extends` adds are lifted by it. */
export function isException(line: RuleLine, allowing: RuleLine): boolean {
  return allowing.verdict === 'allow' && line.line !== undefined && hides(allowing, line);
}

function hides(first: RuleLine, line: RuleLine): boolean {
  const isPlain = first.when === undefined && first.budget === undefined;
  return isPlain && STRICTNESS[first.verdict] < STRICTNESS[line.verdict] && covers(first, line);
}

/** Returns whether a line matches everything that another one matches, apart from their conditions. */
export function covers(wide: RuleLine, narrow: RuleLine): boolean {
  if (wide.kind === 'rule') return narrow.kind === 'rule' && narrow.text === wide.text;
  if (wide.kind === narrow.kind || (wide.kind === 'tool' && narrow.isBare === true && namesTool(wide, narrow.text)))
    return listExamples(narrow).every((example) => matchesExample(wide, example));
  if (wide.kind === 'tool') {
    if (narrow.kind === 'write') return namesTool(wide, 'Write') && namesTool(wide, 'Edit');
    return namesTool(wide, 'Bash') || listToolGlobs(wide.text).some(isShellTool);
  }
  if (wide.kind === 'write' || narrow.kind === 'tool') return false;
  const commands = (narrow.kind === 'rule' ? RULE_COMMANDS[narrow.text] : undefined) ?? [ANY_TEXT];
  return commands.every((command) => matchesExample(wide, command));
}

/** Returns the alternatives of a line: `git push` and `git pull` for `git push|pull`. */
export function listAlternatives(line: RuleLine): string[] {
  if (line.kind === 'tool') return listToolGlobs(line.text);
  if (line.kind === 'write') return listFileGlobs(line);
  let commands = [''];
  for (const word of line.text.trim().split(/\s+/))
    commands = commands
      .flatMap((start) => word.split('|').map((each) => `${start} ${each}`.trim()))
      .slice(0, MAX_EXAMPLES);
  return commands;
}

function listExamples(line: RuleLine): string[] {
  return listAlternatives(line).map((text) =>
    text
      .replaceAll(' ** ', ` ${ANY_TEXT} ${ANY_TEXT} `)
      .replaceAll(/\*+/g, ANY_TEXT)
      .replaceAll(/\?|\[[!^]?[\w-]+\]/g, ANY_CHARACTER),
  );
}

/** Returns whether a line matches a command, a tool or a path, according to its kind. */
export function matchesExample(line: RuleLine, example: string): boolean {
  if (line.kind === 'tool') return namesTool(line, example);
  if (line.kind === 'write') return namesFileOrFolder(line, example);
  const [program = '', ...args] = example.split(' ');
  return matchesCommandPattern(parseCommandPattern(line.text), program.replace(/.*\//s, ''), args);
}
