import { existsSync, lstatSync } from 'node:fs';
import { basename, dirname, join, resolve } from 'node:path';
import { getHomeFolder } from '../files/home.ts';
import { readRegularFile } from '../files/read-file.ts';
import type { Repository } from './context.ts';

/** Name of the file with a project's rules for coding agents. */
export const RULES_FILE = 'mandate.rules.yaml';

/** The names that a rules file can have. If a folder has both, the first applies. */
export const RULES_FILES = [RULES_FILE, 'mandate.rules.yml'];

const MAX_FILE_BYTES = 200_000;

/** Returns the nearest folder that is a repository or has a rules file, or else the folder itself. */
export function findProjectFolder(folder: string): string {
  const isProject = (each: string): boolean => hasRulesFile(each) || readRepository(each) !== undefined;
  // Some people keep their home folder in git, which does not make it the project of every folder.
  const found = listParents(folder).find(isProject);
  return found === undefined || found === getHomeFolder() ? resolve(folder) : found;
}

/**
 * Returns the rules file that applies in a folder: the nearest one above it. A linked worktree without one has the
 * rules of its main checkout.
 */
export function findRulesFile(folder: string): string | undefined {
  for (const each of listParents(folder)) {
    const own = findOwnRulesFile(each);
    if (own !== undefined) return own;
    const main = readRepository(each)?.main;
    const ofMain = main === undefined ? undefined : findOwnRulesFile(main);
    if (ofMain !== undefined) return ofMain;
  }
  return undefined;
}

export function hasRulesFile(folder: string): boolean {
  return findOwnRulesFile(folder) !== undefined;
}

/** A link whose target is gone counts, so that it is reported as unreadable and not taken for no rules. */
export function findOwnRulesFile(folder: string): string | undefined {
  try {
    const files = RULES_FILES.map((name) => join(folder, name));
    return files.find((file) => lstatSync(file, { throwIfNoEntry: false }) !== undefined);
  } catch {
    return undefined;
  }
}

/** Returns the nearest checkout at or above a path. */
export function findRepository(path: string): Repository | undefined {
  for (const each of listParents(path)) {
    const repository = readRepository(each);
    if (repository !== undefined) return repository;
  }
  return undefined;
}

/** Returns the text of a small regular file, and undefined for anything else. */
export function readSmallFile(path: string): string | undefined {
  try {
    return readRegularFile(path, MAX_FILE_BYTES).toString();
  } catch {
    return undefined;
  }
}

/** Returns a folder and all folders above it, the nearest first. */
export function listParents(folder: string): readonly string[] {
  const folders = [resolve(folder)];
  for (let each = resolve(folder); each !== dirname(each); each = dirname(each)) folders.push(dirname(each));
  return folders;
}

/** Returns the checkout whose top is this folder. */
export function readRepository(root: string): Repository | undefined {
  const entry = join(root, '.git');
  if (!existsSync(entry)) return undefined;
  // In a worktree and in a submodule, `.git` is a file that names the folder.
  const named = /^gitdir: (.+)/.exec(readSmallFile(entry) ?? '')?.[1];
  const folder = named === undefined ? entry : resolve(root, named.trim());
  const head = readSmallFile(join(folder, 'HEAD'));
  if (head === undefined) return undefined;
  const link = named === undefined ? undefined : readSmallFile(join(folder, 'commondir'));
  const common = link === undefined ? undefined : resolve(folder, link.trim());
  return {
    root,
    main: common === undefined ? root : basename(common) === '.git' ? dirname(common) : common,
    branch: /^ref: refs\/heads\/(.+)$/m.exec(head)?.[1],
  };
}
