import { existsSync, lstatSync, readdirSync, realpathSync } from 'node:fs';
import { isAbsolute, posix } from 'node:path';
import type { Platform } from '../../../contract/platform.ts';
import { PROJECT_MARK } from '../../../files/hook/folder.ts';
import { listHookedProjects, listInitializedProjects } from '../hook/initialized.ts';
import { hasKeptRules } from '../hook/kept-rules.ts';
import { toPosixPath } from '../local-context.ts';
import { findRepository, findRulesFile, hasRulesFile, readRepository } from '../../../judge/project.ts';
import { descend, matchesStep, splitAtWildcard, type ReachedPath } from './reach.ts';

/** A folder to which a rules file applies. Its paths have no symbolic links. */
export interface Project {
  readonly folder: string;
  /** The folder of the rules file: the same one, one above it, or the main checkout of a worktree. */
  readonly rulesFolder: string;
}

/** A reach of a command, as far as it lies in one project. */
export interface ProjectEntry {
  readonly project: Project;
  readonly path: string;
  /** Set if a wildcard or a recursion leads there from a folder above the project. */
  readonly isFromAbove: boolean;
}

// A folder with more entries is no collection of projects, and a look into each would hold the hook.
const MAX_NEIGHBOURS = 500;
// The rules file of an installed package was written by its authors, for their own work.
const INSTALLED_PACKAGE = /\/(?:node_modules|site-packages)\//;
const SHARE = /^\/\/[^/]+\/[^/]+\/?$/;

/** Finds the projects of paths. It remembers what it has seen, so it serves only one call. */
export class ProjectMap {
  readonly #hookFolder: string | undefined;
  readonly #mayIgnoreCase: boolean;
  readonly #realPaths = new Map<string, string>();
  /** The paths that are no folders. */
  readonly #leaves = new Set<string>();
  readonly #projects = new Map<string, Project | undefined>();
  readonly #subfolders = new Map<string, readonly string[]>();
  #initialized: readonly string[] | undefined;

  constructor(hookFolder: string | undefined, platform: Platform) {
    this.#mayIgnoreCase = platform !== 'linux';
    this.#hookFolder = hookFolder;
  }

  /** Returns the project whose rules a session has. Through a link to a subfolder, it misses those of the real path. */
  findSessionProject(folder: string): Project | undefined {
    if (!isAbsolute(folder)) return undefined;
    if (this.#resolveLinks(folder) === folder) return this.#findAt(folder);
    const file = findRulesFile(folder);
    return file === undefined ? undefined : this.#findAt(this.#resolveLinks(posix.dirname(toPosixPath(file))));
  }

  /** Returns each project that a reach touches. A link counts where it stands and where it leads. */
  listEntries(reach: ReachedPath): ProjectEntry[] {
    if (!isAbsolute(reach.path)) return [];
    const { fixed, wild } = splitAtWildcard(reach.path);
    // A folder may really be called `[id]`.
    const isLiteral = wild.length > 0 && existsSync(reach.path);
    const [start, rest] = isLiteral ? [reach.path, []] : [fixed, wild];
    const real = this.#resolveLinks(start);
    const inside = this.#listHolders(start, real).map((project) => ({ project, path: reach.path, isFromAbove: false }));
    const goesDown = (reach.isTree === true || rest.length > 0) && !this.#leaves.has(real);
    return goesDown ? [...inside, ...this.#listEntriesBelow(reach, real, rest)] : inside;
  }

  #listHolders(path: string, real: string): Project[] {
    const project = this.#findAt(real);
    const projects = project === undefined ? [] : [project];
    if (real === path) return projects;
    const folder = this.#resolveLinks(findParent(path) ?? path);
    const ofLink = findParent(real) === folder ? undefined : this.#findAt(folder);
    return ofLink === undefined || ofLink === project ? projects : [...projects, ofLink];
  }

  /** Returns the path of a file from the top of a project, or undefined if it lies outside. */
  findPathInProject(path: string, { folder }: Project): string | undefined {
    const real = isAbsolute(path) ? this.#resolveLinks(path) : path;
    if (real === folder) return '.';
    return real.startsWith(`${folder}/`) ? real.slice(folder.length + 1) : undefined;
  }

  /** Returns whether `mandate init` has run in exactly this folder. */
  isInitialized(folder: string): boolean {
    return this.#listInitialized().includes(folder);
  }

  /** Returns whether a project is an initialized one, lies in one, or is a worktree of one. */
  isBelowInitialized(project: Project): boolean {
    return belongsTo(project, this.#listInitialized());
  }

  /** Returns the same for the projects to which the user's hook of Claude Code applies. */
  isHooked(project: Project): boolean {
    return belongsTo(project, this.#hookFolder === undefined ? [] : listHookedProjects(this.#hookFolder));
  }

  #listInitialized(): readonly string[] {
    const hookFolder = this.#hookFolder;
    this.#initialized ??= hookFolder === undefined ? [] : listInitializedProjects(hookFolder).map(toPosixPath);
    return this.#initialized;
  }

  /** A walk through all folders would be too slow, so it finds initialized projects and direct subfolders. */
  #listEntriesBelow(reach: ReachedPath, top: string, wild: readonly string[]): ProjectEntry[] {
    const prefix = top.endsWith('/') ? top : `${top}/`;
    const [first = '**'] = wild;
    const neighbours = this.#listSubfolders(top).filter((name) => matchesStep(first, name));
    const initialized = this.#listInitialized().filter((folder) => folder.startsWith(prefix));
    return [...new Set([...initialized, ...neighbours.map((name) => prefix + name)])].flatMap((folder) => {
      const path = descend(reach, wild, folder.slice(prefix.length).split('/'), folder);
      const project = path === undefined ? undefined : this.#findAt(folder);
      return path !== undefined && project?.folder === folder ? [{ project, path, isFromAbove: true }] : [];
    });
  }

  /** Within a repository, the subfolders are its own, and searches and deletions there are too frequent for a look. */
  #listSubfolders(folder: string): readonly string[] {
    const known = this.#subfolders.get(folder);
    if (known !== undefined) return known;
    const names = findRepository(folder) === undefined ? readSubfolders(folder) : [];
    this.#subfolders.set(folder, names);
    return names;
  }

