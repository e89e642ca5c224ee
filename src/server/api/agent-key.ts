import { doesTokenMatchPublicKey } from '../../activities/approval/decision-proof.ts';
import { MandateError } from '../../client/error.ts';
import { parseAgentKey } from '../../policy/approval/token.ts';
import type { Store } from '../../store/open.ts';

/** The agent that has sent a key. */
export interface KeyHolder {
  readonly id: string;
  readonly keyId: string;
}

/** Authenticates an agent by the key in a header. Throws `NotSignedIn` with a message for the agent's model. */
export async function authenticateAgent(
  authorization: string | undefined,
  { tokens, principals }: Pick<Store, 'tokens' | 'principals'>,
): Promise<KeyHolder> {
  const [, given = ''] = /^Bearer +(\S+)$/i.exec(authorization ?? '') ?? [];
  if (given === '') throw createRefusal('The header "Authorization: Bearer KEY" is missing');
  const key = parseAgentKey(given);
  if (key === undefined) throw createRefusal('The key is not a complete agent key (mdk_..., 64 characters)');
  const stored = await tokens.get(key.id);
  const isGenuine = stored !== undefined && doesTokenMatchPublicKey(key, stored.publicKey);
  const owner = isGenuine ? await principals.get(stored.principal) : undefined;
  if (stored === undefined || owner?.kind !== 'agent') throw createRefusal('This Mandate does not know the agent key');
  if (stored.revokedAt !== null) throw createRefusal(`Agent key ${key.id} was revoked at ${stored.revokedAt}`);
  if (stored.expiresAt <= new Date().toISOString())
    throw createRefusal(`Agent key ${key.id} expired at ${stored.expiresAt}`);
  if (owner.disabledAt !== null) {
    const fix = `An operator enables it with: mandate people enable ${owner.id}`;
    throw createRefusal(`The agent ${owner.id} was disabled at ${owner.disabledAt}`, fix);
  }
  return { id: owner.id, keyId: key.id };
}

function createRefusal(cause: string, fix = 'An operator creates a key with: mandate keys create NAME'): MandateError {
  return new MandateError('NotSignedIn', `${cause}. Tell the person who runs you. ${fix}`);
}
