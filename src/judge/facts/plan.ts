import { listPaths } from '../../policy/run/condition.ts';
import { listLineExpressions } from '../budget.ts';
import type { RuleLine } from '../rule-line.ts';
import type { LoadedRules } from '../loaded-rules.ts';
import { listFactsInFields } from '../show.ts';
import { listToolLines } from '../tool-rules.ts';
import type { Need } from './keep.ts';
import { listFetchable, type FactSources, type NamedSource } from './source.ts';

/** The facts that one rules file needs for the calls of one tool. */
export interface FactPlan {
  /** The facts that its lines read, and those from which these take their arguments. */
  readonly sources: FactSources;
  readonly needs: readonly Need[];
}

/** Returns undefined if the lines for a tool of a server read no fact that can be fetched. */
export function planFacts({ rules, faults }: LoadedRules, server: string, tool: string): FactPlan | undefined {
  const { factSources } = rules;
  if (factSources === undefined || faults !== undefined) return undefined;
  const fetchable = listFetchable(factSources, server);
  const needs = listToolLines(`${server}/${tool}`, rules)
    .flatMap(listNeeds)
    .flatMap((need) => (need.path.length === 0 ? fetchable.map((name) => ({ path: [name] })) : [need]))
    .filter(({ path }) => fetchable.includes(path[0] ?? ''));
  if (needs.length === 0) return undefined;

  // The set grows during the loop.
  const names = new Set(needs.map(({ path }) => path[0] ?? ''));
  for (const name of names) for (const [other = ''] of factSources[name]?.reads ?? []) names.add(other);
  return { sources: Object.fromEntries(Object.entries(factSources).filter(([name]) => names.has(name))), needs };
}

/** Like {@link planFacts}, for the name of a kind or a read. Only an MCP tool's has a server. */
export function planRunFacts(loaded: LoadedRules, name: string): FactPlan | undefined {
  const [server = '', tool] = name.split('/');
  return tool === undefined ? undefined : planFacts(loaded, server, tool);
}

/** Returns a fact that a run can't fetch, because its tool isn't among the server's `reads`. */
export function findUnreadableFact({ sources }: FactPlan, reads: readonly string[]): NamedSource | undefined {
  const [name = '', source] = Object.entries(sources).find(([, { tool }]) => !reads.includes(tool)) ?? [];
  return source && { ...source, name };
}

export function explainUnreadableFact({ name, tool }: NamedSource, server: string): string {
  return `the fact "${name}" needs ${server}/${tool}, but runs only fetch from tools that the configuration lists under "read"`;
}

function listNeeds(line: RuleLine): Need[] {
  const { facts = [], show } = line;
  const read = listLineExpressions(line).flatMap((each) => listPaths(each, 'context', { omitsTests: true }));
  const shown = listFactsInFields(show);
  return [...[...read, ...shown].map((path) => ({ path })), ...facts.map((path): Need => ({ path, isTest: true }))];
}
