import { quoteForShell } from '../../../values/plain-text.ts';
import type { Context } from '../../../judge/context.ts';
import { listInstalledFiles, type InstalledFile } from '../detect/installed.ts';
import { isBelow } from '../detect/place.ts';
import { toPathSource } from '../reached-files.ts';
import { ruleMatch, RULES, type RuleMatch } from '../../../judge/rules.ts';
import { hasPlaceholder } from '../../../judge/shell/marks.ts';
import { resolvePath, type Scope } from '../shell/scope.ts';
import { findCheckout } from './checkout.ts';
import { createStatusQuery, readGitStatus, STATES, type Loss } from './status.ts';

/** An installed file with the two letters that `git status` has for it, and its path in the repository. */
type UncommittedFile = InstalledFile & { readonly state: string; readonly name: string };

/**
 * Finds hooks, wrapped servers and rules that git would take out of the checkout. A stash may take a new rules file,
 * because the restrictions of a file that has vanished stay in force.
 */
export function findLostInstallation(
  command: string,
  loss: Loss,
  folder: string,
  scope: Scope,
  context: Context,
): readonly RuleMatch[] {
  const uncommitted = listUncommitted(folder, scope, context);
  if (uncommitted.length === 0) return [];
  const { saved, spared, root } = findCheckout(folder, scope, context);
  const isStash = command === 'stash';
  const isStillThere = ({ name, state }: UncommittedFile): boolean =>
    state === '!!' ||
    saved === 'nothing' ||
    (saved === 'tracked' && state === '??') ||
    spared.some((each) => isBelow(resolvePath(root, name), each));
  const isNamed = ({ name }: UncommittedFile): boolean =>
    loss.paths.length === 0 ||
    (readGitStatus(loss, folder, scope, context) ?? []).some((each) => isBelow(name, each.name.replace(/\/$/, '')));
  const lost = uncommitted.filter(
    (file) =>
      STATES[loss.of].test(file.state) &&
      !(isStash && file.isInstalledIn === undefined && file.state === '??') &&
      isStillThere(file) &&
      !loss.excluded?.some((pattern) => isExcluded(file.name, pattern)) &&
      isNamed(file),
  );
  if (lost.length === 0) return [];
  const exclusions = uncommitted
    .filter(({ state }) => state !== '!!')
    .map(({ name }) => ` ${quoteForShell(`:(top,exclude)${name}`)}`);
  const stash = `"git stash push --include-untracked${exclusions.length === 0 ? '' : ` -- :/${exclusions.join('')}`}"`;
  const advice = {
    because: 'only people remove hooks and rules',
    instead:
      command === 'clean'
        ? RULES['delete-project'].instead
        : `put all other changes aside with ${stash}. To move the branch afterwards, use "git reset --keep COMMIT".`,
  };
  const names = lost.map(({ what, name }) => `${what} (${name})`).join(' and ');
  return [{ ...ruleMatch('change-guardrails', `git ${command} would remove ${names}`), advice }];
}

/** Finds installed files that a command of git deletes, renames or replaces by name, whether or not they are committed. */
export function findNamedInstallation(
  paths: readonly string[],
  folder: string,
  scope: Scope,
  context: Context,
): readonly RuleMatch[] {
  const { root, isNew } = findCheckout(folder, scope, context);
  if (isNew || scope.place.host !== undefined || paths.length === 0) return [];
  const real = (path: string): string => context.resolveLinks?.(path) ?? path;
  // With the whole checkout, a branch's own rules arrive.
  const named = paths.map((path) => real(resolvePath(folder, path))).filter((path) => path !== real(root));
  return listInstalledFiles(root, context, named)
    .filter(({ path }) => named.some((each) => isBelow(path, each)))
    .map(({ what }) => ruleMatch('change-guardrails', `changes ${what}`));
}

function isExcluded(name: string, pattern: string): boolean {
  return new RegExp(`(?:^|/)${toPathSource(pattern.replaceAll(/^\/|\/$/g, ''), false)}(?:/|$)`).test(name);
}

function listUncommitted(folder: string, scope: Scope, context: Context): readonly UncommittedFile[] {
  const { root: given, isNew } = findCheckout(folder, scope, context);
  if (isNew || scope.place.host !== undefined || hasPlaceholder(folder)) return [];
  const root = context.resolveLinks?.(given) ?? given;
  const files = listInstalledFiles(root, context)
    .filter(({ path }) => isBelow(path, root))
    .map((file) => ({ ...file, name: file.path.slice(root.length + 1) }));
  if (files.length === 0) return [];
  const paths = files.map(({ name }) => `:(literal)${name}`);
  const lines = context.askGit?.(root, createStatusQuery(paths, '--ignored'))?.split('\0') ?? [];
  return files.flatMap((file) => {
    const state = lines.find((line) => line.slice(3) === file.name)?.slice(0, 2);
    if (state === undefined) return [];
    // A committed hook survives the loss of other edits in its file.
    const committed = /[?!]/.test(state) ? '' : context.askGit?.(root, ['cat-file', 'blob', `HEAD:${file.name}`]);
    return file.isInstalledIn?.(committed ?? '') === true ? [] : [{ ...file, state }];
  });
}
