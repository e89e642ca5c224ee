import { selectRepeated, warnOfCorrected, type ComparedAction } from '../../policy/dispatch/corrected-repeat.ts';
import type { ListedStep, StepList } from '../../policy/plan/state.ts';
import type { Store } from '../../store/open.ts';
import { markStepsIfRoom } from './compare-earlier.ts';

/** Warns of the corrected actions that steps repeat, so that the plan's approval can cover those steps. */
export async function markCorrected(
  run: string,
  list: StepList,
  { corrections, jobs }: Pick<Store, 'corrections' | 'jobs'>,
): Promise<StepList> {
  const candidates = await corrections.listUnrepeated(list.steps.map(toValues));
  if (candidates.length === 0) return list;
  const mentioned = await jobs.mention({ run }, candidates);

  // Without room for the warnings, those steps get requests of their own.
  return markStepsIfRoom(list, (listed) => {
    const repeated = selectRepeated(toValues(listed), candidates);
    const corrected = mentioned.filter(({ request }) => repeated.includes(request));
    if (corrected.length === 0) return listed;
    const { step } = listed;
    const warning = { code: 'possible_duplicate', text: warnOfCorrected(corrected) } as const;
    const duplicateOf = [...new Set([...listed.duplicateOf, ...corrected.map(({ id }) => id)])];
    return { ...listed, step: { ...step, warnings: [warning, ...step.warnings] }, duplicateOf };
  });
}

function toValues({ step: { digest, adjustments }, key }: ListedStep): ComparedAction {
  return { digest, key, adjustments };
}
