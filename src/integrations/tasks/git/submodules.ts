// A commit only has the id of a submodule, so edits inside one can't be pushed. To notice them, Mandate keeps an index
// that lists their files like ordinary ones. Git then never opens a submodule's `.git`, which the agent can configure.
import { existsSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import path from 'node:path';
import { readOptionalText } from '../../../files/read-file.ts';
import { replaceFile } from '../../../files/replace-file.ts';
import { listChanges, listTree, SUBMODULE, type TreeEntry } from '../../../git/diff.ts';
import { git, splitEntries, type GitCall, type GitOptions } from '../../../git/git.ts';
import { inGitFolder } from '../../../git/repository.ts';
import { inWorkTree, withIndex, type Workspace } from './tree.ts';

/** What the submodules had besides their files when the agent started. */
interface Start {
  readonly submodules: readonly string[];
  /** What the set-up has created, which the agent's builds may write again. */
  readonly generated: readonly string[];
}

const INDEX = 'submodules-index';
const START = 'submodules.json';

export async function listSubmodules(commit: string, call: GitCall): Promise<TreeEntry[]> {
  return (await listTree(commit, call)).filter(({ mode }) => mode === SUBMODULE);
}

/** Records the current files of a clone's submodules as those that the agent starts with. */
export async function recordSubmodules(clone: Workspace, options: GitOptions): Promise<void> {
  const entries = await listSubmodules('HEAD', inGitFolder(clone.gitFolder, options));
  if (entries.length === 0) return;
  const files: string[][] = [];
  for (const entry of entries) files.push(await listOwnFiles(entry, clone, options));
  for (const name of [START, INDEX, `${INDEX}.lock`]) await rm(path.join(clone.gitFolder, name), { force: true });
  const call = inSubmodules(clone, options);
  const input = files.flatMap((names) => names.map((name) => `${name}\0`)).join('');
  await git(['update-index', '--add', '--remove', '--info-only', '-z', '--stdin'], { ...call, input });
  const submodules = entries.map(({ name }) => name);
  const start: Start = { submodules, generated: await listDifferences(submodules, call) };
  replaceFile(path.join(clone.gitFolder, START), JSON.stringify(start));
}

/** Returns the files in submodules that were changed, added or deleted since {@link recordSubmodules}. */
export async function listSubmoduleEdits(clone: Workspace, options: GitOptions): Promise<string[]> {
  const recorded = readOptionalText(path.join(clone.gitFolder, START));
  if (recorded === '') return [];
  const start = JSON.parse(recorded) as Start;
  const own = inGitFolder(clone.gitFolder, options);
  // A merge can update or remove a submodule, and the commit does include that.
  const merged = clone.checkedOut === undefined ? [] : await listChanges('HEAD', clone.checkedOut, own);
  const submodules = start.submodules.filter((submodule) => !merged.some(({ name }) => name === submodule));
  if (submodules.length === 0) return [];
  const generated = new Set(start.generated);
  return (await listDifferences(submodules, inSubmodules(clone, options))).filter((name) => !generated.has(name));
}

function inSubmodules(clone: Workspace, options: GitOptions): GitCall {
  const call = inWorkTree(clone, options);
  return { ...call, variables: { ...call.variables, GIT_INDEX_FILE: path.resolve(clone.gitFolder, INDEX) } };
}

async function listDifferences(submodules: readonly string[], call: GitCall): Promise<string[]> {
  const paths = submodules.map((name) => `:(literal)${name}`);
  return splitEntries(
    await git(['ls-files', '-z', '--modified', '--others', '--exclude-standard', '--', ...paths], call),
  );
}

/** Returns the files of a submodule and of those inside it, with their paths in the repository around it. */
async function listOwnFiles({ name, id }: TreeEntry, outer: Workspace, options: GitOptions): Promise<string[]> {
  const tree = path.join(outer.tree, name);
  const stored = path.join(outer.gitFolder, 'modules', id);
  const files: string[][] = [];
  if (existsSync(stored)) {
    for (const entry of await listTree(id, inGitFolder(stored, options))) {
      const isNested = entry.mode === SUBMODULE;
      files.push(isNested ? await listOwnFiles(entry, { tree, gitFolder: stored }, options) : [entry.name]);
    }
  } else if (existsSync(path.join(tree, '.git'))) {
    // The user's checkout lacks this submodule, and the set-up has fetched it.
    const list = (call: GitCall): Promise<string> => git(['ls-files', '-z', '--others', '--exclude-standard'], call);
    const found = splitEntries(await withIndex(inWorkTree({ tree, gitFolder: outer.gitFolder }, options), list));
    files.push(found.filter((each) => !each.endsWith('/')));
  }
  return files.flat().map((file) => `${name}/${file}`);
}