  #findAt(path: string): Project | undefined {
    if (!this.#projects.has(path)) this.#projects.set(path, this.#readProject(path));
    return this.#projects.get(path);
  }

  #readProject(path: string): Project | undefined {
    const parent = findParent(path);
    const findAbove = (): Project | undefined => (parent === undefined ? undefined : this.#findAt(parent));
    if (this.#leaves.has(path)) return findAbove();
    if (INSTALLED_PACKAGE.test(path) && !this.isInitialized(path)) return findAbove();
    if (hasRulesFile(path)) return { folder: path, rulesFolder: path };
    const repository = readRepository(path);
    if (repository === undefined && !this.isInitialized(path)) return findAbove();
    if (this.#hasGoneRules(path)) return { folder: path, rulesFolder: path };
    const main = repository === undefined ? path : this.#resolveLinks(toPosixPath(repository.main));
    const hasMainRules = main !== path && (hasRulesFile(main) || this.#hasGoneRules(main));
    const rulesFolder = hasMainRules ? main : findAbove()?.rulesFolder;
    if (rulesFolder !== undefined) return { folder: path, rulesFolder };
    // Without a file, such a project has the built-in rules.
    return this.isInitialized(main) ? { folder: path, rulesFolder: main } : undefined;
  }

  #hasGoneRules(folder: string): boolean {
    return this.#hookFolder !== undefined && hasKeptRules(folder, this.#hookFolder);
  }

  #resolveLinks(path: string): string {
    const known = this.#realPaths.get(path);
    if (known !== undefined) return known;
    const parent = findParent(path);
    const real =
      parent === undefined
        ? path
        : this.#resolveName(this.#resolveLinks(parent), path.slice(path.lastIndexOf('/') + 1));
    this.#realPaths.set(path, real);
    return real;
  }

  /** Notes what is no folder, so that the many words that only look like paths cost one look each. */
  #resolveName(folder: string, name: string): string {
    if (name === '') return folder;
    const path = folder.endsWith('/') ? folder + name : `${folder}/${name}`;
    try {
      const stats = this.#leaves.has(folder) ? undefined : lstatSync(path, { throwIfNoEntry: false });
      // Where the file system ignores case, only this call tells how a folder is really written.
      const needsLook = stats?.isSymbolicLink() === true || (stats?.isDirectory() && this.#mayIgnoreCase);
      if (needsLook === true) return toPosixPath(realpathSync.native(path));
      if (stats?.isDirectory() === true) return path;
    } catch {
      // The name is too long, or the link leads nowhere.
    }
    this.#leaves.add(path);
    return path;
  }
}

function belongsTo({ folder }: Project, listed: readonly string[]): boolean {
  const main = toPosixPath(findRepository(folder)?.main ?? folder);
  const isInside = (top: string): boolean => [folder, main].some((each) => `${each}/`.startsWith(`${top}/`));
  // The mark moves with a project, whose new path may not be listed yet.
  return listed.map(toPosixPath).some(isInside) || existsSync(posix.join(main, PROJECT_MARK));
}

/** Runs for each word of a command, and `posix.dirname` takes several times as long. A root is `/`, `c:/` or a share. */
function findParent(path: string): string | undefined {
  if (path.startsWith('//') && SHARE.test(path)) return undefined;
  const last = path.lastIndexOf('/');
  if (last > path.indexOf('/')) return path.slice(0, last);
  return last < 0 || last === path.length - 1 ? undefined : path.slice(0, last + 1);
}

function readSubfolders(folder: string): string[] {
  try {
    const entries = readdirSync(folder, { withFileTypes: true });
    if (entries.length > MAX_NEIGHBOURS) return [];
    return entries.filter((entry) => entry.isDirectory()).map(({ name }) => name);
  } catch {
    return [];
  }
}
