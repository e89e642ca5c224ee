import { createAgentKey } from '../../src/activities/approval/decision-proof.ts';
import type { Store } from '../../src/store/open.ts';

/** Adds an agent unless it exists, and returns a new key for it. */
export async function issueAgentKey(
  store: Pick<Store, 'principals' | 'tokens'>,
  agent: string,
  expiresAt = '9999-12-31T23:59:59.999Z',
): Promise<string> {
  const changer = { by: 'test', time: new Date().toISOString() };
  const { key, id, publicKey } = createAgentKey();
  await store.principals.add({ id: agent, kind: 'agent', groups: [], email: null }, changer);
  await store.tokens.issueToAgent({ id, principal: agent, label: '', publicKey, expiresAt }, changer);
  return key;
}
