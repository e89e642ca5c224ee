import { cacheByText } from '../values/cache-by-text.ts';
import { matchesPieces, type Glob } from '../values/glob.ts';
import {
  compileWord,
  isOption,
  isOptionGiven,
  listGitOptions,
  matchesCommand,
  matchesCommandPattern,
} from './pattern.ts';
import { toPlainPattern, unwrapPermission } from './permission.ts';
import { getProgramName } from './shell/arguments.ts';
import { formatPlaceholders } from './shell/marks.ts';
import { cacheByObject } from './cache-by-object.ts';

/** A pattern of `deny` or `ask`, in the two ways in which people mean it. */
interface Restriction {
  readonly program: Glob;
  readonly words: readonly Word[];
  /** The texts between the stars, if a star can stand for several words as in Claude Code. */
  readonly pieces: readonly string[] | undefined;
  /** Whether these texts ignore case. That of an option matters: `git branch -D` is not `git branch -d`. */
  readonly ignoresCase: boolean;
}

interface Word {
  readonly text: string;
  readonly pattern: Glob;
}

// Their long options have one dash, so `-name` is not `-n -a -m -e`.
const SINGLE_DASH_PROGRAMS = /^(?:find|go|java|terraform|tofu|terragrunt|openssl|ffmpeg|xcodebuild|pwsh|powershell)$/i;
const SHORT_OPTIONS = /^-(?!.*(.).*\1)[a-zA-Z]{1,5}$/;

/**
 * Returns whether a pattern of `deny` or `ask` holds a program with its arguments. Beyond {@link matchesCommand}, it
 * reads the spellings of Claude Code's permissions, quotes, `~`, and short options in any order.
 */
export function restrictsCommand(text: string, words: readonly string[], home?: string): boolean {
  return matchesCommand(text, words) || matchesOtherSpelling(text, words, home);
}

/** Returns whether a restriction holds a command in one of the spellings that {@link matchesCommand} does not read. */
export function matchesOtherSpelling(text: string, words: readonly string[], home?: string): boolean {
  const { script } = findScript(words);
  if (script !== undefined && (matchesCommand(text, script) || matchesView(text, script, home))) return true;
  return matchesView(text, words, home);
}

function matchesView(text: string, words: readonly string[], home: string | undefined): boolean {
  const restriction = parseRestriction(text);
  return listViews(words, home).some((view) => hasWords(restriction, view) || hasText(restriction, view));
}

const INTERPRETERS = /^(?:(?:ba|da|z)?sh|source|\.|python[\d.]*|node|tsx|ruby|perl|php)$/;

/** A line about `./deploy.sh` is also meant for `bash deploy.sh`. Returns the script with its arguments, if there is one. */
const findScript = cacheByObject((words: readonly string[]) => {
  const start = words.findIndex((word, index) => index > 0 && !isOption(word));
  const isScript = INTERPRETERS.test(getProgramName(words[0] ?? '')) && /^(?=.*[./])\S+$/.test(words[start] ?? '');
  return { script: isScript ? words.slice(start) : undefined };
});

const parseRestriction = cacheByText((text): Restriction => {
  const plain = toPlainPattern(text);
  const [program = '', ...words] = splitWords(plain);
  const written = unwrapPermission(text).replaceAll(/\$HOME\b|\$\{HOME\}/g, '~');
  const isPrefix = written === `${plain}:*`;
  const isText = written.includes('*') && !written.includes('|');
  // `mkfs:*` is meant for `mkfs.ext4` too.
  const names = program.split('|').flatMap((name) => (isPrefix && words.length === 0 ? [name, `${name}.*`] : [name]));
  const pieces = isText
    ? joinWords(splitWords(isPrefix && plain.includes('*') ? `${plain}*` : written)).split('*')
    : undefined;
  const ignoresCase = pieces?.some((piece) => /(?:^|\s)-/.test(piece)) !== true;
  return {
    program: compileWord(names.map(getProgramName).join('|')),
    words: words.map((word) => ({ text: word, pattern: compileWord(word, { isCaseSensitive: isOption(word) }) })),
    pieces: ignoresCase ? pieces?.map((piece) => piece.toLowerCase()) : pieces,
    ignoresCase,
  };
});

