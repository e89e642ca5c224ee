import type { Context } from '../../../judge/context.ts';
import { hasPlaceholder } from '../../../judge/shell/marks.ts';
import type { GitCommand } from '../../../judge/git/arguments.ts';
import { getValue, listAliases, listSettings, readPushSettings, type PushSettings } from './push-settings.ts';
import { ANY, type Push } from './push-state.ts';

/** What a push changes on the remote. */
interface Target {
  /** A branch such as `main`, or a full name such as `refs/tags/v1`. A star stands for several, or an unknown one. */
  readonly ref: string;
  readonly isForced?: boolean;
  readonly isDeleted?: boolean;
  /** Set if the settings send a branch that the command names to another one. */
  readonly isRedirected?: boolean;
}

export interface Destination extends Target {
  /** The remote that git chooses, and then the others that may be the same repository. */
  readonly remotes: readonly string[];
}

const ANYWHERE: Target = { ref: ANY };
// Each target is compared with each line about pushes, which must not hold the hook.
const MAX_TARGETS = 200;
const TAGS: Target = { ref: 'refs/tags/*' };

/** Returns where a push goes, by the rules of git-push(1). */
export function listDestinations(push: Push, context: Context): readonly Destination[] {
  const { command } = push;
  if (command.has('-n', '--dry-run') && !command.has('--no-dry-run')) return [];
  const settings = readPushSettings(push, context);
  const branch = toKnownName(push.branch);
  const [named = command.options.get('--repo'), ...specs] = listOperands(command);
  const remote = named ?? findDefaultRemote(branch, settings);
  if (!hasPlaceholder(remote)) {
    const remotes = [remote, ...listAliases(remote, settings)];
    return listTargets(command, specs, { branch, remote, settings }).map((target) => ({ ...target, remotes }));
  }
  // A variable may hold all operands, or only options, as in `git push $FLAGS origin`.
  const hasBranch = specs.some((spec) => spec !== 'origin' && !settings.remotes.includes(spec));
  const targets = hasBranch ? listTargets(command, specs, { branch, remote, settings }) : [ANYWHERE];
  return targets.map((target) => ({ ...target, remotes: [ANY] }));
}

