import { createPrivateKey, createPublicKey, sign, verify, type KeyObject } from 'node:crypto';

export function signText(text: string, privateKey: KeyObject): Buffer {
  return sign(null, Buffer.from(text, 'utf8'), privateKey);
}

export function isTextSignedBy(key: KeyObject, text: string, signature: Buffer): boolean {
  return verify(null, Buffer.from(text, 'utf8'), key, signature);
}

/** Creates a public key from its 32 bytes in base64url. */
export function parsePublicKey(raw: string): KeyObject {
  return createPublicKey({ format: 'jwk', key: { kty: 'OKP', crv: 'Ed25519', x: raw } });
}

/** Returns the 32 bytes of a public key in base64url. Accepts the private key, too. */
export function exportPublicKey(key: KeyObject): string {
  return (key.type === 'private' ? createPublicKey(key) : key).export({ format: 'jwk' }).x ?? '';
}

// PKCS #8 header of an Ed25519 seed (RFC 8410).
const BEFORE_SEED = Buffer.from('302e020100300506032b657004220420', 'hex');

/** Creates a private key from a seed of 32 bytes. */
export function createPrivateKeyFromSeed(seed: Buffer): KeyObject {
  return createPrivateKey({ format: 'der', type: 'pkcs8', key: Buffer.concat([BEFORE_SEED, seed]) });
}
