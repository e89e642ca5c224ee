import type { NonDelegable } from '../../contract/dispatch/non-delegable.ts';
import { truncate } from '../../values/truncate.ts';

/** A non-delegable effect and the text that shows it. */
export interface Restriction {
  readonly class: NonDelegable;
  readonly why: string;
}

/** The restricted effects of a text that will be executed, as far as the text shows them. */
export interface Classification {
  readonly findings: readonly Restriction[];
  /** Parts whose effect is unknown. A person must check them. */
  readonly unreadable: readonly string[];
}

const LONGEST_WHY = 300;

export function restriction(restrictedClass: NonDelegable, why: string): Restriction {
  return {
    class: restrictedClass,
    why: why.length > LONGEST_WHY ? `${truncate(why, LONGEST_WHY - 3)}...` : why,
  };
}

/** Returns the classes of the findings without duplicates. */
export function listRestrictedClasses(findings: readonly Restriction[]): readonly NonDelegable[] {
  return [...new Set(findings.map((each) => each.class))];
}

export function uniqueMatches(findings: readonly Restriction[]): readonly Restriction[] {
  return [...new Map(findings.map((each) => [`${each.class} ${each.why}`, each])).values()];
}
