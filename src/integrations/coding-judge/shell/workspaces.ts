import { posix } from 'node:path';
import { toGlobRegExpSource } from '../../../values/glob.ts';
import { tryParseJson } from '../../../values/json.ts';
import type { Files } from './files.ts';
import { resolvePath } from './scope.ts';

/** A folder with a `package.json`. */
export interface Package {
  readonly folder: string;
  readonly name: string;
  readonly scripts: Readonly<Record<string, unknown>>;
  /** Patterns for the folders of its workspaces. */
  readonly workspaces: readonly string[];
}

const MAX_PACKAGES = 500;
const MAX_GLOB_DEPTH = 3;

/** Returns the packages at and above a folder, the nearest first. */
export function listEnclosingPackages(folder: string, files: Files): readonly Package[] {
  const found = readPackage(folder, files);
  const parent = posix.dirname(folder);
  const above = parent === folder || parent === '.' ? [] : listEnclosingPackages(parent, files);
  return found === undefined ? above : [found, ...above];
}

/** Returns the workspaces that filters select by name, folder or pattern. Without filters, returns all. */
export function selectWorkspaces(folder: string, filters: readonly string[], files: Files): readonly Package[] {
  const root = listEnclosingPackages(folder, files).find(({ workspaces }) => workspaces.length > 0);
  if (root === undefined) return filters.flatMap((filter) => readPackage(resolvePath(folder, filter), files) ?? []);
  const all = [...new Set(root.workspaces.flatMap((glob) => expandFolders(root.folder, glob.split('/'), files)))]
    .slice(0, MAX_PACKAGES)
    .flatMap((each) => (each === root.folder ? [] : (readPackage(each, files) ?? [])));
  const wanted = filters.filter((filter) => !filter.startsWith('!'));
  const unwanted = filters.filter((filter) => filter.startsWith('!')).map((filter) => filter.slice(1));
  return all.filter((each) => {
    const selects = (filter: string): boolean => matchesFilter(each, filter, folder);
    return (wanted.length === 0 || wanted.some(selects)) && !unwanted.some(selects);
  });
}

function matchesFilter({ name, folder }: Package, filter: string, from: string): boolean {
  // pnpm marks dependencies with `...`, folders with braces, and changed packages with a commit in brackets.
  const glob = filter.replaceAll(/^\.{3}\^?|\^?\.{3}$|[{}]|\[.*\]/g, '') || '*';
  const names = new RegExp(`^(?:@[^/]+/)?${toGlobRegExpSource(glob)}$`);
  return names.test(name) || new RegExp(`^${toGlobRegExpSource(resolvePath(from, glob))}(?:/|$)`).test(folder);
}

function expandFolders(folder: string, [part, ...rest]: readonly string[], files: Files, depth = 0): readonly string[] {
  if (part === undefined) return [folder];
  if (!part.includes('*')) return expandFolders(resolvePath(folder, part), rest, files);
  const pattern = new RegExp(`^${toGlobRegExpSource(part)}$`);
  return files
    .listFolders(folder)
    .filter((name) => pattern.test(name) && !/^(?:\.|node_modules$)/.test(name))
    .slice(0, MAX_PACKAGES)
    .flatMap((name) => [
      ...expandFolders(`${folder}/${name}`, rest, files),
      ...(part === '**' && depth < MAX_GLOB_DEPTH
        ? expandFolders(`${folder}/${name}`, [part, ...rest], files, depth + 1)
        : []),
    ]);
}

function readPackage(folder: string, files: Files): Package | undefined {
  const text = files.read(`${folder}/package.json`);
  const yaml = files.read(`${folder}/pnpm-workspace.yaml`);
  if (text === undefined && yaml === undefined) return undefined;
  const { name, scripts, workspaces } = toObject(tryParseJson(text ?? '{}'));
  const listed = Array.isArray(workspaces) ? workspaces : toObject(workspaces)['packages'];
  return {
    folder,
    name: typeof name === 'string' ? name : '',
    scripts: toObject(scripts),
    workspaces: [
      ...(Array.isArray(listed) ? listed.filter((each) => typeof each === 'string') : []),
      ...listPnpmPatterns(yaml ?? ''),
    ],
  };
}

/** Reads the list `packages` without a YAML parser, which takes long to load. */
function listPnpmPatterns(yaml: string): readonly string[] {
  const list = /^packages:(.*(?:\r?\n(?!\w).*)*)/m.exec(yaml)?.[1] ?? '';
  return list.replaceAll(/#.*/g, '').match(/[!\w.*@][\w.*@/-]*/g) ?? [];
}

function toObject(value: unknown): Readonly<Record<string, unknown>> {
  return typeof value === 'object' && value !== null ? (value as Record<string, unknown>) : {};
}
