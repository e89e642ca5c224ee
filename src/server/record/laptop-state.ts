import type { LoadedRules } from '../../judge/loaded-rules.ts';
import { createAgentRules } from '../../rules/agent-rules.ts';
import type { ListedLaptop } from '../../store/agent/laptops.ts';
import type { Store } from '../../store/open.ts';

/** How the rules that a laptop had when it was last seen compare with those that are applied for it now. */
export type RulesState = 'current' | 'outdated' | 'faulty' | 'none';

export interface ShownLaptop extends ListedLaptop {
  readonly state: RulesState;
  /** Empty if no rules are applied for it. */
  readonly currentVersion: string;
}

export async function compareRules(
  laptops: readonly ListedLaptop[],
  store: Pick<Store, 'rules'>,
): Promise<ShownLaptop[]> {
  const { loadApplied } = createAgentRules(store);
  const shown: ShownLaptop[] = [];
  for (const laptop of laptops) {
    const loaded = await loadApplied(laptop.agent);
    shown.push({ ...laptop, state: getRulesState(laptop, loaded), currentVersion: loaded?.version ?? '' });
  }
  return shown;
}

function getRulesState({ rulesVersion }: ListedLaptop, loaded: LoadedRules | undefined): RulesState {
  if (loaded?.faults !== undefined) return 'faulty';
  const held = rulesVersion ?? '';
  if (held !== (loaded?.version ?? '')) return 'outdated';
  return held === '' ? 'none' : 'current';
}
