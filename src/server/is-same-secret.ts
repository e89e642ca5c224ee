import { createHmac, timingSafeEqual } from 'node:crypto';
import { listSecrets } from '../../packages/tools/shared/rotated-secret.ts';

/** Compares secrets in constant time. */
export function isSameSecret(given: string, expected: string): boolean {
  const [one, other] = [Buffer.from(given), Buffer.from(expected)];
  return one.length === other.length && timingSafeEqual(one, other);
}

/** Returns whether a signature is the prefix and the content's HMAC with one secret of a setting, `new,old`. */
export function isSignedWith(
  setting: string,
  prefix: string,
  content: string | Uint8Array,
  signature: string,
): boolean {
  // Other services accept a secret with a comma.
  return [setting, ...listSecrets(setting)].some((secret) =>
    isSameSecret(signature, prefix + createHmac('sha256', secret).update(content).digest('hex')),
  );
}
