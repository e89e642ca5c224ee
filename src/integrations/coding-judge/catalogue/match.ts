import { matchesCommandPattern, parseCommandPattern } from '../../../judge/pattern.ts';
import { hasOption } from '../../../judge/shell/arguments.ts';
import { ACCESS } from './access.ts';
import { DESTRUCTION } from './destruction.ts';
import type { Entry, Expression } from './entry.ts';
import { RELEASES } from './releases.ts';

/** An entry of the catalogue that matches a command. */
interface Match extends Omit<Entry, 'commands'> {
  readonly does?: string | undefined;
}

type Matcher = (args: readonly string[], line: string) => Match | undefined;

const MAX_LINE_LENGTH = 20_000;
const OPTIONS = String.raw`(?: -\S+(?: [^-\s]\S*)?(?= |$))*`;
const MAX_PROGRAMS = 2_000;
const COMMANDS = [...DESTRUCTION, ...RELEASES, ...ACCESS].flatMap(({ commands, ...meaning }) =>
  commands.map((command) => ({ command, meaning, programs: listPrograms(command) })),
);
// A hook is a new process for each call, so only the patterns of the programs in that call are compiled.
const MATCHERS = new Map<string, readonly Matcher[]>();

/** Returns the entries for a program with its arguments. `needs` selects those of the judge or of the classifier. */
export function matchCatalogue(
  needs: 'rule' | 'effect',
  name: string,
  args: readonly string[],
  input = '',
): readonly Match[] {
  const matchers = listMatchers(needs, name.toLowerCase());
  if (matchers.length === 0 || isRehearsal(args)) return [];
  const line = [name, ...args, ...(input === '' ? [] : ['<<<', input])].join(' ').slice(0, MAX_LINE_LENGTH);
  return matchers.flatMap((matcher) => matcher(args, line) ?? []);
}

/** Returns whether a command only prints its help or what it would do. */
export function isRehearsal(args: readonly string[]): boolean {
  return (
    /^(?:--version|help)$/.test(args[0] ?? '') ||
    /^(?:-h|-help|help)$/.test(args.length > 1 ? (args.at(-1) ?? '') : '') ||
    hasOption(args, '--help', '--dry-run', '--dryrun', '--noop', '--check', '--what-if', '--no-publish')
  );
}

function listMatchers(needs: 'rule' | 'effect', name: string): readonly Matcher[] {
  const key = `${needs} ${name}`;
  const isProgram = (each: string): boolean =>
    each.endsWith('*') ? name.startsWith(each.slice(0, -1)) : each === name;
  const matchers =
    MATCHERS.get(key) ??
    COMMANDS.filter(({ meaning, programs }) => meaning[needs] !== undefined && programs.some(isProgram)).map(
      ({ command, meaning }) => createMatcher(command, name, meaning),
    );
  if (MATCHERS.size < MAX_PROGRAMS) MATCHERS.set(key, matchers);
  return matchers;
}

function listPrograms(command: string | Expression): readonly string[] {
  const [programs = ''] = typeof command === 'string' ? command.split(' ', 1) : command;
  return programs.toLowerCase().split('|');
}

function createMatcher(command: string | Expression, name: string, meaning: Match): Matcher {
  if (typeof command !== 'string') {
    const [programs, rest, does] = command;
    const expression = new RegExp(`^(?:${programs})(?= |$)${OPTIONS}(?:${rest.source})(?![\\w-])`, 'is');
    return (_args, line) => (expression.test(line) ? { ...meaning, does } : undefined);
  }
  const [text = '', exceptions] = command.split(' ! ');
  const pattern = parseCommandPattern(text);
  const harmless = new Set(exceptions?.split('|'));
  return (args) =>
    matchesCommandPattern(pattern, name, args) && !args.some((arg) => harmless.has(arg)) ? meaning : undefined;
}
