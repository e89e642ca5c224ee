import { cp, mkdtemp, rm } from 'node:fs/promises';
import path from 'node:path';
import { listChanges, SUBMODULE, type TreeEntry } from '../../../git/diff.ts';
import { git, gitBytes, GitError, splitEntries, tryGit, type GitCall, type GitOptions } from '../../../git/git.ts';
import { inGitFolder } from '../../../git/repository.ts';

export interface Workspace {
  readonly tree: string;
  readonly gitFolder: string;
  /** The result of `treeDigest` after the set-up. Files that have not changed since count as those of the base. */
  readonly setUp?: string | undefined;
  /** The tree or commit that git has checked out over the base, such as a merge. Its files count even if they are ignored. */
  readonly checkedOut?: string | undefined;
}

/** Stores the files of a clone that git does not ignore, and returns the id of their tree. Never reads the clone's `.git`. */
export async function treeDigest(workspace: Workspace, options: GitOptions): Promise<string> {
  const { gitFolder, setUp, checkedOut } = workspace;
  return withIndex(inWorkTree(workspace, options), async (call, index) => {
    await cp(path.join(gitFolder, 'index'), index, { preserveTimestamps: true });
    if (checkedOut !== undefined)
      await setEntries((await listChanges('HEAD', checkedOut, call)).map(formatEntry), call);
    await addFiles(call);
    if (setUp !== undefined) await dropSetUp(setUp, checkedOut ?? 'HEAD', call);
    return git(['write-tree'], call);
  });
}

/** Returns a call that works on the files of a clone, with Mandate's git folder in place of the clone's own. */
export function inWorkTree({ tree, gitFolder }: Workspace, options: GitOptions): GitCall {
  const own = inGitFolder(gitFolder, options);
  return { ...own, cwd: tree, variables: { ...own.variables, GIT_WORK_TREE: path.resolve(tree) } };
}

/** Calls `use` with a new index, which leaves no lock behind if the process dies. */
export async function withIndex<T>(call: GitCall, use: (indexed: GitCall, index: string) => Promise<T>): Promise<T> {
  const scratch = await mkdtemp(path.resolve(call.variables?.['GIT_DIR'] ?? path.join(call.cwd, '.git'), 'index-'));
  const index = path.join(scratch, 'index');
  try {
    return await use({ ...call, variables: { ...call.variables, GIT_INDEX_FILE: index } }, index);
  } finally {
    await rm(scratch, { recursive: true, force: true });
  }
}

/** Turns the files of a clone from one stored tree back into another. */
export async function restoreFiles(
  { tree, gitFolder, from, to }: Readonly<Record<'tree' | 'gitFolder' | 'from' | 'to', string>>,
  options: GitOptions,
): Promise<void> {
  if (from === to) return;
  await withIndex(inWorkTree({ tree, gitFolder }, options), async (call) => {
    await git(['read-tree', from], call);
    await git(['update-index', '-q', '--ignore-submodules', '--refresh'], call);
    await git(['read-tree', '--reset', '-u', to], call);
  });
}

/** Returns the stored tree `after`, in which only the named files differ from `before`. */
export async function keepChanges(
  {
    gitFolder,
    before,
    after,
    names,
  }: Readonly<Record<'gitFolder' | 'before' | 'after', string>> & { readonly names: readonly string[] },
  options: GitOptions,
): Promise<string> {
  if (before === after) return after;
  return withIndex(inGitFolder(gitFolder, options), async (call) => {
    const undone = (await listChanges(after, before, call)).filter(({ name }) => !names.includes(name));
    await git(['read-tree', after], call);
    await setEntries(undone.map(formatEntry), call);
    return git(['write-tree'], call);
  });
}

/** Returns the files of a commit that were changed or deleted in its checkout, except those that the set-up changes. */
export async function listRewritten(
  commit: string,
  checkout: Workspace & { readonly setUp: string },
  options: GitOptions,
): Promise<string[]> {
  const own = inGitFolder(checkout.gitFolder, options);
  const now = await treeDigest({ ...checkout, setUp: undefined, checkedOut: commit }, options);
  const bySetUp = new Set((await listChanges('HEAD', checkout.setUp, own)).map(({ name }) => name));
  const changed = (await listChanges(now, commit, own)).filter(
    ({ name, mode }) => Number(mode) !== 0 && !bySetUp.has(name),
  );
  if (changed.length === 0) return [];
  const found = new Map((await listChanges(commit, now, own)).map((entry) => [entry.name, entry]));
  const rewritten: string[] = [];
  for (const entry of changed) {
    const { mode, id } = found.get(entry.name) ?? {};
    // After the first such file, the verdict is certain.
    const mayBeIntact = rewritten.length === 0 && mode === entry.mode && entry.mode.startsWith('100');
    if (!mayBeIntact || id !== (await normalize(entry, inWorkTree(checkout, options)))) rewritten.push(entry.name);
  }
  return rewritten;
}

/** Returns the id that a file gets when it is checked out and added again. Its line ends may be older than its attributes. */
async function normalize({ name, id }: TreeEntry, call: GitCall): Promise<string> {
  const input = await gitBytes(['cat-file', '--filters', `--path=${name}`, id], call);
  return git(['hash-object', '--stdin', `--path=${name}`], { ...call, input });
}

/** Adds all files, and an entry for each nested repository. Git would enter those, and run what they configure. */
async function addFiles(call: GitCall): Promise<void> {
  const [tracked, untracked, base] = await Promise.all([
    git(['ls-files', '-z', '--stage'], call),
    git(['ls-files', '-z', '--others', '--exclude-standard'], call),
    git(['rev-parse', 'HEAD'], call),
  ]);
  const submodules = splitEntries(tracked)
    .filter((entry) => entry.startsWith(SUBMODULE))
    .map((entry) => entry.slice(entry.indexOf('\t') + 1));
  const nested = splitEntries(untracked)
    .filter((name) => name.endsWith('/'))
    .map((name) => name.slice(0, -1));
  const input = ['.', ...[...submodules, ...nested].map((name) => `:(exclude,literal)${name}`)].join('\0');
  const { ok, said } = await tryGit(['add', '--all', '--pathspec-from-file=-', '--pathspec-file-nul'], {
    ...call,
    input,
  });
  // Git complains about an excluded submodule below an ignored folder, but adds everything else.
  if (!ok && !said.startsWith('The following paths are ignored'))
    throw new GitError(`The files in ${call.cwd} cannot be stored. Git said: ${said}`);
  await setEntries(
    nested.map((name) => `${SUBMODULE} ${base}\t${name}`),
    call,
  );
}

/** Restores the original version of each file that the set-up changed and the agent did not. */
async function dropSetUp(setUp: string, original: string, call: GitCall): Promise<void> {
  const listNames = async (to: string): Promise<Set<string>> =>
    new Set((await listChanges(setUp, to, call)).map(({ name }) => name));
  const [byAgent, bySetUp] = await Promise.all([listNames(await git(['write-tree'], call)), listNames('HEAD')]);
  const restored = (await listChanges(setUp, original, call)).filter(
    ({ name }) => bySetUp.has(name) && !byAgent.has(name),
  );
  await setEntries(restored.map(formatEntry), call);
}

function formatEntry({ mode, id, name }: TreeEntry): string {
  return `${mode} ${id}\t${name}`;
}

async function setEntries(entries: readonly string[], call: GitCall): Promise<void> {
  if (entries.length === 0) return;
  await git(['update-index', '-z', '--index-info'], { ...call, input: `${entries.join('\0')}\0` });
}
