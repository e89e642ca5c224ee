import { basename } from 'node:path';
import type { Config } from '../config/config.ts';
import { listSettingWarnings } from '../config/warnings.ts';
import { ALL_AGENTS, type ConfiguredKinds } from '../contract/rules.ts';
import { sortImpliedKinds } from '../judge/kind-rules.ts';
import type { LoadedRules } from '../judge/loaded-rules.ts';
import { createAgentRules } from '../rules/agent-rules.ts';
import { loadRulesFile } from '../rules/file.ts';
import { loadOwnRules } from '../rules/judged-kinds.ts';
import { warnAboutActionRules } from '../rules/lint/lint-file.ts';
import type { Store } from '../store/open.ts';

type RulesStore = Pick<Store, 'rules'>;

interface NamedRules {
  readonly name: string;
  readonly loaded: LoadedRules;
  /** Set if the file is missing, and nothing asks for it. */
  readonly isAbsent?: boolean;
}

/** Returns the warnings about a worker's settings. With `kinds`, it adds those about the rules for their actions. */
export async function listStartWarnings(
  config: Config,
  store: RulesStore,
  kinds: ConfiguredKinds | undefined,
): Promise<string[]> {
  const ofRules = hasOwnKinds(kinds) ? listRulesWarnings(await createRulesReader(config, store)(), kinds) : [];
  return [...listSettingWarnings(config), ...ofRules];
}

/** Without such kinds, the rules can't cause a warning, so they needn't be read. */
export function hasOwnKinds(kinds: ConfiguredKinds | undefined): kinds is ConfiguredKinds {
  return kinds !== undefined && kinds.ruled.length + kinds.unlisted.length > 0;
}

/** Returns a check that gives the warnings about the rules whenever they've changed, because they reload by themselves. */
export function watchRulesWarnings(config: Config, store: RulesStore, kinds: ConfiguredKinds): () => Promise<string[]> {
  const readRules = createRulesReader(config, store);
  // Read at once, so that an edit before the first check counts as a change.
  let known = readRules().then(identifyRules, () => undefined);
  return async () => {
    const before = await known;
    const rules = await readRules();
    const now = identifyRules(rules);
    known = Promise.resolve(now);
    return now === before ? [] : listRulesWarnings(rules, kinds);
  };
}

function identifyRules({ loaded }: NamedRules): string {
  return loaded.version ?? loaded.faults ?? '';
}

function createRulesReader(config: Config, store: RulesStore): () => Promise<NamedRules> {
  const agentRules = createAgentRules(store);
  return async () => {
    const applied = await agentRules.loadApplied(ALL_AGENTS);
    if (applied !== undefined) return { name: 'applied rules', loaded: applied };
    const file = config.rulesFile ?? config.ruled.file;
    const own = loadOwnRules(config.ruled, config.rulesFile);
    return { name: basename(file), loaded: own ?? loadRulesFile(file), isAbsent: own === undefined };
  };
}

function listRulesWarnings({ name, loaded, isAbsent }: NamedRules, configured: ConfiguredKinds): string[] {
  const kinds = sortImpliedKinds(configured, isAbsent ? undefined : loaded);
  return warnAboutActionRules(name, loaded, [...kinds.ruled, ...kinds.unlisted], kinds);
}
