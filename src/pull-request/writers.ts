import { z } from 'zod';
import type { Authored } from './pull.ts';
import { catchRefusal, GitHubRefusal, type GitHubReader, type PullName } from './reader.ts';

const Permission = z.object({ permission: z.string() });
const Account = z.object({ login: z.string() });
const Reviewer = z.object({
  author: Account.extend({ __typename: z.string() }).nullable(),
  authorCanPushToRepository: z.boolean(),
});

// Each account costs a request, and anybody can comment on a public pull request.
const MAX_ACCOUNTS = 100;
const KNOWN = ['OWNER', 'MEMBER', 'COLLABORATOR'];

/**
 * Returns the logins, in lower case, whose texts an agent may read: the token's own account, the named ones, and people
 * with write access. A text's `author_association` does not decide that: it hides private members, and includes readers.
 */
export async function findTrusted(
  github: GitHubReader,
  pull: PullName,
  texts: readonly Authored[],
  named: readonly string[],
): Promise<ReadonlySet<string>> {
  // The token of an app has no account.
  const own = await catchRefusal(github.get('the account', '/user', Account));
  const trusted = new Set([...named, ...(own instanceof GitHubRefusal ? [] : [own.login.toLowerCase()])]);
  const rank = ({ author_association = '' }: Authored): number => Number(!KNOWN.includes(author_association));
  const people = texts.filter(({ user }) => user && user.type !== 'Bot').sort((a, b) => rank(a) - rank(b));
  const unknown = [...new Set(people.map(loginOf))].filter((login) => !trusted.has(login));
  for (const login of unknown.slice(0, MAX_ACCOUNTS)) {
    const path = `/repos/${pull.repo}/collaborators/${encodeURIComponent(login)}/permission`;
    const found = await catchRefusal(github.get(`the access of ${login}`, path, Permission));
    if (!(found instanceof GitHubRefusal)) {
      // `write` includes maintainers.
      if (['admin', 'write'].includes(found.permission)) trusted.add(login);
    } else if (found.status === 403) {
      // Only people who may push can ask, which the author of a fork often may not.
      const owners = people.filter(({ author_association }) => author_association === 'OWNER').map(loginOf);
      return new Set([...trusted, ...owners, ...(await listPushingReviewers(github, pull))]);
    } else if (found.status !== 404) throw found;
  }
  return trusted;
}

async function listPushingReviewers(github: GitHubReader, pull: PullName): Promise<string[]> {
  const selection = 'author { __typename login } authorCanPushToRepository';
  const reviews = await catchRefusal(github.listNodes(pull, 'reviews', selection, Reviewer));
  if (reviews instanceof GitHubRefusal) return [];
  // This API names a bot without `[bot]`, and a stranger may have that login.
  return reviews.flatMap(({ author, authorCanPushToRepository }) =>
    authorCanPushToRepository && author?.['__typename'] === 'User' ? [author.login.toLowerCase()] : [],
  );
}

/** Returns the author's login in lower case, or a text that is no login if the account was deleted. */
export function loginOf({ user }: Authored): string {
  return user?.login.toLowerCase() ?? 'a deleted account';
}
