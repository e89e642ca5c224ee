import type { SeenNames, RulesView } from '../contract/rules.ts';
import type { Store } from '../store/open.ts';
import { readSourceFile } from './source-file.ts';

/** Returns the rules of all agents with a key as their next calls will find them. Stores nothing. */
export async function readRulesView(store: Store): Promise<RulesView> {
  const sources: RulesView['sources'][number][] = [];
  const texts: Record<string, string> = {};
  for (const stored of await store.rules.listSources()) {
    const read = readSourceFile(stored);
    const { text, ...source } = { ...stored, ...read };
    sources.push({ ...source, isGone: read === undefined && stored.kind !== 'applied' });
    if (source.version !== null) texts[source.version] ??= text ?? (await store.rules.getText(source.version));
  }
  return { agents: await listAgentsWithKeys(store), sources, texts };
}

/** Returns the agents that have a key which is not revoked. */
export async function listAgentsWithKeys({ principals, tokens }: Store): Promise<string[]> {
  const holders = new Set((await tokens.list()).flatMap((each) => (each.revokedAt === null ? each.principal : [])));
  return (await principals.list()).flatMap(({ id, kind }) => (kind === 'agent' && holders.has(id) ? id : []));
}

export async function readSeenNames({ principals, rules }: Store): Promise<SeenNames> {
  const people = (await principals.list()).filter(({ kind }) => kind === 'person');
  return {
    tools: await rules.listRecentTools(),
    people: people.map(({ id }) => id),
    groups: [...new Set(people.flatMap(({ groups }) => groups))],
  };
}
