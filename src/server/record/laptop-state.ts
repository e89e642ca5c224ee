import type { LoadedRules } from '../../judge/rule-set.ts';
import type { ListedLaptop } from '../../store/agent/laptops.ts';
import type { ServerOptions } from '../routes.ts';

/** How the rules that a laptop had when it was last seen compare with those of its key now. */
export type RulesState = 'current' | 'outdated' | 'unsupported' | 'faulty' | 'none';

export interface ShownLaptop extends ListedLaptop {
  readonly state: RulesState;
  /** Empty if its key has no rules. */
  readonly currentVersion: string;
}

export async function compareRules(
  laptops: readonly ListedLaptop[],
  { calls, loadRules = calls?.loadRules }: Pick<ServerOptions, 'calls' | 'loadRules'>,
): Promise<ShownLaptop[]> {
  const shown: ShownLaptop[] = [];
  for (const laptop of laptops) {
    const loaded = await loadRules?.(laptop.agent);
    shown.push({ ...laptop, state: getRulesState(laptop, loaded), currentVersion: loaded?.version ?? '' });
  }
  return shown;
}

function getRulesState({ rulesVersion }: ListedLaptop, loaded: LoadedRules | undefined): RulesState {
  if (rulesVersion === null) return 'unsupported';
  if (loaded?.faults !== undefined) return 'faulty';
  if (rulesVersion !== (loaded?.version ?? '')) return 'outdated';
  return rulesVersion === '' ? 'none' : 'current';
}
