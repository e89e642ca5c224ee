import { join } from 'node:path';
import type { Config } from '../../config/config.ts';
import { readConfigFile } from '../../config/file.ts';
import { sortKinds } from '../../config/kind-names.ts';
import { NO_KINDS, type ConfiguredKinds, type TrialReader } from '../../contract/rules.ts';
import type { LoadedRules } from '../../judge/loaded-rules.ts';
import { checkKind } from '../../rules/lint/lint-kinds.ts';
import type { RulesInForce } from './agent-rules.ts';

/** Returns the kinds to check rules against. A project's configuration counts even if this shell doesn't name it. */
export function findKindsToCheck({ kinds }: RulesInForce): ConfiguredKinds {
  if (kinds !== undefined) return kinds;
  try {
    const file = readConfigFile(join(process.cwd(), 'mandate.yaml'));
    return sortKinds({ kinds: file.kinds, ruled: file.rules }) ?? NO_KINDS;
  } catch {
    return NO_KINDS;
  }
}

/** Loads the modules that the configuration names. Without them, the reader says that it judges the written input. */
export async function prepareTrialReader(config: Config, inForce: RulesInForce): Promise<TrialReader> {
  const { ruled } = findKindsToCheck(inForce);
  if (ruled.length === 0) return (_tool, input) => ({ input });
  // Slow to load.
  const { loadConfiguredKinds } = await import('../../config/kinds.ts');
  const { createTrialReader } = await import('../../kinds/trial-input.ts');
  await loadConfiguredKinds(config).catch(() => undefined);
  return createTrialReader(ruled);
}

/** Returns a warning for each rule that names one of these kinds without governing it. */
export function warnAboutKinds(
  file: string,
  { rules }: LoadedRules,
  names: readonly string[],
  kinds: ConfiguredKinds,
): string[] {
  return rules.lines.flatMap((rule) =>
    names.flatMap((name) => checkKind(rule, name, kinds) ?? []).map((message) => `${file}:${rule.line}: ${message}`),
  );
}
