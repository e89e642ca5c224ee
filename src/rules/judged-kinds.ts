import { existsSync } from 'node:fs';
import { ACTIONS_OWNER, type ConfiguredKinds } from '../contract/rules.ts';
import { findMissedKinds, listJudgedKinds } from '../judge/kind-rules.ts';
import type { LoadedRules } from '../judge/loaded-rules.ts';
import { chooseSource } from '../policy/rule-source.ts';
import type { Store } from '../store/open.ts';
import { isEmptyRulesFile, loadRulesFile, loadRulesText, RULES_FILE } from './file.ts';

interface OwnFile {
  readonly file: string;
  readonly needsFile: boolean;
}

/**
 * Returns a function that lists the kinds which the rules are about, although `rules.kinds` doesn't list them. Every
 * action of such a kind asks, so it takes one statement. A separate executor has no `own` file.
 */
export function createKindLister(
  { rules }: Pick<Store, 'rules'>,
  kinds: ConfiguredKinds,
  own?: OwnFile,
): () => Promise<readonly string[]> {
  let last: { readonly version: string; readonly judged: readonly string[] } | undefined;

  function listIn(loaded: LoadedRules): readonly string[] {
    const { version } = loaded;
    if (last !== undefined && last.version === version) return last.judged;
    // These only reach the rules to be refused.
    const missed = findMissedKinds(loaded.rules, kinds).map(({ kind }) => kind);
    const judged = [...new Set([...listJudgedKinds(loaded, kinds), ...missed])];
    if (version !== undefined) last = { version, judged };
    return judged;
  }

  return async () => {
    if (kinds.unlisted.length === 0) return [];
    const source = chooseSource(await rules.listSources(ACTIONS_OWNER), ACTIONS_OWNER);
    const file = source?.kind === 'applied' ? undefined : (own?.file ?? source?.file ?? undefined);
    if (file !== undefined && existsSync(file)) {
      const loaded = loadRulesFile(file);
      if (!isEmptyRulesFile(loaded)) return listIn(loaded);
    } else if (file !== undefined && own?.needsFile) return kinds.implied ?? [];

    // The kinds of a file that is missing or has been emptied stay under the rules, which then reject them.
    const version = source?.version ?? undefined;
    if (version === undefined) return [];
    return last?.version === version ? last.judged : listIn(loadRulesText(RULES_FILE, await rules.getText(version)));
  };
}

/** Loads the file that a worker with these settings uses. Returns undefined if it's missing and nothing asks for it. */
export function loadOwnRules(
  { file, needsFile }: { readonly file: string; readonly needsFile?: true },
  setting?: string,
): LoadedRules | undefined {
  return needsFile || setting !== undefined || existsSync(file) ? loadRulesFile(setting ?? file) : undefined;
}
