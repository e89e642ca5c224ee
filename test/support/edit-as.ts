import { createPersonalToken } from '../../src/activities/approval/decision-proof.ts';
import { lookUpRequest } from '../../src/client/approval/look-up-request.ts';
import { proveDecision } from '../../src/client/approval/prove-decision.ts';
import type { DecisionAnswer } from '../../src/contract/approval/request.ts';
import type { JsonObject } from '../../src/contract/json.ts';
import { updates } from '../../src/workflows/messages.ts';
import type { Mandate } from './mandate.ts';

/** Approves a request with edits, using a personal token. */
export async function editAs(
  { client, store }: Mandate,
  requestId: string,
  by: string,
  edits: JsonObject,
): Promise<DecisionAnswer> {
  const { token, id, publicKey } = createPersonalToken();
  const now = Date.now();
  const expiresAt = new Date(now + 3_600_000).toISOString();
  const changer = { by: 'gus', time: new Date(now).toISOString() };
  await store.tokens.issueToActivePerson({ id, principal: by, label: 'laptop', publicKey, expiresAt }, changer);
  const { digest } = await lookUpRequest(client, requestId);
  const decision = proveDecision(token, requestId, { verdict: 'approve', digest, edits });
  return client.workflow.getHandle(`approval/${requestId}`).executeUpdate(updates.decide, { args: [decision] });
}
