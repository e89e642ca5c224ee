import { randomUUID } from 'node:crypto';
import { mkdir, rename, writeFile } from 'node:fs/promises';
import path from 'node:path';
import type { Base, Merge } from '../../../contract/agent/change.ts';
import { readOptionalText } from '../../../files/read-file.ts';
import { readAuthor, signOff, writeCommit } from './author.ts';
import { nameSome } from '../../../values/plain-text.ts';
import { createDiff, digestOfBytes, listChanges, SUBMODULE, type TreeEntry } from '../../../git/diff.ts';
import { git, gitBytes, GitError, type GitCall, type GitOptions } from '../../../git/git.ts';
import { findPlainLfsFile } from './lfs.ts';
import { findMerge, listUnresolved } from '../../../git/merge.ts';
import { BUNDLE_BRANCH, inGitFolder, objectFormatOf } from '../../../git/repository.ts';
import type { Staged } from './staged.ts';
import { listSubmoduleEdits } from './submodules.ts';
import { treeDigest, type Workspace } from './tree.ts';

interface Work extends Workspace {
  readonly base: Base;
  readonly message: string;
  /** A folder of the user's checkout, for the name and the key of the author. */
  readonly folder: string;
  /** The folder for the bundle and the diff. */
  readonly into: string;
  readonly isSignedOff?: boolean | undefined;
  /** The commit of the previous round. The new one gets another id, because a refused push is not proposed again. */
  readonly replaces?: string | undefined;
  /** Sees the files before they are stored for good, and may change them in the clone, or throw. */
  readonly prepare?: ((change: Pick<Staged, 'parents' | 'files'>) => Promise<void>) | undefined;
  /** Sees the change before it is committed. Returns the final message, or throws. */
  readonly accept?: (change: {
    readonly message: string;
    readonly files: readonly TreeEntry[];
    readonly diff: Buffer;
  }) => Promise<string>;
}

interface Committed {
  readonly commit: string;
  readonly message: string;
  readonly isSigned: boolean;
  readonly files: number;
  readonly added: number;
  readonly removed: number;
  readonly bundleFile: string;
  readonly diffFile: string;
  readonly merge?: Merge;
}

const MAX_FILES = 3_000;
// GitHub refuses larger files.
const MAX_MB = 100;

/**
 * Makes one commit on the base from the files of a clone, and writes its bundle and diff. Returns undefined if nothing
 * changed. The same files and message give the same commit again. If the agent has merged, it is a merge commit, and its
 * diff has what differs from git's own merge.
 */
export async function commitTree(work: Work, options: GitOptions): Promise<Committed | undefined> {
  const { base, into, replaces } = work;
  const own = inGitFolder(work.gitFolder, options);
  const merged = await findMerge(base, work.tree, own);
  const parents = merged === undefined ? ([base.commit] as const) : ([base.commit, merged.commit] as const);
  const lost = await listSubmoduleEdits({ ...work, checkedOut: merged?.tree }, options);
  if (lost.length > 0) {
    throw refuse(
      `Changes inside a submodule can't be committed: ${nameSome(lost)}. Undo them, and empty any submodule that you fetched yourself. Say in your last message what the submodule needs.`,
      work,
    );
  }
  const storeFiles = (): Promise<string> => treeDigest({ ...work, checkedOut: merged?.tree }, options);
  let tree = await storeFiles();
  const before = merged?.tree ?? (await git(['rev-parse', `${base.commit}^{tree}`], own));
  if (tree === before && merged === undefined) return undefined;
  const unresolved = merged === undefined ? [] : await listUnresolved(tree, base.commit, merged, own);
  if (unresolved.length > 0)
    throw refuse(`The merge has left conflict markers in ${nameSome(unresolved)}. Resolve these conflicts.`, work);
  if (work.prepare !== undefined) {
    await work.prepare({ parents, files: tree });
    tree = await storeFiles();
    if (tree === before && merged === undefined) return undefined;
  }
  const changes = await listChanges(before, tree, own);
  await requireDeliverable(tree, changes, work, own);
  const { bytes, ...counts } = await createDiff(before, tree, own).catch((error: unknown) => {
    throw error instanceof GitError ? refuse(error.message, work) : error;
  });

  const author = await readAuthor(work.folder, options);
  const given = work.message.replaceAll('\0', '').trim();
  const complete = work.isSignedOff ? await signOff(given, author, own) : given;
  const message = (await work.accept?.({ message: complete, files: changes, diff: bytes })) ?? complete;
  const content = `${[tree, replaces ?? '', ...parents.slice(1)].join(' ')}\n${message}`;
  const commit = await recallCommit(content, work.gitFolder, async () =>
    writeCommit({ tree, parents, message, author }, await dateAfter(replaces, own)),
  );
  const files = { bundleFile: path.join(into, 'change.bundle'), diffFile: path.join(into, 'change.diff') };
  await mkdir(into, { recursive: true });
  await writeFile(files.diffFile, bytes);
  await writeFile(files.bundleFile, await createBundle(parents, commit, own));
  const merge = merged && { merge: { branch: merged.branch, commit: merged.commit, conflicts: merged.conflicts } };
  return { commit, message, isSigned: author.signing !== undefined, ...counts, ...files, ...merge };
}

