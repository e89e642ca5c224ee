import type { PullRequest } from '../../contract/agent/delivery.ts';
import { findForge } from '../../git/forge.ts';
import { createProviderApi, type ProviderApi } from '../../lib/http/api.ts';
import { AccessToken } from '../../lib/http/setting.ts';
import { isRepoAllowed, type GitHubSettings } from './settings.ts';

export const NO_TOKEN =
  'Mandate has no GitHub token. To let it open pull requests, start it with GH_TOKEN, GITHUB_TOKEN or MANDATE_GITHUB_TOKEN.';

/** Returns GitHub's API for pull requests. Without a token of Mandate's own, they are opened as the user. */
export function openGitHub(settings: GitHubSettings | undefined): ProviderApi | undefined {
  const { data } = AccessToken.safeParse(settings?.token ?? settings?.userToken);
  return settings && data !== undefined ? createProviderApi({ url: settings.url, token: data }) : undefined;
}

/** Returns whether the configured API serves the repositories of a host. */
export function isGitHubHost(host: string, settings: GitHubSettings | undefined): boolean {
  return settings !== undefined && [host, `api.${host}`].includes(new URL(settings.url).hostname);
}

/** Returns why the executor cannot open a pull request in `repo` after a push to `remote`, or undefined. */
export function explainNoPullRequest(
  remote: string,
  { repo, fork = repo }: Pick<PullRequest, 'repo' | 'fork'>,
  settings: GitHubSettings | undefined,
): string | undefined {
  const forge = findForge(remote);
  if (forge?.repo !== fork) return `The remote ${remote} is not the repository ${fork}.`;
  if (settings === undefined || !isGitHubHost(forge.host, settings)) {
    return `Mandate opens pull requests only on GitHub. If ${forge.host} is a GitHub Enterprise Server, set MANDATE_GITHUB_URL.`;
  }
  if (openGitHub(settings) === undefined) return NO_TOKEN;
  if (settings.repos.length === 0 || isRepoAllowed(repo, settings.repos)) return undefined;
  return `Mandate may not open pull requests in ${repo}. Add it to MANDATE_GITHUB_REPOS (now: ${settings.repos.join(', ')}).`;
}
