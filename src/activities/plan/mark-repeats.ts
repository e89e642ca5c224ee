import type { StepWarning } from '../../contract/agent/exact-plan.ts';
import type { AgentRecord } from '../../policy/agent/record.ts';
import { warnOfIdentical } from '../../policy/dispatch/identical-text.ts';
import { selectAcceptableIds } from '../../policy/dispatch/identical.ts';
import type { StepList } from '../../policy/plan/state.ts';
import type { Store } from '../../store/open.ts';
import { identifySteps } from '../dispatch/repeats.ts';
import { markStepsIfRoom } from './compare-earlier.ts';

/** Warns of the identical actions and steps of other runs, and lets later plans find this list's steps. */
export async function markRepeats(id: string, agent: AgentRecord, list: StepList, store: Store): Promise<StepList> {
  const identified = identifySteps(list.steps);
  if (!agent.spec.dryRun) await store.identicalActions.saveList(id, identified);
  const identical = await store.identicalActions.map(identified, agent);

  // Without room for the warnings, the list accepts nothing, and its first repeat asks.
  return markStepsIfRoom(list, (listed) => {
    const { actionId, duplicateOf, mayRepeat, step } = listed;
    const others = (identical.get(actionId) ?? []).filter((other) => !duplicateOf.includes(other.actionId));
    const text = warnOfIdentical(others, 'step');
    // A step that repeats one of the stage's own actions gets a request, which names these too.
    if (text === undefined || mayRepeat === true) return listed;
    const repeats = selectAcceptableIds(others);
    const warning: StepWarning = { code: 'possible_duplicate', text, ...(repeats.length === 0 && { isWaiting: true }) };
    return { ...listed, step: { ...step, warnings: [warning, ...step.warnings] }, repeats };
  });
}
