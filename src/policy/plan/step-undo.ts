import type { PlanStep } from '../../contract/agent/exact-plan.ts';
import { getReversibility, parseReversibility, type Reversibility } from '../../contract/dispatch/kinds.ts';

/** Only a configured kind stores its `undo` in the step. */
export function findStepUndo({ undo, action }: PlanStep): Reversibility | undefined {
  return undo === undefined ? getReversibility(action.kind) : parseReversibility(undo);
}

/** A step's `irreversible` is also set if it can be partly undone, which its own request wouldn't ask to confirm. */
export function cannotBeUndone(step: PlanStep): boolean {
  return step.irreversible && findStepUndo(step)?.possible !== 'partly';
}
