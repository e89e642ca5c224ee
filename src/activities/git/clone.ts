import { constants, existsSync } from 'node:fs';
import { cp, mkdir, mkdtemp, readdir, rename, rm, writeFile } from 'node:fs/promises';
import { homedir } from 'node:os';
import path from 'node:path';
import { readOptionalText } from '../../files/read-file.ts';
import type { Base } from '../../contract/agent/change.ts';
import { askGit, git, GitError } from './git.ts';
import type { GitCall, GitOptions } from './git.ts';
import { addAccess, fetchCommit } from './remote.ts';
import { BUNDLE_BRANCH, createGitFolder, inGitFolder, objectFormatOf, unbundle } from './repository.ts';

interface Clone {
  /** A folder of the user's checkout, which is only read. */
  readonly folder: string;
  readonly base: Base;
  /** Where the agent works. Missing or empty at first. */
  readonly tree: string;
  /** Mandate's copy of the base, outside the tree. Missing at first. */
  readonly gitFolder: string;
}

interface Checkout {
  readonly gitFolder: string;
  readonly bundleFile: string;
  readonly commit: string;
  /** Replaced if it exists. */
  readonly into: string;
}

const REMOVE = { recursive: true, force: true, maxRetries: 3 };
// Git compares the time of an index with that of the files to decide which ones it must read again.
const COPY = { recursive: true, preserveTimestamps: true, mode: constants.COPYFILE_FICLONE };

/** Creates the agent's clone and Mandate's git folder. Keeps those that exist, with the agent's work. */
export async function createClone({ folder, base, tree, gitFolder }: Clone, options: GitOptions): Promise<void> {
  if (!existsSync(path.join(gitFolder, 'HEAD'))) {
    await createAtomically(gitFolder, (draft) => copyBase(folder, base, draft, options));
  }
  const own = inGitFolder(gitFolder, options);
  if ((await git(['rev-parse', 'HEAD'], own)) !== base.commit) {
    throw new GitError(`The clone ${tree} started from another commit than ${base.commit}. Start a new run.`);
  }
  const index = path.join(gitFolder, 'index');
  if ((await readdir(tree).catch(() => [])).length === 0) {
    await createAtomically(tree, async (draft) => {
      await createRepository(gitFolder, draft, { branch: base.branch, commit: base.commit }, options);
      await cp(path.join(draft, '.git', 'index'), index, COPY);
    });
  } else if (!existsSync(index)) {
    // Only the git folder was lost, or the folder is not a clone at all.
    if (!existsSync(path.join(tree, '.git')))
      throw new GitError(`The folder ${tree} is not empty. Move its files away.`);
    await git(['read-tree', base.commit], own);
  }
}

/** Creates a repository with exactly the files of a stored commit. */
export async function checkOut({ gitFolder, bundleFile, commit, into }: Checkout, options: GitOptions): Promise<void> {
  await rm(into, REMOVE);
  await createAtomically(into, (draft) =>
    createRepository(gitFolder, draft, { branch: BUNDLE_BRANCH, commit, bundleFile }, options),
  );
}

/** Fills a folder under another name, so that it is either complete or missing. */
async function createAtomically(folder: string, fill: (draft: string) => Promise<void>): Promise<void> {
  const drafts = `${path.resolve(folder)}.partial`;
  await rm(drafts, REMOVE);
  await mkdir(drafts, { recursive: true });
  try {
    // The name is new, because git may have survived the process that made the last attempt.
    const draft = path.join(await mkdtemp(drafts + path.sep), 'draft');
    await fill(draft);
    await rename(draft, folder);
  } finally {
    await rm(drafts, REMOVE);
  }
}

/** Creates a git folder with the base and its history, but nothing else of the user's checkout. */
async function copyBase(folder: string, base: Base, gitFolder: string, options: GitOptions): Promise<void> {
  const checkout = { ...options, cwd: folder, asUser: true };
  const access = await addAccess(folder, base.remote, options);
  let own = await createGitFolder(gitFolder, base.commit, access);
  try {
    await borrowBase(checkout, base, own);
  } catch (error) {
    if (!(error instanceof GitError)) throw error;
    // A partial clone lacks objects. Its owner does not want the whole history either.
    await rm(gitFolder, REMOVE);
    own = await createGitFolder(gitFolder, base.commit, access);
    await fetchCommit(base, 'none', own);
    await packHistory(base.commit, own);
  }
  await git(['update-ref', 'HEAD', base.commit], own);
  await writeFile(path.join(gitFolder, 'info', 'exclude'), await readExcludes(checkout));
}

/** Takes from the checkout what it has, and only the rest from the remote. */
async function borrowBase(checkout: GitCall, base: Base, own: GitCall): Promise<void> {
  const alternates = path.join(own.cwd, 'objects', 'info', 'alternates');
  await writeFile(alternates, `${await findGitPath('objects', checkout)}\n`);
  await copyExisting(await findGitPath('shallow', checkout), path.join(own.cwd, 'shallow'));
  if ((await askGit(['cat-file', '-e', base.commit], own)) === undefined) await fetchCommit(base, 'whole', own);
  await packHistory(base.commit, own);
  await rm(alternates);
}

/** Puts a commit and its history into one pack, which a new repository can copy without indexing it. */
async function packHistory(commit: string, own: GitCall): Promise<void> {
  // Without a window, git reuses the deltas that it has and searches for no new ones.
  const args = ['pack-objects', '--quiet', '--revs', '--delta-base-offset', '--window=0', 'base'];
  const id = await git(args, { ...own, input: `${commit}\n` });
  const packs = path.join(own.cwd, 'objects', 'pack');
  await rm(packs, REMOVE);
  await mkdir(packs);
  for (const end of ['pack', 'idx']) {
    await rename(path.join(own.cwd, `base-${id}.${end}`), path.join(packs, `pack-${id}.${end}`));
  }
}

/** Returns the patterns that the user ignores outside .gitignore, such as the files of an editor. */
async function readExcludes(checkout: GitCall): Promise<string> {
  if (!existsSync(checkout.cwd)) return '';
  const { XDG_CONFIG_HOME, HOME = homedir() } = checkout.env;
  const global = await askGit(['config', '--type=path', 'core.excludesFile'], checkout);
  const files = [
    global ?? path.join(XDG_CONFIG_HOME || path.join(HOME, '.config'), 'git', 'ignore'),
    await findGitPath('info/exclude', checkout),
  ];
  return files.map(readOptionalText).join('\n');
}

function findGitPath(name: string, checkout: GitCall): Promise<string> {
  return git(['rev-parse', '--path-format=absolute', '--git-path', name], checkout);
}

/** Creates a repository that has no remote and shares no file with another. */
async function createRepository(
  gitFolder: string,
  folder: string,
  { branch, commit, bundleFile }: { readonly branch: string; readonly commit: string; readonly bundleFile?: string },
  options: GitOptions,
): Promise<void> {
  await mkdir(folder);
  const call = { ...options, cwd: folder };
  const format = `--object-format=${objectFormatOf(commit)}`;
  await git(['init', '--quiet', '--template=', format, `--initial-branch=${branch}`], call);
  for (const name of ['objects/pack', 'shallow', 'info/exclude']) {
    await copyExisting(path.join(gitFolder, name), path.join(folder, '.git', name));
  }
  if (bundleFile !== undefined) await unbundle(bundleFile, call);
  await git(['reset', '--quiet', '--hard', commit], call);
}

async function copyExisting(from: string, to: string): Promise<void> {
  if (existsSync(from)) await cp(from, to, COPY);
}
