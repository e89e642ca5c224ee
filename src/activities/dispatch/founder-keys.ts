import type { KeyObject } from 'node:crypto';
import { canonicalize } from '../../contract/canonical.ts';
import { Founder, type Attestation, type AttestationStatement } from '../../contract/dispatch/non-delegable.ts';
import { isTextSignedBy, parsePublicKey, exportPublicKey, signText } from '../../lib/ed25519.ts';

/** The public keys of the founders. A founder may have several. */
export type FounderKeys = readonly { readonly founder: string; readonly key: KeyObject }[];

const RAW_KEY = /^[A-Za-z0-9+/]{43}=$/;

/**
 * Parses `founder:base64`, separated by commas. Each key is a raw Ed25519 public key of 32 bytes. Throws with the
 * reason.
 */
export function parseFounderKeys(text: string): FounderKeys {
  return text.split(',').map((part, index) => {
    const [founder = '', encoded = '', ...rest] = part.trim().split(':');
    if (!Founder.safeParse(founder).success || !RAW_KEY.test(encoded) || rest.length > 0) {
      throw new Error(
        `MANDATE_FOUNDER_KEYS: key ${index + 1} is not of the form founder:key with the 32 bytes of an Ed25519 public key in base64; create a key with: mandate attest keygen`,
      );
    }
    return { founder, key: parsePublicKey(Buffer.from(encoded, 'base64').toString('base64url')) };
  });
}

/** Formats a public key for {@link parseFounderKeys}. */
export function formatFounderKey(founder: string, key: KeyObject): string {
  return `${founder}:${Buffer.from(exportPublicKey(key), 'base64url').toString('base64')}`;
}

export function signStatement(statement: AttestationStatement, privateKey: KeyObject): Attestation {
  return { statement, signature: signText(canonicalize(statement), privateKey).toString('base64') };
}

/** Returns whether one of the founder's keys has signed the statement. */
export function isSignedByFounder({ statement, signature }: Attestation, keys: FounderKeys): boolean {
  const text = canonicalize(statement);
  const given = Buffer.from(signature, 'base64');
  return keys.some(({ founder, key }) => founder === statement.founder && isTextSignedBy(key, text, given));
}
