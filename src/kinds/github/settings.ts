import { z } from 'zod';
import { Listed } from '../../lib/http/setting.ts';

/** Settings of the kinds `github_comment` and `github_pull_request`. */
export interface GitHubSettings {
  /** `https://api.github.com`, or `https://HOST/api/v3` of a GitHub Enterprise Server. */
  readonly url: string;
  readonly token?: string | undefined;
  /** GH_TOKEN or GITHUB_TOKEN, with which pull requests are opened if there is no `token`. */
  readonly userToken?: string | undefined;
  /** The repositories where the executor may comment: `owner/name`, or `owner/*` for all of an owner. */
  readonly repos: readonly string[];
}

// Excludes `.` and `..`, which would change the path of a URL.
const NAME = /(?!\.{1,2}$)[A-Za-z0-9._-]{1,100}/;
const OWNER = /[A-Za-z0-9][A-Za-z0-9_-]{0,38}/;

/** `owner/name`. */
export const Repo = z
  .string()
  .regex(
    new RegExp(`^${OWNER.source}/${NAME.source}$`),
    'the repository must have the form owner/name, as in octocat/hello-world',
  );

/** The repositories where the executor may comment, separated by commas or line breaks. */
export const AllowedRepos = Listed.pipe(
  z.array(
    z
      .string()
      .regex(
        new RegExp(`^${OWNER.source}/(\\*|${NAME.source})$`),
        'must be a GitHub repository in the form owner/name, or owner/* for all repositories of an owner',
      ),
  ),
);

/** Returns whether a list contains a repository. GitHub ignores upper and lower case in names. */
export function isRepoAllowed(repo: string, repos: readonly string[]): boolean {
  const given = repo.toLowerCase();
  return repos
    .map((allowed) => allowed.toLowerCase())
    .some((allowed) => (allowed.endsWith('/*') ? given.startsWith(allowed.slice(0, -1)) : given === allowed));
}
