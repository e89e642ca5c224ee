import { existsSync } from 'node:fs';
import { ACTIONS_OWNER, ALL_AGENTS, type ConfiguredKinds, type RuleSource } from '../contract/rules.ts';
import { findMissedKinds, listJudgedKinds } from '../judge/kind-rules.ts';
import type { LoadedRules } from '../judge/loaded-rules.ts';
import { ACTIONS_SOURCE, findAppliedSource, findSource } from '../policy/rule-source.ts';
import type { Store } from '../store/open.ts';
import { isEmptyRulesFile, loadRulesFile, loadRulesText, RULES_FILE } from './file.ts';

interface OwnFile {
  readonly file: string;
  readonly needsFile: boolean;
  /** The project's file, if MANDATE_RULES names another. */
  readonly replacedFile: string | undefined;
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
  const known = new Map<string, readonly string[]>();

  function listIn(loaded: LoadedRules): readonly string[] {
    const { version } = loaded;
    const before = version === undefined ? undefined : known.get(version);
    if (before !== undefined) return before;
    // These only reach the rules to be refused.
    const missed = findMissedKinds(loaded.rules, kinds).map(({ kind }) => kind);
    const judged = [...listJudgedKinds(loaded, kinds), ...missed];
    if (version !== undefined) known.set(version, judged);
    return judged;
  }

  async function listInStored(source: RuleSource | undefined): Promise<readonly string[]> {
    const version = source?.version ?? undefined;
    if (version === undefined) return [];
    return known.get(version) ?? listIn(loadRulesText(RULES_FILE, await rules.getText(version)));
  }

  async function listInFile(file: string | undefined, stored?: RuleSource): Promise<readonly string[]> {
    const loaded = file !== undefined && existsSync(file) ? loadRulesFile(file) : undefined;
    // The kinds of a file that is missing or has been emptied stay under the rules, which then reject them.
    if (loaded === undefined || isEmptyRulesFile(loaded)) return listInStored(stored);
    // An invalid file doesn't show which of the kinds that `rules.kinds` leaves out it restricts.
    return loaded.faults === undefined ? listIn(loaded) : [...listIn(loaded), ...(await listInStored(stored))];
  }

  return async () => {
    if (kinds.unlisted.length === 0) return [];
    if (own?.needsFile && kinds.implied !== undefined && !existsSync(own.file)) return kinds.implied;

    const sources = await rules.listSources(ACTIONS_OWNER);
    const stored = findSource(sources, ACTIONS_SOURCE);
    // Rules for tools that replace the project's file mustn't free the kinds which it restricts.
    const lists = [
      await listInStored(findAppliedSource(sources, ALL_AGENTS)),
      await listInFile(own?.file ?? stored?.file ?? undefined, stored),
      await listInFile(own?.replacedFile),
    ];
    return [...new Set(lists.flat())];
  };
}

/** Loads the file that a worker with these settings uses. Returns undefined if it's missing and nothing asks for it. */
export function loadOwnRules(
  { file, needsFile }: { readonly file: string; readonly needsFile?: true },
  setting?: string,
): LoadedRules | undefined {
  return needsFile || setting !== undefined || existsSync(file) ? loadRulesFile(setting ?? file) : undefined;
}
