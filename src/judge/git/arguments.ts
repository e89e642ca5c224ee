import { countArgumentsBeforeOperands } from '../shell/arguments.ts';

const GLOBAL_OPTIONS = '-C -c --git-dir --work-tree --namespace --exec-path --config-env';
// The letters of the short options that take a value.
const SHORT_WITH_VALUE = new Map([
  ['commit', 'mFCct'],
  ['merge', 'mFsX'],
  ['rebase', 'sXx'],
  ['checkout', 'bB'],
  ['switch', 'cC'],
  ['worktree', 'bB'],
  ['restore', 's'],
  ['clean', 'e'],
  ['push', 'o'],
  ['stash', 'm'],
  ['tag', 'mFu'],
  ['clone', 'bocj'],
  ['init', 'b'],
  ['config', 'ft'],
]);
const LONG_WITH_VALUE =
  /^--(?:message|file|author|date|trailer|fixup|reuse-message|source|exclude|conflict|orphan|create|force-create|push-option|repo|receive-pack|exec|branch|depth|origin|initial-branch|reason|strategy|strategy-option|pathspec-from-file|type|comment|value)$/;

/** A command line of git, with options told apart from their values. */
export interface GitCommand {
  /** The options before the command, as they were written. */
  readonly settings: readonly string[];
  readonly name: string;
  /** Each option with its value, which is empty for a flag. `-am"Fix"` is `-a` and `-m`. */
  readonly options: ReadonlyMap<string, string>;
  /** The patterns after each `-e` or `--exclude`. */
  readonly excluded: readonly string[];
  readonly operands: readonly string[];
  /** The arguments after `--`, if there is one. */
  readonly paths: readonly string[] | undefined;
  has(...options: readonly string[]): boolean;
}

export function parseGitCommand(args: readonly string[]): GitCommand {
  const at = countArgumentsBeforeOperands(args, GLOBAL_OPTIONS);
  const name = args[at] ?? '';
  const options = new Map<string, string>();
  const excluded: string[] = [];
  const addOption = (option: string, value: string): void => {
    options.set(option, value);
    if (option === '-e' || option === '--exclude') excluded.push(value);
  };
  const operands: string[] = [];
  let paths: readonly string[] | undefined;
  for (let index = at + 1; index < args.length && paths === undefined; index += 1) {
    const arg = args[index] ?? '';
    const takeNext = (): string => args[(index += 1)] ?? '';
    if (arg === '--') paths = args.slice(index + 1);
    else if (arg.startsWith('--')) {
      const [option = '', value] = arg.split(/=(.*)/s);
      addOption(option, value ?? (LONG_WITH_VALUE.test(option) ? takeNext() : ''));
    } else if (/^-./.test(arg)) {
      for (let place = 1; place < arg.length; place += 1) {
        const letter = arg.charAt(place);
        const needsValue = SHORT_WITH_VALUE.get(name)?.includes(letter) === true;
        // The value of `-uno` and `-Skey` is optional, and so only ever attached.
        const hasValue = needsValue || (name === 'commit' && 'uS'.includes(letter));
        addOption(`-${letter}`, hasValue ? arg.slice(place + 1) || (needsValue ? takeNext() : '') : '');
        if (hasValue) break;
      }
    } else operands.push(arg);
  }
  const has = (...names: readonly string[]): boolean =>
    names.some((each) => options.has(each) && !(each.startsWith('--') && options.get(each) === 'false'));
  return { settings: args.slice(0, at), name, options, excluded, operands, paths, has };
}
