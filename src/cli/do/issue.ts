import { Branch } from '../../contract/agent/delivery.ts';
import { findBase } from '../../integrations/tasks/git/base.ts';
import type { GitHubSettings } from '../../kinds/github/settings.ts';
import { escapeControls } from '../../values/plain-text.ts';
import { readIssue } from '../../integrations/tasks/github/issue.ts';
import { printToStderr } from '../output.ts';
import {
  parseReference,
  parseTrusted,
  printOmissions,
  requireGitHubRepo,
  withGitHub,
  type GitHubTask,
} from './github.ts';
import { requireText, requireValid, type DoOptions } from './options.ts';

/** Reads the issue of `--issue`. The user's words stay as they are, because they may be one of the agent's commands. */
export async function readIssueTask(
  text: string | undefined,
  options: DoOptions,
  settings: GitHubSettings,
): Promise<GitHubTask> {
  const reference = parseReference('issue', options.issue ?? '', settings);
  const named = parseTrusted(options);
  const wanted = {
    folder: process.cwd(),
    remote: options.remote,
    base: options.base === undefined ? undefined : requireText(options.base, 'base'),
    branch: options.branch === undefined ? undefined : requireValid(Branch, options.branch, 'branch'),
  };
  const base = await findBase(wanted, { env: process.env });
  const repo = requireGitHubRepo('issue', base, settings);
  const read = await withGitHub('issue', settings, (github) =>
    readIssue(github, { repo, ...reference }, { repo, named }),
  );
  const { issue, name, title, isClosed } = read;
  printToStderr(escapeControls(`Issue ${name}${isClosed ? ' (closed)' : ''}: ${title}`));
  printOmissions(read);
  return { objective: text ?? `Resolve issue ${name}: ${title}`, base, issue };
}
