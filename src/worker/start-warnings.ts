import { basename } from 'node:path';
import type { Config } from '../config/config.ts';
import { listSettingWarnings } from '../config/warnings.ts';
import { ALL_AGENTS, type ConfiguredKinds } from '../contract/rules.ts';
import { createAgentRules } from '../rules/agent-rules.ts';
import { loadRulesFile } from '../rules/file.ts';
import { formatRuleFinding, lintActionRules } from '../rules/lint/lint-file.ts';
import type { Store } from '../store/open.ts';

/** Returns the warnings about a worker's settings. With `kinds`, it adds those about the rules for their actions. */
export async function listStartWarnings(
  config: Config,
  store: Pick<Store, 'rules'>,
  kinds: ConfiguredKinds | undefined,
): Promise<string[]> {
  const ofSettings = listSettingWarnings(config);
  if (kinds === undefined || kinds.ruled.length === 0) return ofSettings;
  const applied = await createAgentRules(store).loadApplied(ALL_AGENTS);
  const file = config.rulesFile ?? config.ruled.file;
  const name = applied === undefined ? basename(file) : 'applied rules';
  const findings = lintActionRules(applied ?? loadRulesFile(file), kinds);
  return [...ofSettings, ...findings.map((finding) => formatRuleFinding(name, finding))];
}