/** `git checkout -` and `gh pr checkout` leave a text that is no name of a branch. */
function toKnownName(name = ''): string {
  return name === '' || hasPlaceholder(name) || /[\s?[]|@\{/.test(name) ? ANY : name;
}

function listOperands({ operands, options, paths = [] }: GitCommand): readonly string[] {
  const hasValue = options.get('--recurse-submodules') === '';
  return [...operands.filter((word) => !hasValue || !/^(?:check|on-demand|only|no)$/.test(word)), ...paths];
}

function findDefaultRemote(branch: string, settings: PushSettings): string {
  if (branch === ANY || !settings.isComplete) return ANY;
  const [only = 'origin'] = settings.remotes.length === 1 ? settings.remotes : [];
  const keys = [`branch.${branch}.pushremote`, 'remote.pushdefault', `branch.${branch}.remote`];
  return keys.map((key) => getValue(settings, key)).find((value) => value !== undefined) ?? only;
}

/** The checkout from which a push starts, and the remote to which it goes. */
interface Route {
  readonly branch: string;
  readonly remote: string;
  readonly settings: PushSettings;
}

function listTargets(command: GitCommand, specs: readonly string[], route: Route): readonly Target[] {
  // Git accepts the start of a long option, such as `--mirr`.
  const has = (option: string): boolean =>
    [...command.options.keys()].some((given) => given.length > 2 && option.startsWith(given));
  const mirror = getValue(route.settings, `remote.${route.remote}.mirror`) ?? 'false';
  if (has('--mirror') || !/^(?:false|no|off|0|)$/i.test(mirror))
    return [{ ...ANYWHERE, isForced: true, isDeleted: true }];
  if (has('--all') || has('--branches')) return [ANYWHERE];
  const tags = has('--tags') ? [TAGS] : [];
  if (specs.length === 0) return tags.length > 0 ? tags : listDefaultTargets(route);
  const isDeletion = command.has('-d') || has('--delete');
  const targets = specs.flatMap((spec, index) => {
    if (spec === 'tag' && index < specs.length - 1) return [];
    const full = specs[index - 1] === 'tag' ? `refs/tags/${spec}` : spec;
    return isDeletion ? readRefspec(`:${full}`, route.branch) : findNamedTarget(full, route);
  });
  if (targets.length <= MAX_TARGETS) return [...targets, ...tags];
  const isForced = targets.some((target) => target.isForced === true);
  return [{ ...ANYWHERE, isForced, isDeleted: targets.some((target) => target.isDeleted === true) }];
}

function listDefaultTargets({ branch, remote, settings }: Route): readonly Target[] {
  if (!settings.isComplete) return [ANYWHERE];
  const specs = listSettings(settings, `remote.${remote}.push`);
  if (specs.length > 0) return specs.map((spec) => readRefspec(spec, branch));
  const mode = getValue(settings, 'push.default') ?? 'simple';
  if (mode === 'nothing') return [];
  if (mode === 'matching' || mode === ANY) return [ANYWHERE];
  return [{ ref: findUpstream(branch, settings) ?? branch }];
}

/** Returns the upstream of a branch if pushes go there. By default, git refuses one that has another name. */
function findUpstream(branch: string, settings: PushSettings): string | undefined {
  const follows = ['upstream', 'tracking', ANY].includes(getValue(settings, 'push.default') ?? '');
  const upstream = follows ? getValue(settings, `branch.${branch}.merge`) : undefined;
  return upstream === undefined ? undefined : toBranch(upstream);
}

/** The settings also apply to a branch that the command names without a colon, but not to `HEAD`. */
function findNamedTarget(spec: string, { branch, remote, settings }: Route): Target {
  const written = readRefspec(spec, branch);
  if (spec.includes(':') || written.ref.includes(ANY)) return written;
  const mapped = listSettings(settings, `remote.${remote}.push`).flatMap((each) => mapBranch(written.ref, each) ?? []);
  const upstream = findUpstream(written.ref, settings);
  const target = mapped[0] ?? (upstream === undefined ? undefined : { ref: upstream });
  if (target === undefined || HEAD.test(spec.replace(/^\+/, ''))) return written;
  return { ...written, ...target, isRedirected: target.ref !== written.ref };
}

/** Returns where a refspec of the settings, such as `refs/heads/*:refs/for/*`, sends a branch. */
function mapBranch(branch: string, spec: string): Target | undefined {
  if (spec === ANY) return ANYWHERE;
  const [source = '', destination] = spec.replace(/^\+/, '').split(':');
  const [start = '', end] = source.split('*');
  const full = `refs/heads/${branch}`;
  const isMatch = end === undefined ? full === source : full.startsWith(start) && full.endsWith(end);
  if (!isMatch || destination === undefined) return undefined;
  const ref = toBranch(destination.replace('*', () => full.slice(start.length, full.length - (end?.length ?? 0))));
  return spec.startsWith('+') ? { ref, isForced: true } : { ref };
}

const HEAD = /^(?:HEAD|@)$/;

function readRefspec(spec: string, branch: string): Target {
  const isForced = spec.startsWith('+');
  const plain = spec.slice(isForced ? 1 : 0);
  // A colon inside the placeholder of a variable separates nothing.
  const name = plain.split(/:(?![^\u{E000}]*\u{E001})/u).at(-1);
  const ref = HEAD.test(name ?? '') ? branch : toBranch(toKnownName(name));
  return { ref, isForced, isDeleted: /^:./.test(plain) };
}

function toBranch(ref: string): string {
  return ref.startsWith('refs/*') ? ANY : ref.replace(/^(?:refs\/)?heads\//, '');
}
