import { canInheritUses, digestBudgetKey } from './budget-name.ts';

// A budget is stored under the text of its line, so an edit gives it a new key. The new one then inherits the spending
// of a budget that has left the file. Each use records the file's other budgets, which tells an edit from a neighbour.

/** A budget that has been used. */
export interface KnownBudget {
  readonly key: string;
  readonly usedAt: string;
  /** The digests of the budgets that stood in the file at its last use. */
  readonly peers: readonly string[];
  /** The digests of those that were new when one of them inherited from it. */
  readonly heirs: readonly string[];
}

/** Returns the budgets whose line the budget `key` may have replaced since its own last use. */
export function listPredecessors<Known extends KnownBudget>(
  { key, usedAt, peers }: Omit<KnownBudget, 'heirs'>,
  known: readonly Known[],
): Known[] {
  const digest = digestBudgetKey(key);
  return known.filter((earlier) => {
    if (earlier.usedAt <= usedAt || earlier.key === key || !canInheritUses(key, earlier.key)) return false;
    if (peers.includes(digestBudgetKey(earlier.key)) || earlier.peers.includes(digest)) return false;
    const { heirs } = earlier;
    const hasOtherHeirs = heirs.length > 0 && !heirs.includes(digest) && heirs.every((each) => peers.includes(each));
    return !hasOtherHeirs;
  });
}
