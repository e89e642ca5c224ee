import { z } from 'zod';

/** The issuer of GitHub's logins among the accounts of people. */
export const GITHUB_ISSUER = 'https://github.com';

/** A login in lower case, because GitHub ignores case. */
export const GithubLogin = z
  .string()
  .regex(
    /^@?[\w-]{1,39}(?:\[bot\])?$/,
    'a GitHub username must have at most 39 letters, digits, hyphens and underscores',
  )
  .transform((login) => login.replace('@', '').toLowerCase());

const PREFIX = 'github:';

/** Returns the name of an account that is not linked with a person. */
export function toGithubName(login: string): string {
  return `${PREFIX}${login}`;
}

/** Returns the login in a name such as `github:ana`, or undefined for other names. */
export function readLogin(name: string): string | undefined {
  return name.startsWith(PREFIX) ? name.slice(PREFIX.length).toLowerCase() : undefined;
}

/**
 * Returns whether two names may be one person, such as `github:Ana` and `ana`. Use it only to refuse: anyone can
 * register a login.
 */
export function mayBeSamePerson(one: string, other: string): boolean {
  const [first, second] = [readLogin(one), readLogin(other)];
  if (first === undefined && second === undefined) return one === other;
  return (first ?? one.toLowerCase()) === (second ?? other.toLowerCase());
}
