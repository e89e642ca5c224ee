import { selectRepeated, warnOfCorrected, type ComparedAction } from '../../policy/dispatch/corrected-repeat.ts';
import { MAX_LIST_BYTES } from '../../policy/plan/listed-actions.ts';
import type { ListedStep, StepList } from '../../policy/plan/state.ts';
import type { Store } from '../../store/open.ts';
import { countRequestBytes } from './compare-earlier.ts';

/** Warns of the corrected actions that steps repeat, so that the plan's approval can cover those steps. */
export async function markCorrected(list: StepList, { corrections }: Pick<Store, 'corrections'>): Promise<StepList> {
  const candidates = await corrections.listUnrepeated(list.steps.map(toValues));
  if (candidates.length === 0) return list;

  const steps = list.steps.map((listed): ListedStep => {
    const corrected = selectRepeated(toValues(listed), candidates);
    if (corrected.length === 0) return listed;
    const { step } = listed;
    const warning = { code: 'possible_duplicate', text: warnOfCorrected(corrected) } as const;
    const duplicateOf = [...new Set([...listed.duplicateOf, ...corrected.map(({ requestId }) => requestId)])];
    return { ...listed, step: { ...step, warnings: [warning, ...step.warnings] }, duplicateOf };
  });
  // Without room for the warnings, those steps get requests of their own.
  return countRequestBytes({ ...list, steps }) <= MAX_LIST_BYTES ? { ...list, steps } : list;
}

function toValues({ step: { digest, adjustments }, key }: ListedStep): ComparedAction {
  return { digest, key, adjustments };
}
