import { doesTokenMatchPublicKey } from '../../activities/approval/decision-proof.ts';
import { MandateError } from '../../client/error.ts';
import { parseAgentKey, readStartPublicKey } from '../../policy/approval/token.ts';
import type { Store } from '../../store/open.ts';
import { START_KEY_LIMIT } from './start-key.ts';

type KeyStore = Pick<Store, 'tokens'>;

/** The agent that has sent a key. */
export interface KeyHolder {
  readonly id: string;
  readonly keyId: string;
}

/** Thrown for a genuine key that was revoked or has expired, or whose agent is disabled. */
export class LapsedKey extends MandateError {
  readonly holder: KeyHolder;

  constructor(holder: KeyHolder, cause: string, fix?: string) {
    super('NotSignedIn', explainRefusal(cause, fix));
    this.holder = holder;
  }
}

/** A key that an operator has ended. A laptop then refuses all calls, which it does not after an expiry. */
export class RevokedKey extends LapsedKey {}

/** Authenticates an agent by the key in a header. Throws `NotSignedIn` with a message for the agent's model. */
export async function authenticateAgent(authorization: string | undefined, store: KeyStore): Promise<KeyHolder> {
  const [, given = ''] = /^Bearer +(\S+)$/i.exec(authorization ?? '') ?? [];
  if (given === '') throw createRefusal('The header "Authorization: Bearer KEY" is missing');
  const key = parseAgentKey(given);
  if (key === undefined) throw createRefusal('The key is not a complete agent key (mdk_..., 64 characters)');
  return findHolder(key.id, store, (publicKey) => doesTokenMatchPublicKey(key, publicKey));
}

/** Rejects like {@link authenticateAgent} if a key has lapsed since it was authenticated. */
export async function checkAgentKey(keyId: string, store: KeyStore): Promise<void> {
  await findHolder(keyId, store, () => true);
}

async function findHolder(
  keyId: string,
  { tokens }: KeyStore,
  isGenuine: (publicKey: string) => boolean,
): Promise<KeyHolder> {
  const stored = await tokens.getAgentKey(keyId);
  const startPublicKey = stored && readStartPublicKey(stored.publicKey);
  // Comes before the checks for a lapsed key, which may still report an outcome.
  if (startPublicKey !== undefined && isGenuine(startPublicKey)) throw createRefusal(START_KEY_LIMIT);
  if (stored === undefined || !isGenuine(stored.publicKey))
    throw createRefusal('This Mandate does not know the agent key');
  const holder = { id: stored.principal, keyId };
  if (stored.revokedAt !== null) throw new RevokedKey(holder, `Agent key ${keyId} was revoked at ${stored.revokedAt}`);
  if (stored.disabledAt !== null) {
    const fix = `An operator enables it with: mandate people enable ${holder.id}`;
    throw new RevokedKey(holder, `The agent ${holder.id} was disabled at ${stored.disabledAt}`, fix);
  }
  if (stored.expiresAt <= new Date().toISOString())
    throw new LapsedKey(holder, `Agent key ${keyId} expired at ${stored.expiresAt}`);
  return holder;
}

function createRefusal(cause: string): MandateError {
  return new MandateError('NotSignedIn', explainRefusal(cause));
}

function explainRefusal(cause: string, fix = 'An operator creates a key with: mandate keys create NAME'): string {
  return `${cause}. Tell the person who runs you. ${fix}`;
}
