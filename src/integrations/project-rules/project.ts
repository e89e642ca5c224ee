import { findRulesFile } from '../../judge/project.ts';
import type { LoadedRules } from '../../judge/loaded-rules.ts';
import type { Store } from '../../store/open.ts';
import { createSource } from '../../rules/source-file.ts';

// The version that this process has stored last for each folder, so that other calls need no transaction.
const STORED = new WeakMap<Store['rules'], Map<string, string>>();

/** Stores the version of a project's rules file that has judged a call of a hook or of an MCP server. */
export async function storeProjectRules(
  { folder, loaded: { version, text } }: { readonly folder: string; readonly loaded: LoadedRules },
  { rules }: Pick<Store, 'rules'>,
): Promise<void> {
  const stored = STORED.get(rules) ?? new Map<string, string>();
  if (folder === '' || version === undefined || stored.get(folder) === version) return;
  const file = findRulesFile(folder) ?? folder;
  await rules.save({ ...createSource(file, 'project', file), version, text }, { by: null });
  STORED.set(rules, stored.set(folder, version));
}
