import { cacheByText } from '../../values/cache-by-text.ts';
import type { Destination } from './git/destination.ts';
import { ANY, type Push } from './git/push-state.ts';
import { addOptionForms } from './option-forms.ts';
import { compileWord, isOption, matchesWholeCommand } from '../../judge/pattern.ts';
import { toPlainPattern } from '../../judge/permission.ts';
import { restrictsCommand } from '../../judge/restriction.ts';
import { getProgramName } from '../../judge/shell/arguments.ts';
import { hasPlaceholder } from '../../judge/shell/marks.ts';

// A line matches the destination of a push if it matches the command that spells it out: `git push origin main`.

/** A push whose destinations are looked up when a line first needs them. */
export interface RoutedPush extends Push {
  readonly listDestinations: () => readonly Destination[];
}

/** The names that a pattern about pushes has for its remote and its branch. */
interface PushPattern {
  readonly isAboutPush: boolean;
  readonly remotes: readonly string[];
  readonly branches: readonly string[];
}

const parsePushPattern = cacheByText((text): PushPattern => {
  const [program = '', ...words] = toPlainPattern(text)
    .replaceAll(/["']/g, '')
    .split(/\s+/)
    // `*--force*` is an option too.
    .filter((word) => !isOption(word.replace(/^\*+/, '')));
  const start = words.findIndex((word) => /[^*]/.test(word));
  const [remotes = [], ...others] = words.slice(start + 1).map((word) => word.split('|'));
  // In `git push *main`, the star spans the remote.
  const names = [...remotes.filter((name) => name.includes('*')), ...others.flat()];
  return {
    isAboutPush:
      /\bpush\b/.test(words[start] ?? '') && compileWord(program.split('|').map(getProgramName).join('|')).test('git'),
    remotes,
    branches: names.map((name) => name.replace(/^\+?:?/, '')).filter((name) => !/[:+]/.test(name)),
  };
});

function isAboutPush(text: string): boolean {
  return text.includes('push') && parsePushPattern(text).isAboutPush;
}

/** Returns whether the last word of a pattern, in lower case, can stand for a remote or a branch of a push. */
export function mayNameDestination(text: string, word: string, push: RoutedPush): boolean {
  if (!isAboutPush(text)) return false;
  const namesBranch = parsePushPattern(text).branches.length > 0 || word.includes(':');
  // The word may be `HEAD:main` or `refs/heads/main`.
  const isNamed = (name: string): boolean => word.endsWith(name.toLowerCase());
  return push
    .listDestinations()
    .some(
      ({ remotes, ref }) =>
        remotes.includes(ANY) || (namesBranch && ref.includes(ANY)) || [ref, ...remotes].some(isNamed),
    );
}

/** Returns whether a pattern of `deny` or `ask` holds a place to which a push may go. */
export function restrictsDestination(written: string, push: RoutedPush): boolean {
  if (!isAboutPush(written)) return false;
  const text = written.replaceAll(/(?<=[\s|])HEAD:(?=\w)/g, '').replaceAll(/(?<=[\s|:+])refs\/heads\//g, '');
  const pattern = parsePushPattern(text);
  const options = [...push.command.options].map(([name, value]) =>
    value === '' ? name : `${name}${name.startsWith('--') ? '=' : ''}${value}`,
  );
  return push
    .listDestinations()
    .flatMap((destination) => spellOut(destination, options, pattern))
    .some((words) => restrictsCommand(text, addOptionForms(words)));
}

/** Returns the commands that name a destination. An unknown remote or branch may be that of the pattern. */
function spellOut(destination: Destination, given: readonly string[], pattern: PushPattern): string[][] {
  const { remotes, ref, isForced = false, isDeleted = false } = destination;
  const options = [...given, ...(isForced ? ['--force'] : []), ...(isDeleted ? ['--delete'] : [])];
  const forms = addOptionForms(['git', 'push', ...options]);
  const signs = ['', ...(forms.includes('--force') ? ['+'] : []), ...(forms.includes('--delete') ? [':'] : [])];
  const refs = [ref, ...pattern.branches.filter((branch) => mayInclude(ref, branch))];
  return [...remotes, ...(remotes.includes(ANY) ? pattern.remotes : [])].flatMap((remote) =>
    refs.flatMap((name) => signs.map((sign) => ['git', 'push', ...options, remote, sign + name.normalize()])),
  );
}

/** Returns whether a ref with a star, such as `release/*`, may stand for a branch of a pattern. */
function mayInclude(ref: string, branch: string): boolean {
  if (!ref.includes('*')) return false;
  const [ours = '', theirs = ''] = [ref, branch].map((name) => name.split('*')[0]);
  return theirs.startsWith(ours) || (branch.includes('*') && ours.startsWith(theirs) && !ours.startsWith('refs/'));
}

const HARMLESS_OPTION = /^(?:-[uqv]+|--set-upstream|--quiet|--verbose)$/;

/** Returns whether a push only updates one known branch, which the pattern of an exception names. */
export function exceptsDestination(text: string, push: RoutedPush): boolean {
  const { settings, options, operands, paths = [] } = push.command;
  if (!isAboutPush(text) || settings.length > 0 || [...operands, ...paths].some(hasPlaceholder)) return false;
  if (![...options.keys()].every((option) => HARMLESS_OPTION.test(option))) return false;
  const [destination, further] = push.listDestinations();
  if (destination === undefined || further !== undefined) return false;
  const { remotes, ref, isForced = false, isDeleted = false } = destination;
  const [remote = ANY] = remotes;
  if (isForced || isDeleted || remote === ANY || ref.includes(ANY) || ref.startsWith('refs/')) return false;
  const words = text.split(/\s+/).filter((word) => !HARMLESS_OPTION.test(word));
  return matchesWholeCommand(words.join(' '), ['git', 'push', remote, ref]);
}

/** Returns whether the settings of git send a push to another branch than its words say. */
export function isRedirected(text: string, push: RoutedPush): boolean {
  // A pattern that ends with the remote, or leaves it open, says nothing about branches.
  const namesBranch = isAboutPush(text) && parsePushPattern(text).branches.some((branch) => /[^*]/.test(branch));
  return namesBranch && push.listDestinations().some((destination) => destination.isRedirected === true);
}
