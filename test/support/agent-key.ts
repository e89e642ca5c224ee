import { createAgentKey, createStartKey } from '../../src/activities/approval/decision-proof.ts';
import { createSource } from '../../src/rules/source-file.ts';
import type { Store } from '../../src/store/open.ts';

type KeyStore = Pick<Store, 'principals' | 'tokens'>;

const NEVER = '9999-12-31T23:59:59.999Z';

/** Adds an agent unless it exists, and returns a new key for it. */
export function issueAgentKey(store: KeyStore, agent: string, expiresAt = NEVER): Promise<string> {
  return issueKey(store, agent, expiresAt, createAgentKey());
}

/** Returns a key as if it had been created in a project's folder, so that it reaches that project's MCP servers. */
export async function issueProjectKey(
  store: KeyStore & Pick<Store, 'rules'>,
  agent: string,
  folder: string,
): Promise<string> {
  await store.rules.save({ ...createSource(agent, 'file', null), folder }, { by: null }, 0);
  return issueAgentKey(store, agent);
}

export function issueStartKey(store: KeyStore, name: string, expiresAt = NEVER): Promise<string> {
  return issueKey(store, name, expiresAt, createStartKey());
}

async function issueKey(
  store: KeyStore,
  agent: string,
  expiresAt: string,
  { key, id, publicKey }: ReturnType<typeof createAgentKey>,
): Promise<string> {
  const changer = { by: 'test', time: new Date().toISOString() };
  await store.principals.add({ id: agent, kind: 'agent', groups: [], email: null }, changer);
  await store.tokens.issueToAgent({ id, principal: agent, label: '', publicKey, expiresAt }, changer);
  return key;
}
