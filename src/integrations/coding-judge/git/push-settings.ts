import type { Context } from '../../../judge/context.ts';
import { hasPlaceholder } from '../../../judge/shell/marks.ts';
import type { GitSetting } from '../shell/scope.ts';
import { ANY, type Push } from './push-state.ts';

/** The settings of git that decide where a push goes. */
export interface PushSettings {
  /** Whether git has answered, so that a missing setting has its default. */
  readonly isComplete: boolean;
  readonly remotes: readonly string[];
  readonly entries: readonly GitSetting[];
}

// Git fails if no name matches, and each repository has the last one.
const QUERY = String.raw`^((push|remote|branch|url)\.|core\.repositoryformatversion$)`;

/** Returns the settings of the repository, followed by those of the call. Without `askGit`, git has its defaults. */
export function readPushSettings({ folder, settings }: Push, { askGit }: Context): PushSettings {
  let answer: string | undefined;
  if (folder !== undefined && !hasPlaceholder(folder))
    answer = askGit === undefined ? '' : askGit(folder, ['config', '-z', '--get-regexp', QUERY]);
  const stored = (answer?.split('\0') ?? []).map((entry): GitSetting => {
    const [key = '', value = 'true'] = entry.split(/\n(.*)/s);
    return [key, value];
  });
  const own = settings.map(([key, value]): GitSetting => [foldKey(key), hasPlaceholder(value) ? ANY : value]);
  const all = [...stored, ...own];
  const remotes = [...new Set(all.flatMap(([key]) => /^remote\.(.+)\.url$/.exec(key)?.[1] ?? []))];
  const hasUnseen = own.some(([key]) => /^include(?:if)?\./.test(key) || hasPlaceholder(key));
  return {
    isComplete: answer !== undefined && !hasUnseen,
    remotes,
    entries: all.flatMap((setting) => expandStart(setting, remotes)),
  };
}

/** Case matters only in the middle of a key, as in `branch.Fix.pushRemote`. */
function foldKey(key: string): string {
  return key.replaceAll(/^[^.]+|[^.]+$/g, (part) => part.toLowerCase());
}

/** A branch that starts from `origin/main` has that as its upstream. */
function expandStart([key, value]: GitSetting, remotes: readonly string[]): GitSetting[] {
  const [, section] = /^(branch\..+)\.start$/.exec(key) ?? [];
  if (section === undefined) return [[key, value]];
  const remote = remotes.find((name) => value.startsWith(`${name}/`));
  if (remote === undefined) return [];
  return [
    [`${section}.remote`, remote],
    [`${section}.merge`, value.slice(remote.length + 1)],
  ];
}

export function listSettings({ entries }: PushSettings, key: string): string[] {
  return entries.flatMap(([name, value]) => (name === key ? [value] : []));
}

export function getValue(settings: PushSettings, key: string): string | undefined {
  return listSettings(settings, key).at(-1);
}

/** Returns the other names of the repository that a remote or a URL stands for. */
export function listAliases(remote: string, settings: PushSettings): string[] {
  const { remotes, entries } = settings;
  const listUrls = (name: string): string[] =>
    ['url', 'pushurl'].flatMap((key) => listSettings(settings, `remote.${name}.${key}`)).map(simplifyUrl);
  if (remotes.includes(remote)) {
    const urls = listUrls(remote);
    if (urls.includes(ANY)) return [ANY];
    return remotes.filter((name) => name !== remote && listUrls(name).some((url) => urls.includes(url)));
  }
  const isRewritten = entries.some(([key, start]) => /^url\..*insteadof$/.test(key) && remote.startsWith(start));
  if (isRewritten) return [ANY];
  if (!/[/:]|\.git$/.test(remote)) return [];
  if (remotes.length === 0) return [ANY];
  // A host has many names, and a path may be relative, so only the name of the repository tells two URLs apart.
  const toName = (url: string): string | undefined => url.split('/').at(-1);
  return remotes.filter((name) => listUrls(name).some((url) => toName(url) === toName(simplifyUrl(remote))));
}

/** Returns `host/acme/shop` for both `git@host:acme/shop.git` and `https://host/acme/shop`. */
function simplifyUrl(url: string): string {
  return url
    .toLowerCase()
    .replace(/^(?:[a-z+]+:\/\/)?(?:[^@/]*@)?/, '')
    .replace(/(?:\/?\.git)?\/?$/, '')
    .replaceAll(/[:\\]/g, '/');
}