/** Splits a pattern at spaces outside of quotes, and removes the quotes, as the shell does with the command. */
function splitWords(text: string): string[] {
  const words = text.replace(/^>+\s*/, '> ').match(/(?:"[^"]*"|'[^']*'|\S)+/g) ?? [];
  return words.map((word) => word.replaceAll(/"([^"]*)"|'([^']*)'/g, '$1$2').replaceAll(/\$\{(\w+)\}/g, '$$$1'));
}

/** Keeps the quotes around a text with spaces, so that `git * push` misses `git commit -m "fix push"`. */
function joinWords(words: readonly string[]): string {
  return words.map((word) => (/\s/.test(word) ? `"${word}"` : word)).join(' ');
}

/** A command as a person would write it. */
interface View {
  readonly name: string;
  readonly args: readonly string[];
  readonly texts: readonly string[];
}

const VIEWS = new WeakMap<readonly string[], readonly View[]>();

/** Returns a command with its variables by name, and once more with `~` if it names the home folder. */
function listViews(words: readonly string[], home: string | undefined): readonly View[] {
  const known = VIEWS.get(words);
  if (known !== undefined) return known;
  const [program = '', ...given] = words.map(formatPlaceholders);
  const name = getProgramName(program);
  const short = given.map((arg) => (home && `${arg}/`.startsWith(`${home}/`) ? `~${arg.slice(home.length)}` : arg));
  const views = (short.some((arg, index) => arg !== given[index]) ? [given, short] : [given]).map((args) => ({
    name,
    args,
    texts: [...new Set([name, program])].map((first) => joinWords([first, ...args])),
  }));
  VIEWS.set(words, views);
  return views;
}

function hasWords({ program, words }: Restriction, { name, args }: View): boolean {
  if (!program.test(name)) return false;
  const given = name === 'git' ? listGitOptions(args) : args;
  const operands: (Glob | '**')[] = [];
  for (let index = 0; index < words.length; index += 1) {
    const [word, next] = [words[index], words[index + 1]];
    if (word === undefined) break;
    if (word.text === '-') {
      if (!args.includes('-')) return false;
    } else if (!isOption(word.text)) operands.push(word.text === '**' ? '**' : word.pattern);
    else if (next !== undefined && !isOption(next.text) && hasValue(word.text, next.pattern, args)) index += 1;
    else if (!word.text.split('|').some((option) => hasOption(option, name, given, args))) return false;
  }
  return matchesCommandPattern({ words: [program, ...operands], options: [] }, name, args);
}

/** Returns whether an option has a value anywhere in the command: `-X POST`, `-XPOST` or `--request=POST`. */
function hasValue(options: string, value: Glob, args: readonly string[]): boolean {
  return options.split('|').some((option) =>
    args.some((arg, index) => {
      if (args[index - 1] === option) return !isOption(arg) && value.test(arg);
      if (arg.startsWith(`${option}=`)) return value.test(arg.slice(option.length + 1));
      return /^-\w$/.test(option) && arg.length > 2 && arg.startsWith(option) && value.test(arg.slice(2));
    }),
  );
}

function hasOption(option: string, program: string, given: readonly string[], args: readonly string[]): boolean {
  const plain = option.replace(/\*+$/, '');
  // `isOptionGiven` knows only letters as short options, and so misses `kill -9`.
  if (given.includes(plain) || isOptionGiven(plain, given)) return true;
  if (SHORT_OPTIONS.test(plain) && !SINGLE_DASH_PROGRAMS.test(program)) {
    const letters = plain.slice(1).split('');
    if (letters.every((letter) => isOptionGiven(`-${letter}`, given))) return true;
  }
  const [name = '', value] = option.split(/=(.*)/s);
  if (value !== undefined && hasValue(name, compileWord(value), args)) return true;
  if (!/[*?]/.test(option)) return false;
  const pattern = compileWord(option, { isCaseSensitive: true });
  return given.some((arg) => pattern.test(arg));
}

function hasText({ pieces, ignoresCase }: Restriction, { texts }: View): boolean {
  return pieces !== undefined && texts.some((text) => matchesPieces(pieces, ignoresCase ? text.toLowerCase() : text));
}
