import { createHash, randomBytes, type KeyObject } from 'node:crypto';
import {
  AGENT_KEY_PREFIX,
  formatPersonalToken,
  formatTokenProof,
  START_KEY_MARK,
  textToSign,
  type PersonalToken,
  type Proven,
  type TokenProof,
} from '../../policy/approval/token.ts';
import {
  isTextSignedBy,
  createPrivateKeyFromSeed,
  parsePublicKey,
  exportPublicKey,
  signText,
} from '../../lib/ed25519.ts';

// The label binds the derived key to this purpose.
const SEED_PREFIX = 'mandate-token-1\n';

const RAW_KEY = /^[A-Za-z0-9_-]{43}$/;

/** Creates a personal token, which is shown once. Only its id and public key are stored. */
export function createPersonalToken(): { readonly token: string; readonly id: string; readonly publicKey: string } {
  const token = { id: randomBytes(8).toString('hex'), secret: randomBytes(32).toString('base64url') };
  return { token: formatPersonalToken(token), id: token.id, publicKey: exportPublicKey(derivePrivateKey(token)) };
}

/** Creates an agent key, which is stored like a token. */
export function createAgentKey(): { readonly key: string; readonly id: string; readonly publicKey: string } {
  const { token, ...stored } = createPersonalToken();
  return { key: token.replace('mdt_', AGENT_KEY_PREFIX), ...stored };
}

/** Creates a key that can only start named pipelines, and read the results of its own runs. */
export function createStartKey(): ReturnType<typeof createAgentKey> {
  const { publicKey, ...created } = createAgentKey();
  return { ...created, publicKey: START_KEY_MARK + publicKey };
}

// The digests of the secrets that have matched, by public key. An agent sends its key with each call, and deriving the
// public key is slow. Callers still read revocations from the database.
const MATCHED = new Map<string, string>();

/** Returns whether a token belongs to this public key (base64url). */
export function doesTokenMatchPublicKey(token: PersonalToken, publicKey: string): boolean {
  const digest = createHash('sha256').update(token.secret).digest('base64');
  if (MATCHED.get(publicKey) === digest) return true;
  if (exportPublicKey(derivePrivateKey(token)) !== publicKey) return false;
  MATCHED.set(publicKey, digest);
  return true;
}

export function createProof(token: PersonalToken, proven: Proven, timeMs: number): string {
  const made = { token: token.id, timeMs };
  const signature = signText(textToSign(made, proven), derivePrivateKey(token)).toString('base64url');
  return formatTokenProof({ ...made, signature });
}

/** Returns whether a proof was made for exactly this message, with the token of this public key (base64url). */
export function isValidProof(proof: TokenProof, proven: Proven, publicKey: string): boolean {
  // A key that was changed in the database verifies no proof.
  if (!RAW_KEY.test(publicKey)) return false;
  return isTextSignedBy(
    parsePublicKey(publicKey),
    textToSign(proof, proven),
    Buffer.from(proof.signature, 'base64url'),
  );
}

function derivePrivateKey({ secret }: PersonalToken): KeyObject {
  const seed = createHash('sha256').update(SEED_PREFIX).update(Buffer.from(secret, 'base64url')).digest();
  return createPrivateKeyFromSeed(seed);
}
