import { loadRulesText, RULES_FILE } from '../../rules/file.ts';
import { findClosestName } from '../../values/closest-name.ts';
import type { OrderAnswer } from '../../contract/orders.ts';
import { ACTIONS_OWNER, ALL_AGENTS, NO_KINDS } from '../../contract/rules.ts';
import { shortenVersion } from '../../policy/rule-source.ts';
import { describeFailures, runRuleTests } from '../../rules/run-tests.ts';
import { createTrialReader } from '../../kinds/trial-input.ts';
import { readKinds, listAgentsWithKeys } from '../../rules/view.ts';
import type { Store } from '../../store/open.ts';
import type { Verified } from './handler.ts';
import { listKindFaults } from '../../rules/lint/lint-file.ts';

/** Stores or removes the applied rules of an agent, or those of all agents. */
export async function applyRules(order: Verified<'orderRules'>, store: Store): Promise<OrderAnswer<'orderRules'>> {
  const { agent, file = RULES_FILE, text } = order;
  const key = { owner: agent ?? ALL_AGENTS, kind: 'applied' } as const;
  const whom = agent ?? 'all agents';
  // Rules for a mistyped name would restrict nothing.
  if (agent !== undefined && (agent === ACTIONS_OWNER || (await store.principals.get(agent))?.kind !== 'agent')) {
    const meant = findClosestName(agent, await listAgentsWithKeys(store));
    const fix = meant === undefined ? 'List agents with: mandate keys' : `Did you mean ${meant}?`;
    return { outcome: 'Invalid', message: `No agent with a key is named ${agent}. ${fix}` };
  }
  if (order.order === 'undo') {
    return (await store.rules.remove(key, order)) === undefined
      ? { outcome: 'unchanged', message: `No rules are applied for ${whom}.` }
      : { outcome: 'accepted', message: `Removed the applied rules for ${whom}.` };
  }
  if (text === undefined) return { outcome: 'Invalid', message: 'text: is missing; send the contents of a rules file' };
  const loaded = loadRulesText(file, text);
  const { faults, version = '' } = loaded;
  const kinds = (await readKinds(store)) ?? NO_KINDS;
  const missed = key.owner === ALL_AGENTS ? listKindFaults(file, loaded, kinds).join('\n') || undefined : undefined;
  const refusal = faults ?? missed ?? describeFailures(runRuleTests(file, text, createTrialReader(kinds), kinds));
  if (refusal !== undefined) return { outcome: 'Invalid', message: `${refusal}\nNothing was applied.` };
  const isNew = await store.rules.save({ ...key, file, folder: null, version, faults: null, text }, order);
  const short = shortenVersion(version);
  return isNew
    ? { outcome: 'accepted', message: `Applied version ${short} for ${whom}.`, version }
    : { outcome: 'unchanged', message: `Version ${short} is already applied for ${whom}.`, version };
}
