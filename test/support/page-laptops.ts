import { loadRulesText } from '../../src/rules/file.ts';
import type { Store } from '../../src/store/open.ts';
import { issueAgentKey } from './agent-key.ts';
import { withVersion } from './with-version.ts';

/** Applies rules for one agent, or with `*` for all, and returns their version. */
export async function applyRules(store: Store, owner: string, rules: string): Promise<string> {
  const text = withVersion(rules);
  const { version = '', faults } = loadRulesText('team.yaml', text);
  if (faults !== undefined) throw new Error(faults);
  const source = { owner, kind: 'applied', file: 'team.yaml', folder: null, version, faults: null, text } as const;
  await store.rules.save(source, { by: 'ana' });
  return version;
}

/** Adds laptops with current, outdated and no rules. Returns the paths of their screens. */
export async function fillLaptops(store: Store): Promise<Record<string, string>> {
  const earlier = await applyRules(store, 'ana-laptop', 'deny: [make deploy]\n');
  const add = async (agent: string, minutes: number, has?: string): Promise<void> => {
    await issueAgentKey(store, agent);
    const current = await applyRules(store, agent, 'deny: [make deploy, { read: customers/* }]\n');
    const seenAt = new Date(Date.now() - minutes * 60_000).toISOString();
    await store.laptops.save({ agent, seenAt, rulesVersion: has ?? current });
  };
  await add('ana-laptop', 0);
  await add('bo-thinkpad', 38);
  await add('chidi-macbook', 4 * 24 * 60, earlier);
  await add('dana-laptop', 190, '');
  await store.laptops.save({
    agent: 'emil-laptop',
    seenAt: new Date(Date.now() - 9e8).toISOString(),
    rulesVersion: '',
  });
  return { laptops: '/laptops', laptop: '/agents/chidi-macbook' };
}
