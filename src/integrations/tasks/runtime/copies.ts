import { lstat, mkdir, readFile, realpath, rm, stat, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { getHomeFolder } from '../../../files/home.ts';
import { quoteForShell } from '../../../values/plain-text.ts';
import { askGit, git, type GitOptions } from '../../../git/git.ts';

/** Files by their names: a path in the repository, or one in the home folder that starts with `~/`. */
export type Copies = ReadonlyMap<string, Buffer>;

const MAX_MB = 10;
const HOME = '~/';

/** Reads the files to copy from a folder of the checkout and from the home folder, or returns why it cannot. */
export async function readCopies(
  names: readonly string[],
  { folder, dataFolder }: { readonly folder: string; readonly dataFolder: string },
  options: GitOptions,
): Promise<Copies | string> {
  const copies = new Map<string, Buffer>();
  if (names.length === 0) return copies;
  const call = { ...options, cwd: await findRoot(folder, options), asUser: true };
  const data = await realpath(dataFolder).catch(() => dataFolder);
  for (const given of names) {
    const isInHome = given.startsWith(HOME);
    const name = path.normalize(isInHome ? given.slice(HOME.length) : given);
    const refuse = (why: string): string => `${given} cannot be copied: ${why}.`;
    if (path.isAbsolute(name) || /^(?:\.\.|\.git)(?:\/|$)/i.test(name))
      return refuse('name a file in the repository, or in your home folder');
    const file = path.join(isInHome ? (options.env['HOME'] ?? getHomeFolder()) : call.cwd, name);
    try {
      const found = await stat(file);
      if (!found.isFile()) return refuse('it is not a file. Name each file in it');
      if (found.size > MAX_MB * 2 ** 20)
        return refuse(`it is larger than ${MAX_MB} MB. Create it with a setup command`);
      if ((await realpath(file)).startsWith(`${data}/`)) return refuse("it is in Mandate's data folder");
      copies.set(isInHome ? HOME + name : name, await readFile(file));
    } catch {
      return refuse(`${file} does not exist, or cannot be read. Create it, or leave it out`);
    }
    if (isInHome) continue;
    if (await git(['ls-files', '--', `:(literal)${name}`], call))
      return refuse('git tracks it, so the clone has the pushed version. Leave it out, and push your changes to it');
    if ((await askGit(['check-ignore', '--', `./${name}`], call)) === undefined)
      return refuse(
        `git does not ignore it. Commit and push it, or run: echo ${quoteForShell(`/${name}`)} >> .gitignore`,
      );
  }
  return copies;
}

export function findRoot(folder: string, options: GitOptions): Promise<string> {
  return git(['rev-parse', '--show-toplevel'], { ...options, cwd: folder, asUser: true });
}

/** Returns the copies for the home folder, by their paths in it. */
export function selectHomeCopies(copies: Copies = new Map()): Copies {
  return new Map(
    [...copies].flatMap(([name, bytes]) => (name.startsWith(HOME) ? [[name.slice(HOME.length), bytes]] : [])),
  );
}

/** Writes the copies of the repository into a clone. Returns the first one whose folder is a link or a file there. */
export async function writeCopies(clone: string, copies: Copies = new Map()): Promise<string | undefined> {
  for (const [name, bytes] of copies) {
    if (name.startsWith(HOME)) continue;
    if (!(await removeCopy(clone, name))) return name;
    await mkdir(path.dirname(path.join(clone, name)), { recursive: true });
    await writeFile(path.join(clone, name), bytes, { flag: 'wx', mode: 0o600 });
  }
  return undefined;
}

/** Returns false if the path leads through a link, with which an agent could reach any folder. */
export async function removeCopy(clone: string, name: string): Promise<boolean> {
  for (let parent = path.dirname(name); parent !== '.'; parent = path.dirname(parent)) {
    const found = await lstat(path.join(clone, parent)).catch(() => undefined);
    if (found?.isDirectory() === false) return false;
  }
  await rm(path.join(clone, name), { recursive: true, force: true });
  return true;
}
