import { constants, existsSync } from 'node:fs';
import { cp, mkdir, mkdtemp, readdir, rename, rm, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { readOptionalText } from '../../../files/read-file.ts';
import type { Base } from '../../../contract/agent/change.ts';
import { getHomeFolder } from '../../../files/home.ts';
import { askGit, git, GitError, type GitCall, type GitOptions } from '../../../git/git.ts';
import { removeCredentials } from '../../../git/address.ts';
import { borrowLfs, fillLfs } from './lfs.ts';
import { listSubmodules } from './submodules.ts';
import { addAccess, fetchCommit, readRemoteUrl } from '../../../git/remote.ts';
import {
  BUNDLE_BRANCH,
  createGitFolder,
  findGitPath,
  inGitFolder,
  objectFormatOf,
  unbundle,
} from '../../../git/repository.ts';

interface Clone {
  /** A folder of the user's checkout, which is only read. */
  readonly folder: string;
  /** With the remote's name in the checkout. Default: `origin`. */
  readonly base: Base & { readonly remoteName?: string };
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

/** What a new repository checks out. */
interface Head {
  readonly branch: string;
  readonly commit: string;
  readonly bundleFile?: string;
  /** Where a copy of its index goes. */
  readonly index?: string;
}

type Ref = readonly [id: string, name: string];

const REMOVE = { recursive: true, force: true, maxRetries: 3 };
// Git compares the time of an index with that of the files to decide which ones it must read again.
const COPY = { recursive: true, preserveTimestamps: true, mode: constants.COPYFILE_FICLONE };

/**
 * Creates the agent's clone and Mandate's git folder. Keeps those that exist, with the agent's work. Returns the files
 * that are only pointers to Git LFS.
 */
export async function createClone({ folder, base, tree, gitFolder }: Clone, options: GitOptions): Promise<string[]> {
  let pointers: string[] = [];
  if (!existsSync(path.join(gitFolder, 'HEAD'))) {
    await createAtomically(gitFolder, async (draft) => {
      await copyBase(folder, base, draft, options);
      pointers = await borrowLfs(base.commit, { ...options, cwd: folder, asUser: true }, inGitFolder(draft, options));
    });
  }
  const own = inGitFolder(gitFolder, options);
  if ((await git(['rev-parse', 'HEAD'], own)) !== base.commit) {
    throw new GitError(`The clone ${tree} didn't start from commit ${base.commit}. Start a new run.`);
  }
  const index = path.join(gitFolder, 'index');
  if ((await readdir(tree).catch(() => [])).length === 0) {
    await createAtomically(tree, (draft) =>
      createRepository(gitFolder, draft, { branch: base.branch, commit: base.commit, index }, options),
    );
  } else if (!existsSync(index)) {
    // Only the git folder was lost, or the folder is not a clone at all.
    if (!existsSync(path.join(tree, '.git')))
      throw new GitError(`The folder ${tree} is not empty. Move its files elsewhere.`);
    await git(['read-tree', base.commit], own);
  }
  return pointers;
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

/** Creates a git folder with the base, its history, tags and submodules, but nothing else of the user's checkout. */
async function copyBase(folder: string, base: Clone['base'], gitFolder: string, options: GitOptions): Promise<void> {
  const checkout = { ...options, cwd: folder, asUser: true };
  const branches = base.mergesInto === undefined ? [base] : [base, base.mergesInto];
  const commits = branches.map(({ commit }) => commit);
  const own = await createGitFolder(gitFolder, base.commit, options);
  const fetch = async (history: 'whole' | 'none'): Promise<void> => {
    for (const each of branches) {
      if ((await askGit(['cat-file', '-e', each.commit], own)) !== undefined) continue;
      await fetchCommit(each, history, { ...own, ...(await addAccess(folder, each.remote, options)) });
    }
    // A merge needs the commit at which the branches parted, which a shallow checkout may lack.
    for (const depth of ['recent', 'unshallow'] as const) {
      if (branches.length === 1 || !existsSync(path.join(gitFolder, 'shallow'))) return;
      if ((await askGit(['merge-base', ...commits], own)) !== undefined) return;
      for (const each of branches)
        await fetchCommit(each, depth, { ...own, ...(await addAccess(folder, each.remote, options)) });
    }
  };
  let tags: Ref[] = [];
  try {
    // The checkout gives what it has, and the remote only the rest.
    const alternates = path.join(gitFolder, 'objects', 'info', 'alternates');
    await writeFile(alternates, `${await findGitPath('objects', checkout)}\n`);
    await copyExisting(await findGitPath('shallow', checkout), path.join(gitFolder, 'shallow'));
    await fetch('whole');
    await writeRefs(await listTags([], checkout), gitFolder);
    const below = await listTags([`--merged=${base.commit}`], own);
    await packHistory([...commits, ...below.map(([id]) => id)], own);
    await rm(alternates);
    tags = below;
  } catch (error) {
    if (!(error instanceof GitError)) throw error;
    // A partial clone lacks objects. Its owner does not want the whole history either.
    await rm(gitFolder, REMOVE);
    await createGitFolder(gitFolder, base.commit, options);
    await fetch('none');
    await packHistory(commits, own);
  }
  const remotes = [...new Set(['origin', base.remoteName ?? 'origin'])];
  const named = branches.filter(({ branch }) => branch !== '');
  const tips = remotes.flatMap((name) =>
    named.map(({ branch, commit }): Ref => [commit, `refs/remotes/${name}/${branch}`]),
  );
  await writeRefs([...tags, ...tips], gitFolder);
  await git(['update-ref', 'HEAD', base.commit], own);
  await writeFile(path.join(gitFolder, 'info', 'exclude'), await readExcludes(checkout));
  await copySubmodules(checkout, base.commit, gitFolder, options);
}

/** Stores the submodules that the checkout has filled, at the commits that the base names. */
async function copySubmodules(
  checkout: GitCall,
  commit: string,
  gitFolder: string,
  options: GitOptions,
): Promise<void> {
  const submodules = await listSubmodules(commit, inGitFolder(gitFolder, options));
  if (submodules.length === 0 || !existsSync(checkout.cwd)) return;
  const root = (await askGit(['rev-parse', '--show-toplevel'], checkout)) ?? checkout.cwd;
  for (const { name, id } of submodules) {
    const [folder, stored] = [path.join(root, name), path.join(gitFolder, 'modules', id)];
    if (!existsSync(path.join(folder, '.git')) || existsSync(stored)) continue;
    const inside = { ...checkout, cwd: folder };
    const [first] = (await git(['remote'], inside)).split('\n').filter(Boolean);
    const remote = first === undefined ? folder : removeCredentials(await readRemoteUrl(first, inside));
    await copyBase(folder, { remote, branch: '', commit: id }, stored, options);
  }
}

async function listTags(filters: readonly string[], call: GitCall): Promise<Ref[]> {
  const text = await git(['for-each-ref', '--format=%(objectname) %(refname)', ...filters, 'refs/tags'], call);
  return [...text.matchAll(/^(\w+) (.+)$/gm)].map(([, id = '', name = '']) => [id, name]);
}

/** One file has all references, so that a new repository can copy it. */
function writeRefs(refs: readonly Ref[], gitFolder: string): Promise<void> {
  const ids = new Map(refs.map(([id, name]) => [name, id]));
  return writeFile(path.join(gitFolder, 'packed-refs'), [...ids].map(([name, id]) => `${id} ${name}\n`).join(''));
}

/** Puts objects and their history into one pack, which a new repository can copy without indexing it. */
async function packHistory(ids: readonly string[], own: GitCall): Promise<void> {
  // Without a window, git reuses the deltas that it has and searches for no new ones.
  const args = ['pack-objects', '--quiet', '--revs', '--delta-base-offset', '--window=0', 'base'];
  const id = await git(args, { ...own, input: `${ids.join('\n')}\n` });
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
  const { XDG_CONFIG_HOME, HOME = getHomeFolder() } = checkout.env;
  const global = await askGit(['config', '--type=path', 'core.excludesFile'], checkout);
  const files = [
    global ?? path.join(XDG_CONFIG_HOME || path.join(HOME, '.config'), 'git', 'ignore'),
    await findGitPath('info/exclude', checkout),
  ];
  return files.map(readOptionalText).join('\n');
}

/** Creates a repository that has no remote and shares no file with another. */
async function createRepository(
  gitFolder: string,
  folder: string,
  { branch, commit, bundleFile, index }: Head,
  options: GitOptions,
): Promise<void> {
  await mkdir(folder, { recursive: true });
  const call = { ...options, cwd: folder };
  const format = `--object-format=${objectFormatOf(commit)}`;
  await git(['init', '--quiet', '--template=', format, `--initial-branch=${branch}`], call);
  for (const name of ['objects/pack', 'packed-refs', 'shallow', 'info/exclude']) {
    await copyExisting(path.join(gitFolder, name), path.join(folder, '.git', name));
  }
  if (bundleFile !== undefined) await unbundle(bundleFile, call);
  await git(['reset', '--quiet', '--hard', commit], call);
  // Before the files of LFS are filled, because the repository's own index then ignores their changes.
  if (index !== undefined) await cp(path.join(folder, '.git', 'index'), index, COPY);
  await fillLfs(commit, gitFolder, call);
  if (!existsSync(path.join(gitFolder, 'modules'))) return;
  await git(['config', 'submodule.active', '.'], call);
  for (const { name, id } of await listSubmodules(commit, call)) {
    const stored = path.join(gitFolder, 'modules', id);
    if (existsSync(stored))
      await createRepository(stored, path.join(folder, name), { branch: 'main', commit: id }, options);
  }
}

async function copyExisting(from: string, to: string): Promise<void> {
  if (existsSync(from)) await cp(from, to, COPY);
}
