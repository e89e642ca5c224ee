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
// GitHub names Copilot's review `copilot-pull-request-reviewer[bot]`, and that review's comments on lines `Copilot`.
const COPILOT = 'copilot[bot]';
const COPILOT_LOGINS = ['copilot', 'copilot-pull-request-reviewer[bot]'];

/** Says whose texts count. */
export interface TrustQuery {
  /** The repository whose writers count. */
  readonly repo: string;
  /** Logins in lower case that count without write access. */
  readonly named: readonly string[];
  /** The pull request or issue that has the texts. */
  readonly origin: PullName & { readonly isPull: boolean };
}

/**
 * Returns the logins, in lower case, whose texts an agent may read: the token's own account, the named ones, and people
 * with write access. A text's `author_association` does not decide that: it hides private members, and includes readers.
 */
export async function findTrusted(
  github: GitHubReader,
  texts: readonly Authored[],
  { repo, named, origin }: TrustQuery,
): Promise<ReadonlySet<string>> {
  // The token of an app has no account.
  const own = await catchRefusal(github.get('the account', '/user', Account));
  const trusted = new Set([...named, ...(own instanceof GitHubRefusal ? [] : [own.login.toLowerCase()])]);
  if (named.some((login) => COPILOT_LOGINS.includes(login))) trusted.add(COPILOT);
  const rank = ({ author_association = '' }: Authored): number => Number(!KNOWN.includes(author_association));
  const people = texts.filter((text) => text.user && !isByBot(text)).sort((a, b) => rank(a) - rank(b));
  const unknown = [...new Set(people.map(loginOf))].filter((login) => !trusted.has(login));
  for (const login of unknown.slice(0, MAX_ACCOUNTS)) {
    const path = `/repos/${repo}/collaborators/${encodeURIComponent(login)}/permission`;
    const found = await catchRefusal(github.get(`the access of ${login}`, path, Permission));
    if (!(found instanceof GitHubRefusal)) {
      // `write` includes maintainers.
      if (['admin', 'write'].includes(found.permission)) trusted.add(login);
    } else if (found.status === 403) {
      // In another repository, the association `OWNER` may be that of any stranger.
      if (origin.repo.toLowerCase() !== repo.toLowerCase()) return trusted;
      // Only people who may push can ask, which the author of a fork often may not.
      const owners = people.filter(({ author_association }) => author_association === 'OWNER').map(loginOf);
      return new Set([...trusted, ...owners, ...(origin.isPull ? await listPushingReviewers(github, origin) : [])]);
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
export function loginOf(text: Authored): string {
  const login = text.user?.login.toLowerCase() ?? 'a deleted account';
  return isByBot(text) && COPILOT_LOGINS.includes(login) ? COPILOT : login;
}

export function isByBot({ user }: Authored): boolean {
  return user?.type === 'Bot';
}
