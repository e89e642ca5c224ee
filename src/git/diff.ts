import { createHash } from 'node:crypto';
import { git, gitBytes, GitError, tryGit, type GitCall } from './git.ts';

/** A changed file as it is afterwards. Mode and id of a deleted file consist of zeros. */
export interface TreeEntry {
  readonly name: string;
  readonly mode: string;
  readonly id: string;
}

interface Diff {
  readonly bytes: Buffer;
  readonly files: number;
  readonly added: number;
  readonly removed: number;
}

/** The mode of an entry that is a repository. */
export const SUBMODULE = '160000';

const MAX_DIFF_MB = 16;
// Each choice is spelled out, so that the defaults of a later version of git do not change the diff.
const FORMAT = [
  '--patch',
  '--full-index',
  '--unified=3',
  '--diff-algorithm=myers',
  '--indent-heuristic',
  '--find-renames=50%',
  '-l1000',
  '--no-ext-diff',
  '--no-textconv',
  '--ignore-submodules=none',
];

/** Lists the files and submodules of a commit. */
export async function listTree(commit: string, call: GitCall): Promise<TreeEntry[]> {
  const entries = (await git(['ls-tree', '-r', '-z', '--full-tree', commit], call)).matchAll(
    /(\d+) \w+ (\w+)\t([^\0]+)\0/g,
  );
  return [...entries].map(([, mode = '', id = '', name = '']) => ({ name, mode, id }));
}

/** Lists the files that differ between two trees or commits. */
export async function listChanges(from: string, to: string, call: GitCall): Promise<TreeEntry[]> {
  const raw = await git(['diff-tree', '-r', '-z', '--no-renames', '--ignore-submodules=none', from, to, '--'], call);
  const entries = [...raw.matchAll(/:\d+ (\d+) \w+ (\w+) \w+\0([^\0]+)\0/g)];
  return entries.map(([, mode = '', id = '', name = '']) => ({ name, mode, id }));
}

/**
 * Returns the diff that approvers read. In a git folder of Mandate's own, it depends only on the two commits. The new
 * content of a binary file gets a line with its size and digest.
 */
export async function createDiff(base: string, commit: string, own: GitCall): Promise<Diff> {
  const maxBytes = MAX_DIFF_MB * 2 ** 20;
  const call = { ...own, maxBytes, config: [['core.quotePath', 'false'] as const] };
  const { ok, stdout, said } = await tryGit(['diff-tree', '-r', ...FORMAT, base, commit, '--'], call);
  if (stdout.length > maxBytes) {
    throw new GitError(
      `The diff is too large to review: more than ${MAX_DIFF_MB} MB. Add generated files to .gitignore, or split the task.`,
    );
  }
  if (!ok) throw new GitError(`The diff cannot be computed. Git said: ${said}`);

  const lines: string[] = [];
  const counts = { files: 0, added: 0, removed: 0 };
  let header = '';
  let content = '';
  let isInHunk = false;
  // Latin-1 keeps the bytes of files in any encoding.
  for (const line of stdout.toString('latin1').split('\n')) {
    lines.push(line);
    if (line.startsWith('diff --git ')) {
      // A file that becomes a link has two sections.
      if (line !== header) counts.files += 1;
      header = line;
      isInHunk = false;
    } else if (isInHunk) {
      if (line.startsWith('+')) counts.added += 1;
      if (line.startsWith('-')) counts.removed += 1;
    } else if (line.startsWith('@@')) isInHunk = true;
    else if (line.startsWith('index ')) content = /\.\.(\w+)/.exec(line)?.[1] ?? '';
    else if (line.startsWith('Binary files ') && /[^0]/.test(content)) lines.push(await describeBinary(content, own));
  }
  return { ...counts, bytes: Buffer.from(lines.join('\n'), 'latin1') };
}

async function describeBinary(id: string, own: GitCall): Promise<string> {
  const bytes = await gitBytes(['cat-file', 'blob', id], own);
  return `Binary content: ${bytes.length} bytes, ${digestOfBytes(bytes)}`;
}

export function digestOfBytes(bytes: Buffer | string): string {
  return `sha256:${createHash('sha256').update(bytes).digest('hex')}`;
}
