import { basename } from 'node:path';
import type { Config } from '../config/config.ts';
import { listSettingWarnings } from '../config/warnings.ts';
import { ALL_AGENTS, type ConfiguredKinds } from '../contract/rules.ts';
import type { LoadedRules } from '../judge/loaded-rules.ts';
import { createAgentRules } from '../rules/agent-rules.ts';
import { loadRulesFile } from '../rules/file.ts';
import { warnAboutActionRules } from '../rules/lint/lint-file.ts';
import type { Store } from '../store/open.ts';

type RulesStore = Pick<Store, 'rules'>;

interface NamedRules {
  readonly name: string;
  readonly loaded: LoadedRules;
}

/** Returns the warnings about a worker's settings. With `kinds`, it adds those about the rules for their actions. */
export async function listStartWarnings(
  config: Config,
  store: RulesStore,
  kinds: ConfiguredKinds | undefined,
): Promise<string[]> {
  const ofRules = kinds === undefined ? [] : listRulesWarnings(await loadNamedRules(config, store), kinds);
  return [...listSettingWarnings(config), ...ofRules];
}

/** Returns a check that gives the warnings about the rules whenever they've changed, because they reload by themselves. */
export function watchRulesWarnings(config: Config, store: RulesStore, kinds: ConfiguredKinds): () => Promise<string[]> {
  // Read at once, so that an edit before the first check counts as a change.
  let known = loadNamedRules(config, store).then(identifyRules, () => undefined);
  return async () => {
    const before = await known;
    const rules = await loadNamedRules(config, store);
    const now = identifyRules(rules);
    known = Promise.resolve(now);
    return now === before ? [] : listRulesWarnings(rules, kinds);
  };
}

function identifyRules({ loaded }: NamedRules): string {
  return loaded.version ?? loaded.faults ?? '';
}

async function loadNamedRules(config: Config, store: RulesStore): Promise<NamedRules> {
  const applied = await createAgentRules(store).loadApplied(ALL_AGENTS);
  if (applied !== undefined) return { name: 'applied rules', loaded: applied };
  const file = config.rulesFile ?? config.ruled.file;
  return { name: basename(file), loaded: loadRulesFile(file) };
}

function listRulesWarnings({ name, loaded }: NamedRules, kinds: ConfiguredKinds): string[] {
  return warnAboutActionRules(name, loaded, [...kinds.ruled, ...kinds.unlisted], kinds);
}
