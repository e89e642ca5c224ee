import { listToolGlobs } from '../contract/tool-name.ts';
import { matchesCommand } from './pattern.ts';
import { toPlainPattern } from './permission.ts';
import { restrictsCommand } from './restriction.ts';
import { listFileGlobs, namesFileOrFolder, namesTool, namesToolStrictly, type RuleLine } from './rule-line.ts';
import type { Permission, RuleName } from './rules.ts';
import { isShellTool } from './tool-names.ts';
import { cacheByObject } from './cache-by-object.ts';

/** Returns whether the text of two CEL conditions proves that `needed` holds whenever `given` does. */
export type Implies = (given: string, needed: string) => boolean;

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

/** Returns whether the text proves that `general` matches every call that a line matches. Exceptions are ignored. */
export function isWithinLine(line: RuleLine, general: RuleLine, implies: Implies | undefined): boolean {
  const [given, needed] = [line.when, general.when];
  return (
    (needed === undefined || given !== undefined) &&
    covers(general, line) &&
    (needed === undefined || given === needed || implies?.(given ?? '', needed) === true)
  );
}

type Covers = (wide: RuleLine, narrow: RuleLine) => boolean;

const listExamplesByReading = cacheByObject((line: RuleLine) =>
  listReadings(line).map((text) => listExamples({ ...line, text })),
);

/** A restriction in another program's spelling is covered if either reading is. */
const byExamples: Covers = (wide, narrow) =>
  listExamplesByReading(narrow).some((examples) => examples.every((example) => matchesExample(wide, example)));
const isAnyCommand: Covers = (wide) => matchesExample(wide, ANY_TEXT);
const isShell: Covers = (wide) => namesTool(wide, 'Bash') || listToolGlobs(wide.text).some(isShellTool);

/**
 * The sorts of line that a line of each sort can cover. Only a call shows whether a `rule` line covers a pattern: see
 * `isWithinMatch`.
 */
const COVERS: Readonly<Record<RuleLine['kind'], Partial<Record<RuleLine['kind'], Covers>>>> = {
  tool: {
    tool: byExamples,
    run: (wide, narrow) =>
      narrow.isBare === true && namesTool(wide, narrow.text) ? byExamples(wide, narrow) : isShell(wide, narrow),
    rule: isShell,
    write: (wide) => namesTool(wide, 'Write') && namesTool(wide, 'Edit'),
    read: (wide) => namesTool(wide, 'Read'),
  },
  run: {
    run: byExamples,
    tool: (wide, narrow) => wide.isBare === true && byExamples({ ...wide, kind: 'tool' }, narrow),
    rule: (wide, { text }) => (RULE_COMMANDS[text] ?? [ANY_TEXT]).every((command) => matchesExample(wide, command)),
    write: isAnyCommand,
    read: isAnyCommand,
  },
  write: { write: byExamples },
  read: { read: byExamples },
  rule: { rule: (wide, narrow) => wide.text === narrow.text },
};

/** Returns whether a line matches everything that another one matches, apart from their conditions. */
export function covers(wide: RuleLine, narrow: RuleLine): boolean {
  const isSame = wide.kind === narrow.kind && wide.text === narrow.text;
  return isSame || (COVERS[wide.kind][narrow.kind]?.(wide, narrow) ?? false);
}

/** Returns the alternatives of a line: `git push` and `git pull` for `git push|pull`. */
export function listAlternatives(line: RuleLine): string[] {
  if (line.kind === 'tool') return listToolGlobs(line.text);
  if (line.kind === 'write' || line.kind === 'read') return listFileGlobs(line);
  let commands = [''];
  for (const word of line.text.trim().split(/\s+/))
    commands = commands
      .flatMap((start) => word.split('|').map((each) => `${start} ${each}`.trim()))
      .slice(0, MAX_EXAMPLES);
  return commands;
}

function listReadings({ verdict, text }: RuleLine): string[] {
  return verdict === 'allow' ? [text] : [...new Set([text, toPlainPattern(text)])];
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
  // An `allow` rule for `fetch/*` is no special case of an `ask` rule for `fetch`, which may mean that server's main tool.
  if (line.kind === 'tool') return (example.includes(ANY_CHARACTER) ? namesToolStrictly : namesTool)(line, example);
  if (line.kind === 'write' || line.kind === 'read') {
    return listReadings(line).some((text) => namesFileOrFolder({ ...line, kind: 'write', text }, example));
  }
  return (line.verdict === 'allow' ? matchesCommand : restrictsCommand)(line.text, example.split(' '));
}
