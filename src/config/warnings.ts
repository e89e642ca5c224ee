import { listGovernable, type ConfiguredKinds } from '../contract/rules.ts';
import { findKindFields, listKindWarnings } from '../kinds/table.ts';
import type { Config } from './config.ts';
import { sortKinds } from './kind-names.ts';

/** Returns the settings that are valid, but probably don't do what their author meant. Load the kinds first. */
export function listSettingWarnings({ fileWarnings }: Config): string[] {
  return [...fileWarnings, ...listKindWarnings()];
}

/** Returns the configured kinds with the fields of those that the rules govern. Load the kinds first. */
export function describeLoadedKinds(config: Config): ConfiguredKinds | undefined {
  const kinds = sortKinds(config);
  if (kinds === undefined) return undefined;
  const fields = listGovernable(kinds).flatMap((kind) => {
    const found = findKindFields(kind);
    return found === undefined ? [] : [[kind, found] as const];
  });
  return { ...kinds, fields: Object.fromEntries(fields) };
}
