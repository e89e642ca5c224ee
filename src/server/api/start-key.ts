import { doesTokenMatchPublicKey } from '../../activities/approval/decision-proof.ts';
import { MandateError } from '../../client/error.ts';
import { parseAgentKey, readStartPublicKey } from '../../policy/approval/token.ts';
import type { Store } from '../../store/open.ts';

export const START_KEY_LIMIT =
  'A start key can only start pipelines with POST /api/pipelines/NAME/runs, and read the results of those runs';

/**
 * Returns the name that a start key belongs to, or undefined if the text is no start key of this Mandate. Throws
 * `NotSignedIn` if it's no longer valid.
 */
export async function findStartKeyHolder(
  given: string,
  { tokens }: Pick<Store, 'tokens'>,
): Promise<string | undefined> {
  const key = parseAgentKey(given);
  const stored = key && (await tokens.getAgentKey(key.id));
  if (key === undefined || stored === undefined) return undefined;
  const publicKey = readStartPublicKey(stored.publicKey);
  if (publicKey === undefined || !doesTokenMatchPublicKey(key, publicKey)) return undefined;

  const { principal, revokedAt, disabledAt, expiresAt } = stored;
  const replace = `An operator can create another with: mandate keys create ${principal} --start-only`;
  if (revokedAt !== null) refuse(`Start key ${key.id} was revoked at ${revokedAt}. ${replace}`);
  if (disabledAt !== null)
    refuse(`${principal} was disabled at ${disabledAt}. An operator can undo that: mandate people enable ${principal}`);
  if (expiresAt <= new Date().toISOString()) refuse(`Start key ${key.id} expired at ${expiresAt}. ${replace}`);
  return principal;
}

function refuse(message: string): never {
  throw new MandateError('NotSignedIn', message);
}
