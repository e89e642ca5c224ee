import { GithubLogin } from '../../contract/github-login.ts';
import type { GitHubFiles, PullRequestFeedback } from '../../contract/run/pipeline.ts';
import type { FoundBase } from '../../integrations/tasks/git/base.ts';
import { findForge } from '../../git/forge.ts';
import { isGitHubHost, openGitHub } from '../../kinds/github/access.ts';
import { Repo, type GitHubSettings } from '../../kinds/github/settings.ts';
import { escapeControls, quoteForShell } from '../../values/plain-text.ts';
import { GitHubReader, PullRequestError } from '../../integrations/tasks/github/reader.ts';
import type { TrustedTexts } from '../../integrations/tasks/github/trusted-texts.ts';
import { CommandError, invalidOption } from '../errors.ts';
import { printToStderr } from '../output.ts';
import { requireValid, type DoOptions } from './options.ts';

/** The task that `--pr` or `--issue` stands for. */
export interface GitHubTask {
  readonly objective: string;
  readonly base: FoundBase;
  readonly feedback?: PullRequestFeedback;
  readonly issue?: GitHubFiles;
}

/** The value of `--pr` or `--issue`. Only an address names the repository. */
export interface GitHubReference {
  readonly number: number;
  readonly repo?: string;
}

type OptionName = 'pr' | 'issue';

const EXAMPLES = {
  pr: 'a pull request number or URL, such as 12',
  issue: 'an issue number or URL, such as 42',
};
const NUMBER = /^#?([1-9]\d{0,8})$/;
// A page may be a tab, such as /pull/12/files. GitHub itself says whether the number is an issue or a pull request.
const PAGE_PATH = /^\/([^/]+\/[^/]+)\/(?:pull|issues)\/([1-9]\d{0,8})(?:\/|$)/;
const MAX_NAMED_BOTS = 5;

export function parseReference(field: OptionName, given: string, settings: GitHubSettings): GitHubReference {
  const [, plain] = NUMBER.exec(given) ?? [];
  if (plain !== undefined) return { number: Number(plain) };
  const refuse = (why: string): CommandError => invalidOption(field, given, why);
  const url = /^https?:\/\//i.test(given) && URL.canParse(given) ? new URL(given) : undefined;
  const [, name, number] = PAGE_PATH.exec(url?.pathname ?? '') ?? [];
  const repo = Repo.safeParse(name).data;
  if (url === undefined || repo === undefined) throw refuse(`use ${EXAMPLES[field]}`);
  if (!isGitHubHost(url.hostname.replace(/^www\./, ''), settings))
    throw refuse(`Mandate reads from ${new URL(settings.url).host}. For another GitHub, set MANDATE_GITHUB_URL`);
  return { repo, number: Number(number) };
}

/** Returns the logins of `--trust` in lower case. */
export function parseTrusted({ trust }: DoOptions): string[] {
  return trust.map((login) => GithubLogin.parse(requireValid(GithubLogin, login, 'trust')));
}

/** Returns `owner/name` if the configured API serves a remote. */
export function findGitHubRepo(remote: string, settings: GitHubSettings): string | undefined {
  const forge = findForge(remote);
  return forge && isGitHubHost(forge.host, settings) ? Repo.safeParse(forge.repo).data : undefined;
}

/** Returns `owner/name` of the remote into which a task's work is merged. */
export function requireGitHubRepo(field: OptionName, base: FoundBase, settings: GitHubSettings): string {
  const { remote } = base.mergesInto ?? base;
  const repo = findGitHubRepo(remote, settings);
  if (repo !== undefined) return repo;
  const elsewhere = field === 'pr' ? 'mandate do "TEXT" --branch BRANCH' : 'mandate do "TEXT"';
  throw new CommandError('PullRequest', `--${field} needs a remote on GitHub, but ${base.remoteName} is ${remote}.`, {
    hint: `For a GitHub Enterprise Server, set MANDATE_GITHUB_URL. Elsewhere, run: ${elsewhere}`,
  });
}

/** Runs `read` with the user's token, and turns its errors into those of the command. */
export async function withGitHub<T>(
  field: OptionName,
  settings: GitHubSettings,
  read: (github: GitHubReader) => Promise<T>,
): Promise<T> {
  const token = openGitHub(settings)?.token;
  if (token === undefined) {
    const message = `--${field} needs a token in GH_TOKEN, GITHUB_TOKEN or MANDATE_GITHUB_TOKEN.`;
    throw new CommandError('PullRequest', message, {
      hint: 'Set one and try again: export GH_TOKEN=$(gh auth token)',
    });
  }
  try {
    return await read(new GitHubReader(settings.url, token));
  } catch (error) {
    throw error instanceof PullRequestError ? new CommandError('PullRequest', error.message) : error;
  }
}

/** Prints what the agent does not get, and how to include accounts. */
export function printOmissions({ leftOut, untrusted }: Pick<TrustedTexts, 'leftOut' | 'untrusted'>): void {
  if (leftOut.length === 0) return;
  const bots = untrusted.bots.slice(0, MAX_NAMED_BOTS).map((login) => `--trust ${quoteForShell(login)}`);
  const sentences = [
    `Left out: ${leftOut.join('; ')}.`,
    untrusted.people.length > 0 && 'To include an account, add --trust LOGIN.',
    bots.length > 0 && `To include the ${bots.length === 1 ? 'bot' : 'bots'}, add: ${bots.join(' ')}`,
  ];
  printToStderr(escapeControls(sentences.filter(Boolean).join(' ')));
}