async function requireDeliverable(
  tree: string,
  changes: readonly TreeEntry[],
  work: Work,
  own: GitCall,
): Promise<void> {
  const nested = changes.find(({ mode }) => mode === SUBMODULE);
  if (nested !== undefined) {
    throw refuse(
      `The folder ${nested.name} is a git repository of its own, so its files cannot be committed. Remove ${nested.name}/.git, or add the folder to .gitignore.`,
      work,
    );
  }
  if (changes.length > MAX_FILES) {
    const example = changes[Math.floor(changes.length / 2)]?.name;
    throw refuse(
      `The change has ${changes.length} files, such as ${example}; at most ${MAX_FILES} can be reviewed. Add generated files to .gitignore, or split the task.`,
      work,
    );
  }
  const input = changes.map(({ id }) => `${id}\n`).join('');
  const lines = (await git(['cat-file', '--batch-check=%(objectsize)'], { ...own, input })).split('\n');
  // Deleted files are reported as missing.
  const sizes = lines.map((line) => (Number(line) || 0) / 2 ** 20);
  const total = sizes.reduce((sum, size) => sum + size, 0);
  if (total > MAX_MB) {
    const largest = changes[sizes.indexOf(Math.max(...sizes))]?.name;
    throw refuse(
      `The changed files have ${Math.ceil(total)} MB; at most ${MAX_MB} MB can be pushed. Remove the largest, ${largest}, or add it to .gitignore.`,
      work,
    );
  }
  const plain = await findPlainLfsFile(tree, changes, own);
  if (plain !== undefined) {
    throw refuse(
      `The file ${plain} belongs in Git LFS, to which Mandate does not upload. Restore or remove it, and say so in your last message.`,
      work,
    );
  }
}

function refuse(reason: string, { tree }: Work): GitError {
  return new GitError(`${reason} The work is in ${tree}.`);
}

/** Returns a call whose commits are later than this one, also within the same second. */
async function dateAfter(commit: string | undefined, own: GitCall): Promise<GitCall> {
  if (commit === undefined) return own;
  const earlier = Number(await git(['log', '-1', '--format=%ct', commit, '--'], own));
  const seconds = Math.max(earlier + 1, Math.floor(Date.now() / 1_000));
  return { ...own, variables: { ...own.variables, GIT_COMMITTER_DATE: `@${seconds}` } };
}

/** Makes the commit of a content once. Its date and its signature would give another id each time. */
async function recallCommit(content: string, gitFolder: string, make: () => Promise<string>): Promise<string> {
  const file = path.join(gitFolder, `commit-${digestOfBytes(content).slice('sha256:'.length)}`);
  const stored = readOptionalText(file);
  if (stored !== '') return stored;
  const commit = await make();
  const draft = `${file}.${randomUUID()}`;
  await writeFile(draft, commit);
  await rename(draft, file);
  return commit;
}

/** Returns a bundle of one commit. `git bundle create` would need a branch, whose lock can outlive a killed process. */
async function createBundle(parents: readonly string[], commit: string, own: GitCall): Promise<Buffer> {
  const needed = parents.map((parent) => `-${parent} base\n`).join('');
  const header = `# v3 git bundle\n@object-format=${objectFormatOf(commit)}\n${needed}${commit} refs/heads/${BUNDLE_BRANCH}\n\n`;
  // With one thread, the pack is the same each time.
  const args = ['pack-objects', '--quiet', '--revs', '--stdout', '--threads=1'];
  const input = `${[commit, ...parents].join('\n^')}\n`;
  return Buffer.concat([Buffer.from(header), await gitBytes(args, { ...own, input })]);
}
