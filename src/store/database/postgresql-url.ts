import { StoreUnavailable } from './unavailable.ts';

/**
 * Returns the host and the database of a URL, without user, password and parameters.
 * @throws StoreUnavailable if the URL is invalid. The message does not contain it, because it may include a password.
 */
export function describeDatabase(url: string): string {
  const parsed = URL.canParse(url) ? new URL(url) : undefined;
  if (/^postgres(?:ql)?:\/\/[^:/?#]*:.*[/?#].*@/s.test(url) && (parsed === undefined || isCutShort(parsed))) {
    throw new StoreUnavailable(
      'The password in DATABASE_URL contains a character that must be URL-encoded. Write # as %23, / as %2F and ? as %3F.',
    );
  }
  if (parsed === undefined || !['postgres:', 'postgresql:'].includes(parsed.protocol)) {
    throw new StoreUnavailable(
      'DATABASE_URL is not a PostgreSQL URL. Set DATABASE_URL to: postgresql://user:password@host:5432/database',
    );
  }
  return `PostgreSQL at ${parsed.host === '' ? 'the local socket' : parsed.host}${parsed.pathname}`;
}

/** `ana:12#34@db` is a valid URL with the host `ana` and the port 12. The `@` in `?user=ana@corp` is harmless. */
function isCutShort({ username, pathname, searchParams, hash }: URL): boolean {
  return [hash, ...searchParams.keys(), username === '' ? pathname : ''].some((part) => part.includes('@'));
}

/**
 * The pg package verifies the certificate in all of these modes, but warns that a later version will not. An explicit
 * mode keeps the meaning of the URL.
 */
export function replaceVerifyFullAliases(url: string): string {
  return url.includes('uselibpqcompat=')
    ? url
    : url.replace(/([?&]sslmode=)(?:prefer|require|verify-ca)\b/, '$1verify-full');
}
