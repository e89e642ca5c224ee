import type { PlanStep } from '../../contract/agent/exact-plan.ts';
import { getReversibility, parseReversibility, type Reversibility } from '../../contract/dispatch/kinds.ts';

export const IRREVERSIBLE_MARK = 'Cannot be undone';
export const UNKNOWN_UNDO_MARK = 'May be permanent';
export const PARTLY_REVERSIBLE_MARK = 'Cannot be fully undone';

/** Only a configured kind stores its `undo` in the step. */
export function findStepUndo({ undo, action }: PlanStep): Reversibility | undefined {
  return undo === undefined ? getReversibility(action.kind) : parseReversibility(undo);
}

/** A step's `irreversible` is also set if it can be partly undone, which its own request wouldn't ask to confirm. */
export function cannotBeUndone(step: PlanStep): boolean {
  return step.irreversible && findStepUndo(step)?.possible !== 'partly';
}
