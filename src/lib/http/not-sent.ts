// Errors that occur before a request is sent: the connection timed out, or the server's certificate was refused.
const BEFORE_THE_REQUEST = new Set([
  'UND_ERR_CONNECT_TIMEOUT',
  'ERR_TLS_CERT_ALTNAME_INVALID',
  // Common certificate errors, by OpenSSL's names.
  'CERT_HAS_EXPIRED',
  'CERT_NOT_YET_VALID',
  'DEPTH_ZERO_SELF_SIGNED_CERT',
  'SELF_SIGNED_CERT_IN_CHAIN',
  'UNABLE_TO_GET_ISSUER_CERT',
  'UNABLE_TO_GET_ISSUER_CERT_LOCALLY',
  'UNABLE_TO_VERIFY_LEAF_SIGNATURE',
]);

const MAX_DEPTH = 8;

/**
 * Returns the code of an error that proves that no byte was sent. Returns undefined for all other errors, also if only
 * some of several connection attempts are known to have failed. Searches causes, because clients wrap errors.
 */
export function findNotSentCode(error: unknown, depth = 0): string | undefined {
  if (!(error instanceof Error) || depth === MAX_DEPTH) return undefined;
  if (error instanceof AggregateError) {
    const codes = error.errors.map((each) => findNotSentCode(each, depth + 1));
    return codes.length > 0 && codes.every((code) => code !== undefined) ? codes[0] : undefined;
  }
  return ownNotSentCode(error) ?? findNotSentCode(error.cause, depth + 1);
}

function ownNotSentCode(error: Error): string | undefined {
  const { code, syscall } = error as { code?: unknown; syscall?: unknown };
  if (typeof code !== 'string') return undefined;
  const isBefore = syscall === 'getaddrinfo' || syscall === 'connect' || BEFORE_THE_REQUEST.has(code);
  return isBefore ? code : undefined;
}
