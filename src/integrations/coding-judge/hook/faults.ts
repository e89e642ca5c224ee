import { existsSync } from 'node:fs';
import type { LoadedRules } from '../../../judge/loaded-rules.ts';

/** The rules by which hooks and tasks judge. */
export interface HookRules extends LoadedRules {
  /** Set if the file has `faults`, and `rules`, `version` and `text` are those of its last good version. */
  readonly isKept?: true | undefined;
  /** A rules file that was deleted or emptied. `rules` have its restrictions, and none of its permissions. */
  readonly goneFile?: string | undefined;
}

/** Returns what people read about a rules file that was deleted or emptied. */
export function explainGoneFile(file: string): { readonly detail: string; readonly todo: string } {
  return {
    detail: `${file} is ${existsSync(file) ? 'empty' : 'gone'}, so its allow rules no longer apply, but its deny and ask rules still do`,
    todo: 'restore it with git or "mandate init", or drop its rules with: mandate init --forget-rules',
  };
}

/** Names the rules that apply while a rules file has mistakes. */
export function nameFallback({ isKept, isUnversioned }: Pick<HookRules, 'isKept' | 'isUnversioned'>): string {
  if (isUnversioned) return 'only its deny and ask rules and the built-in rules apply';
  return isKept ? 'the last valid version applies' : 'the built-in rules apply';
}

/** Returns what an agent reads about the mistakes in the rules file, if it has any. */
export function explainFaults(
  loaded: Pick<HookRules, 'faults' | 'isKept' | 'isUnversioned'>,
  name = 'The rules file',
): string | undefined {
  if (loaded.faults === undefined) return undefined;
  return `${name} is invalid, so ${nameFallback(loaded)}. Tell the user to fix it:\n${loaded.faults}`;
}
