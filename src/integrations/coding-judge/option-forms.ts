import { parseGitCommand } from '../../judge/git/arguments.ts';
import { isOptionGiven, listGitOptions } from '../../judge/pattern.ts';
import { getProgramName } from '../../judge/shell/arguments.ts';

const FORCE = '-f|--force';
const DELETE = '-d|--delete';
const RECURSIVE = '-r|-R|--recursive';

/** The ways to write one option, for the programs that people restrict by their options. */
const OPTION_FORMS: ReadonlyMap<string, readonly string[]> = new Map([
  ['rm', [RECURSIVE, FORCE]],
  ['cp', [RECURSIVE, FORCE]],
  ['mv', [FORCE]],
  // `chmod -r` takes the right to read away.
  ['chmod', ['-R|--recursive']],
  ['chown', ['-R|--recursive']],
  ['git push', [FORCE, DELETE]],
  ['git clean', [FORCE]],
  ['git checkout', [FORCE]],
  ['git branch', [FORCE, DELETE, '-D|-d -f']],
  ['git tag', [FORCE, DELETE]],
  ['git commit', ['-n|--no-verify']],
]);

/** Returns a command with the other forms of its options added, or the same words if there are none. */
export function addOptionForms(words: readonly string[]): readonly string[] {
  const [program = '', ...args] = words;
  const name = getProgramName(program).toLowerCase();
  const groups = OPTION_FORMS.get(name === 'git' ? `git ${parseGitCommand(args).name}` : name);
  if (groups === undefined) return words;
  const end = words.includes('--') ? words.indexOf('--') : words.length;
  const given = name === 'git' ? listGitOptions(args) : words.slice(1, end);
  const added = new Set<string>();
  const has = (option: string): boolean => added.has(option) || isGiven(option, given);
  // The second round finds `--delete` for the `-d` that `-D` has added.
  for (const group of [...groups, ...groups]) {
    const forms = group.split('|').map((form) => form.split(' '));
    if (forms.some((form) => form.every(has))) for (const option of forms.flat()) added.add(option);
  }
  return added.size === 0 ? words : [...words.slice(0, end), ...added, ...words.slice(end)];
}

/** These programs also accept the start of a long option, such as `--rec`. */
function isGiven(option: string, given: readonly string[]): boolean {
  return isOptionGiven(option, given) || given.some((arg) => /^--./.test(arg) && option.startsWith(arg));
}
