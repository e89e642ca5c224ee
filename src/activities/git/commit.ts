import { existsSync } from 'node:fs';
import { appendFile, mkdir, stat, writeFile } from 'node:fs/promises';
import path from 'node:path';
import type { Base } from '../../contract/agent/change.ts';
import { createDiff, digestOfBytes, listChanges, SUBMODULE } from './diff.ts';
import { askGit, git, gitBytes, GitError } from './git.ts';
import type { GitCall, GitOptions } from './git.ts';
import { BUNDLE_BRANCH, inGitFolder, objectFormatOf } from './repository.ts';
import { treeDigest } from './tree.ts';
import type { Workspace } from './tree.ts';

interface Work extends Workspace {
  readonly base: Base;
  readonly message: string;
  /** A folder of the user's checkout, for the name of the author. */
  readonly folder: string;
  /** The folder for the bundle and the diff. */
  readonly into: string;
}

interface Committed {
  readonly commit: string;
  readonly files: number;
  readonly added: number;
  readonly removed: number;
  readonly bundleFile: string;
  readonly diffFile: string;
}

const MAX_FILES = 3_000;
// GitHub refuses larger files.
const MAX_MB = 100;

/**
 * Makes one commit on the base from the files of a clone, and writes its bundle and diff. Returns undefined if nothing
 * changed. The same files and message give the same commit again.
 */
export async function commitTree(work: Work, options: GitOptions): Promise<Committed | undefined> {
  const { base, message, into } = work;
  const own = inGitFolder(work.gitFolder, options);
  const tree = await treeDigest(work, options);
  if (tree === (await git(['rev-parse', `${base.commit}^{tree}`], own))) return undefined;
  await requireDeliverable(tree, work, own);

  const date = await recallDate(`${tree}\n${message}`, work.gitFolder);
  const { name, email } = await readIdentity(work.folder, options);
  const identity = ['AUTHOR', 'COMMITTER'].flatMap((role) =>
    Object.entries({ NAME: name, EMAIL: email, DATE: date }).map(([part, value]) => [`GIT_${role}_${part}`, value]),
  );
  const commit = await git(['commit-tree', '-p', base.commit, tree], {
    ...own,
    variables: { ...own.variables, ...Object.fromEntries(identity) },
    input: `${message.replaceAll('\0', '').trim()}\n`,
  });

  const { bytes, ...counts } = await createDiff(base.commit, commit, own).catch((error: unknown) => {
    throw error instanceof GitError ? refuse(error.message, work) : error;
  });
  const files = { bundleFile: path.join(into, 'change.bundle'), diffFile: path.join(into, 'change.diff') };
  await mkdir(into, { recursive: true });
  await writeFile(files.diffFile, bytes);
  await writeFile(files.bundleFile, await createBundle(base.commit, commit, own));
  return { commit, ...counts, ...files };
}

async function requireDeliverable(tree: string, work: Work, own: GitCall): Promise<void> {
  const changes = await listChanges(work.base.commit, tree, own);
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
}

function refuse(reason: string, { tree }: Work): GitError {
  return new GitError(`${reason} The work is in ${tree}.`);
}

/** Returns the time at which a content was first committed, which an empty file remembers. */
async function recallDate(content: string, gitFolder: string): Promise<string> {
  const file = path.join(gitFolder, `date-${digestOfBytes(content).slice('sha256:'.length)}`);
  await appendFile(file, '');
  return `${Math.floor((await stat(file)).mtimeMs / 1_000)} +0000`;
}

async function readIdentity(folder: string, options: GitOptions): Promise<{ name: string; email: string }> {
  // Otherwise git makes up an address from the name of the machine.
  const call = { ...options, cwd: folder, asUser: true, config: [['user.useConfigOnly', 'true'] as const] };
  const identity = existsSync(folder) ? await askGit(['var', 'GIT_AUTHOR_IDENT'], call) : undefined;
  const [, name = 'Mandate', email = 'mandate@localhost'] = /^(.+) <(.*)> /.exec(identity ?? '') ?? [];
  return { name, email };
}

/** Returns a bundle of one commit. `git bundle create` would need a branch, whose lock can outlive a killed process. */
async function createBundle(base: string, commit: string, own: GitCall): Promise<Buffer> {
  const header = `# v3 git bundle\n@object-format=${objectFormatOf(commit)}\n-${base} base\n${commit} refs/heads/${BUNDLE_BRANCH}\n\n`;
  // With one thread, the pack is the same each time.
  const args = ['pack-objects', '--quiet', '--revs', '--stdout', '--threads=1'];
  return Buffer.concat([Buffer.from(header), await gitBytes(args, { ...own, input: `${commit}\n^${base}\n` })]);
}
