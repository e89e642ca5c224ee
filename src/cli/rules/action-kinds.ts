import { join } from 'node:path';
import type { Config } from '../../config/config.ts';
import { readConfigFile, type ConfigFile } from '../../config/file.ts';
import type { KindFields } from '../../contract/field-shape.ts';
import {
  ACTIONS_OWNER,
  listGovernable,
  NO_KINDS,
  type ConfiguredKinds,
  type TrialReader,
} from '../../contract/rules.ts';
import { sortImpliedKinds } from '../../judge/kind-rules.ts';
import type { LoadedRules } from '../../judge/loaded-rules.ts';
import { chooseSource } from '../../policy/rule-source.ts';
import { loadRulesFile } from '../../rules/file.ts';
import { loadOwnRules } from '../../rules/judged-kinds.ts';
import { describeOwnKinds, type RulesInForce } from './agent-rules.ts';

/** Returns the kinds to check rules against. A project's configuration counts even if this shell doesn't name it. */
export function findKindsToCheck(config: Config, { kinds }: RulesInForce): ConfiguredKinds {
  if (kinds !== undefined) return kinds;
  const file = readProjectConfig();
  if (file === undefined) return NO_KINDS;
  const own = describeOwnKinds({ ...config, kinds: file.kinds, ruled: file.rules, mcpServers: file.mcpServers });
  return sortImpliedKinds(own ?? NO_KINDS, loadOwnRules(file.rules));
}

/** Returns the rules that govern actions, from the same configuration as {@link findKindsToCheck}. */
export function findActionRules({ kinds, sources }: RulesInForce): LoadedRules | undefined {
  if (kinds !== undefined) return chooseSource(sources, ACTIONS_OWNER)?.loaded;
  const file = readProjectConfig();
  return file && loadRulesFile(file.rules.file);
}

/** Returns the fields of the kinds that the rules govern. A kind that can't be loaded is left out. */
export async function readKindFields(config: Config, inForce: RulesInForce): Promise<Record<string, KindFields>> {
  const { ruled, fields } = findKindsToCheck(config, inForce);
  if (fields !== undefined || ruled.length === 0) return fields ?? {};
  // Slow to load.
  const { loadConfiguredKind } = await import('../../config/kinds.ts');
  const { describeKindFields } = await import('../../kinds/kind-fields.ts');
  // Loading a module runs its code, so only a configuration that this shell names may do that.
  const sources =
    inForce.kinds === undefined
      ? (readProjectConfig()?.kinds ?? []).filter((kind) => !('module' in kind))
      : config.kinds;
  const results = await Promise.allSettled(sources.filter(({ name }) => ruled.includes(name)).map(loadConfiguredKind));
  const loaded = results.flatMap((result) => (result.status === 'fulfilled' ? [result.value] : []));
  return Object.fromEntries(loaded.map((kind) => [kind.name, describeKindFields(kind)]));
}

function readProjectConfig(): ConfigFile | undefined {
  try {
    return readConfigFile(join(process.cwd(), 'mandate.yaml'));
  } catch {
    return undefined;
  }
}

/** Loads the modules that the configuration names. Without them, the reader says that it judges the written input. */
export async function prepareTrialReader(config: Config, inForce: RulesInForce): Promise<TrialReader> {
  const kinds = findKindsToCheck(config, inForce);
  if (listGovernable(kinds).length === 0) return (_tool, input) => ({ input });
  // Slow to load.
  const { loadConfiguredKinds } = await import('../../config/kinds.ts');
  const { createTrialReader } = await import('../../kinds/trial-input.ts');
  await loadConfiguredKinds(config).catch(() => undefined);
  return createTrialReader(kinds);
}
