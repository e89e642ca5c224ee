import path from 'node:path';
import type { Base, Merge } from '../contract/agent/change.ts';
import { readRegularFile } from '../files/read-file.ts';
import { askGit, git, GitError, splitEntries, tryGit, type GitCall } from './git.ts';

/** What git makes of two commits without help. */
interface OwnMerge {
  /** The merged files. Those with a conflict have git's markers. */
  readonly tree: string;
  readonly conflicts: string[];
}

/** The merge that an agent has made in its clone. */
type AgentMerge = Merge & OwnMerge;

export const OLD_GIT_CANNOT_MERGE = 'A merge commit needs git 2.38 or newer. Check your version with: git --version';
const COMMIT_ID = /^[0-9a-f]{40}(?:[0-9a-f]{24})?$/;
const MARKER = '^(<{7}|>{7})( |$)';

/** Returns whether this git can merge without a work tree. */
export async function canMerge(call: GitCall): Promise<boolean> {
  const [major = 0, minor = 0] = (await git(['--version'], call)).match(/\d+/g)?.map(Number) ?? [];
  return major > 2 || minor >= 38;
}

/** Merges two commits in a git folder of Mandate's own, where no setting or merge driver of a repository applies. */
export async function mergeCommits(ours: string, theirs: string, own: GitCall): Promise<OwnMerge> {
  const args = ['merge-tree', '--write-tree', '--name-only', '--no-messages', '-z', ours, theirs];
  // Some versions would read the attributes of HEAD, which the executor does not have.
  const { stdout, said } = await tryGit(args, { ...own, config: [['attr.tree', '']] });
  // The exit code is also 1 for a conflict.
  const [tree = '', ...conflicts] = splitEntries(stdout.toString());
  if (COMMIT_ID.test(tree)) return { tree, conflicts: conflicts.filter(Boolean) };
  throw new GitError((await canMerge(own)) ? `The branches cannot be merged. Git said: ${said}` : OLD_GIT_CANNOT_MERGE);
}

/** Returns the files in which a commit conflicts with the branch that it goes into. Empty if git cannot tell. */
export async function listConflicts(commit: string, { mergesInto }: Base, own: GitCall): Promise<string[]> {
  if (mergesInto === undefined) return [];
  try {
    return (await mergeCommits(commit, mergesInto.commit, own)).conflicts;
  } catch (error) {
    if (error instanceof GitError) return [];
    throw error;
  }
}

export async function isAncestor(ancestor: string, commit: string, call: GitCall): Promise<boolean> {
  return (await tryGit(['merge-base', '--is-ancestor', ancestor, commit], call)).ok;
}

/**
 * Returns the merge if the agent of a follow-up has merged, or rebased onto, the tip that its branch goes into. The
 * clone's `.git` only says whether it did. A false claim gains nothing, because the review then shows the missing changes.
 */
export async function findMerge(base: Base, clone: string, own: GitCall): Promise<AgentMerge | undefined> {
  if (base.mergesInto === undefined) return undefined;
  const { branch, commit } = base.mergesInto;
  if (await isAncestor(commit, base.commit, own)) return undefined;
  const folder = path.resolve(clone, '.git');
  // Git does not run in the clone, because it would start the programs that the agent has configured there.
  const variables = { ...own.variables, GIT_ALTERNATE_OBJECT_DIRECTORIES: quotePath(path.join(folder, 'objects')) };
  const call = { ...own, variables, config: [['core.commitGraph', 'false'] as const] };
  const found = await Promise.all(readHeads(folder).map((head) => isAncestor(commit, head, call)));
  return found.includes(true) ? { branch, commit, ...(await mergeCommits(base.commit, commit, own)) } : undefined;
}

/** Returns the conflicting files of a merge that still have a marker which neither parent has. */
export async function listUnresolved(tree: string, base: string, merge: AgentMerge, own: GitCall): Promise<string[]> {
  const unresolved: string[] = [];
  for (const name of merge.conflicts) {
    const [now = 0, ours = 0, theirs = 0] = await Promise.all(
      [tree, base, merge.commit].map(async (each) => {
        const args = ['grep', '--count', '-h', '--extended-regexp', MARKER, each, '--', `:(literal)${name}`];
        return Number((await askGit(args, own)) ?? 0);
      }),
    );
    if (now > Math.max(ours, theirs)) unresolved.push(name);
  }
  return unresolved;
}

/** Returns the commit that a repository has checked out, and those of a merge that is not committed yet. */
function readHeads(folder: string): string[] {
  const read = (name: string): string => {
    try {
      return readRegularFile(path.join(folder, name)).toString().trim();
    } catch {
      return '';
    }
  };
  const head = read('HEAD');
  const [, ref] = /^ref: (refs\/(?!.*\.\.).+)$/.exec(head) ?? [];
  const readPacked = (): string | undefined =>
    read('packed-refs')
      .split('\n')
      .find((line) => line.endsWith(` ${ref}`))
      ?.split(' ')[0];
  const current = ref === undefined ? head : read(ref) || (readPacked() ?? '');
  return [current, ...read('MERGE_HEAD').split('\n', 10)].filter((each) => COMMIT_ID.test(each));
}

/** Without quotes, a colon would separate two folders. */
function quotePath(folder: string): string {
  return `"${folder.replaceAll(/["\\]/g, String.raw`\$&`)}"`;
}
