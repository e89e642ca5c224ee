import { parseGitCommand } from './git/arguments.ts';
import { toGlobRegExpSource } from '../contract/glob.ts';

/**
 * A command as people write it in a rules file: `terraform destroy`. Options between the words are ignored. A word can
 * use `a|b` and `*`, and `**` stands for any number of words.
 */
export interface Pattern {
  readonly text: string;
  readonly words: readonly (RegExp | '**')[];
  /** Required options, in any position. */
  readonly options: readonly (readonly string[])[];
}

export function parseCommandPattern(text: string): Pattern {
  const words = text.trim().split(/\s+/);
  const isOption = (word: string): boolean => /^-./.test(word);
  const [program = '', ...others] = words.filter((word) => !isOption(word));
  // Commands are compared by the name of their program, without its folder.
  const name = program.replaceAll(/[^|]*\//g, '');
  return {
    text,
    words: [createWordRegExp(name), ...others.map((word) => (word === '**' ? word : createWordRegExp(word)))],
    options: words.filter(isOption).map((word) => word.split('|')),
  };
}

function createWordRegExp(word: string): RegExp {
  return new RegExp(`^(?:${word.split('|').map(toGlobRegExpSource).join('|')})$`, 'is');
}

export function matchesCommandPattern({ words, options }: Pattern, name: string, args: readonly string[]): boolean {
  const [first, ...others] = words;
  if (first === '**' || first?.test(name) !== true) return false;
  // The letters of a value are no options: `git commit -mRename` has no `-n`.
  const given = name === 'git' && options.length > 0 ? listGitOptions(args) : args;
  return (
    options.every((names) => names.some((name) => isOptionGiven(name, given))) &&
    matchesWordsSkippingOptions(others, args, 0)
  );
}

function listGitOptions(args: readonly string[]): readonly string[] {
  const { settings, options, paths } = parseGitCommand(args);
  const own = [...options].map(([name, value]) => (name.startsWith('--') && value !== '' ? `${name}=${value}` : name));
  return [...settings, ...own, ...(paths === undefined ? [] : ['--'])];
}

function isOptionGiven(name: string, args: readonly string[]): boolean {
  if (/^-\w$/.test(name)) return args.some((arg) => /^-[a-zA-Z]+$/.test(arg) && arg.includes(name.slice(1)));
  return args.some((arg) => arg === name || (arg.startsWith(`${name}=`) && !/=(?:false|no|0)$/.test(arg)));
}

/** Returns whether the arguments contain the words in this order, separated only by options and their values. */
function matchesWordsSkippingOptions(words: Pattern['words'], args: readonly string[], start: number): boolean {
  const [word, ...others] = words;
  if (word === undefined) return true;
  if (word === '**')
    return [...args, ''].some((_, index) => index >= start && matchesWordsSkippingOptions(others, args, index));
  for (let index = start; index < args.length; index += 1) {
    const arg = args[index] ?? '';
    if (arg.startsWith('-')) continue;
    if (word.test(arg) && matchesWordsSkippingOptions(others, args, index + 1)) return true;
    const before = args[index - 1] ?? '';
    if (index === start || !/^-[^=]+$/.test(before)) return false;
  }
  return false;
}
