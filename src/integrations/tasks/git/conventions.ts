import { existsSync } from 'node:fs';
import type { Conventions } from '../../../contract/agent/change.ts';
import { truncate } from '../../../contract/text.ts';
import { askGit, git, splitEntries, type GitCall, type GitOptions } from '../../../git/git.ts';
import { inGitFolder } from '../../../git/repository.ts';

const SUBJECTS = 8;
const MAX_SUBJECT = 120;
const MAX_TEMPLATE = 6_000;
// In the order in which GitHub looks.
const TEMPLATE_FOLDERS = ['.github/', '', 'docs/'];

/** Returns what an agent is told about a checkout, whose base is in Mandate's git folder. */
export async function readConventions(folder: string, gitFolder: string, options: GitOptions): Promise<Conventions> {
  const [prefix = '', log] = await Promise.all([
    existsSync(folder) ? askGit(['rev-parse', '--show-prefix'], { ...options, cwd: folder, asUser: true }) : '',
    git(
      ['log', '-z', '--no-merges', `--max-count=${SUBJECTS}`, '--format=%s', 'HEAD', '--'],
      inGitFolder(gitFolder, options),
    ),
  ]);
  return {
    subfolder: prefix.replace(/\/$/, ''),
    subjects: splitEntries(log).map((each) => truncate(each, MAX_SUBJECT)),
  };
}

/** Returns the template for pull requests that a commit has, or undefined. */
export async function readTemplate(commit: string, own: GitCall): Promise<string | undefined> {
  const entries = splitEntries(await git(['ls-tree', '-z', commit, '--', '.', '.github/', 'docs/'], own));
  for (const folder of TEMPLATE_FOLDERS) {
    const pattern = new RegExp(String.raw`^100\d+ blob (\w+)\t${folder}pull_request_template(?:\.md|\.txt)?$`, 'i');
    const id = entries.map((entry) => pattern.exec(entry)?.[1]).find(Boolean);
    if (id !== undefined)
      return truncate((await git(['cat-file', 'blob', id], own)).replaceAll(/[\r\0]/g, '').trim(), MAX_TEMPLATE);
  }
  return undefined;
}
