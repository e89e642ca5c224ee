import { parseGitCommand } from './git/arguments.ts';
import { cacheByText } from '../values/cache-by-text.ts';
import { compileGlob, type Glob } from '../values/glob.ts';
import { getProgramName } from './shell/arguments.ts';
import { hasPlaceholder } from './shell/marks.ts';
import { cacheByObject } from './cache-by-object.ts';

/**
 * A command as people write it in a rules file: `terraform destroy`. Options between the words are ignored. A word can
 * use `a|b` and `*`, and `**` stands for any number of words.
 */
export interface Pattern {
  readonly words: readonly (Glob | '**')[];
  /** Required options, in any position. */
  readonly options: readonly (readonly string[])[];
}

export function parseCommandPattern(text: string): Pattern {
  const words = text.trim().split(/\s+/);
  const [program = '', ...others] = words.filter((word) => !isOption(word));
  // Commands are compared by the name of their program, without its folder.
  const name = program.replaceAll(/[^|]*\//g, '');
  return {
    words: [compileWord(name), ...others.map((word) => (word === '**' ? word : compileWord(word)))],
    options: words.filter(isOption).map((word) => word.split('|')),
  };
}

export function isOption(word: string): boolean {
  return /^-./.test(word);
}

/** Compiles a word with `a|b` and wildcards. */
export function compileWord(word: string, options: { readonly isCaseSensitive?: boolean } = {}): Glob {
  if (!word.includes('|')) return compileGlob(word, options);
  const globs = word.split('|').map((name) => compileGlob(name, options));
  return { test: (text) => globs.some((glob) => glob.test(text)) };
}

const parseOnce = cacheByText(parseCommandPattern);

/** Returns whether a program with its arguments has the words and options of a pattern. Further ones are ignored. */
export function matchesCommand(text: string, words: readonly string[]): boolean {
  const { name, args } = splitCommand(words);
  return matchesCommandPattern(parseOnce(text), name, args);
}

// A command is compared with every line of a file.
const splitCommand = cacheByObject(([program = '', ...args]: readonly string[]) => ({
  name: getProgramName(program),
  args,
}));

/**
 * Returns whether a pattern accounts for each argument, in order, so that `git push origin feature/*` covers neither a
 * further `main` nor `--force`. Only `**` stands for further words and options.
 */
export function matchesWholeCommand(text: string, [program = '', ...args]: readonly string[]): boolean {
  const name = getProgramName(program);
  const [first] = parseOnce(text).words;
  if (first === '**' || first?.test(name) !== true) return false;
  // Each number is a count of arguments that the words so far can account for.
  let counts = [0];
  for (const word of text.trim().split(/\s+/).slice(1)) {
    const [least] = counts;
    if (least === undefined) return false;
    counts =
      word === '**'
        ? Array.from({ length: args.length - least + 1 }, (_, index) => least + index)
        : counts.filter((count) => matchesWholeWord(word, args[count], name)).map((count) => count + 1);
  }
  return counts.includes(args.length);
}

const compileExactWord = cacheByText((word) => compileWord(word, { isCaseSensitive: true }));

function matchesWholeWord(word: string, arg: string | undefined, program: string): boolean {
  // A value that is known only at run time could be anything.
  if (arg === undefined || hasPlaceholder(arg)) return false;
  // A wildcard must not hide an option, a way out of a folder, or git's `feature/x:main` and `+main`.
  const signs = [/^-/, /(?:^|\/)\.\.(?:\/|$)/, ...(program === 'git' ? [/:/, /^\+/] : [])];
  return word
    .split('|')
    .some((each) => compileExactWord(each).test(arg) && signs.every((sign) => !sign.test(arg) || sign.test(each)));
}

export function matchesCommandPattern({ words, options }: Pattern, name: string, args: readonly string[]): boolean {
  const first = words[0];
  if (first === '**' || first?.test(name) !== true) return false;
  // The letters of a value are no options: `git commit -mRename` has no `-n`.
  const given = name === 'git' && options.length > 0 ? listGitOptions(args) : args;
  return (
    options.every((names) => names.some((name) => isOptionGiven(name, given))) &&
    matchesWordsSkippingOptions(words, 1, args, 0)
  );
}

export const listGitOptions = cacheByObject((args: readonly string[]): readonly string[] => {
  const { settings, options, paths } = parseGitCommand(args);
  const own = [...options].map(([name, value]) => (name.startsWith('--') && value !== '' ? `${name}=${value}` : name));
  return [...settings, ...own, ...(paths === undefined ? [] : ['--'])];
});

export function isOptionGiven(name: string, args: readonly string[]): boolean {
  if (/^-\w$/.test(name)) return args.some((arg) => /^-[a-zA-Z]+$/.test(arg) && arg.includes(name.slice(1)));
  return args.some((arg) => arg === name || (arg.startsWith(`${name}=`) && !/=(?:false|no|0)$/.test(arg)));
}

/** Returns whether the arguments contain the words from `at` in this order, separated only by options and their values. */
function matchesWordsSkippingOptions(
  words: Pattern['words'],
  at: number,
  args: readonly string[],
  start: number,
): boolean {
  const word = words[at];
  if (word === undefined) return true;
  if (word === '**')
    return [...args, ''].some((_, index) => index >= start && matchesWordsSkippingOptions(words, at + 1, args, index));
  for (let index = start; index < args.length; index += 1) {
    const arg = args[index] ?? '';
    if (arg.startsWith('-')) continue;
    if (word.test(arg) && matchesWordsSkippingOptions(words, at + 1, args, index + 1)) return true;
    const before = args[index - 1] ?? '';
    if (index === start || !/^-[^=]+$/.test(before)) return false;
  }
  return false;
}
