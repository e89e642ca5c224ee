import type { PlanStep } from '../../contract/agent/exact-plan.ts';
import type { ActionRequest } from '../../policy/approval/request-state.ts';
import { isInFlight, pickKeyHolder, toKeyError } from '../../policy/dispatch/action-key.ts';
import type { Store } from '../../store/open.ts';

/** Returns a warning for each step whose key another action has taken since it was planned. Makes one query. */
export async function warnOfTakenKeys(
  steps: readonly PlanStep[],
  run: string,
  { claims }: Pick<Store, 'claims'>,
): Promise<(string | undefined)[]> {
  const holders = await claims.mapKeyHolders(steps.flatMap(({ keyDigest }) => keyDigest ?? []));
  return steps.map(({ keyDigest = '' }) => {
    const holder = pickKeyHolder(holders.get(keyDigest) ?? []);
    return holder && describeHolder(holder, run);
  });
}

/** Whether the two are identical would tell approvers the values of another run's action. */
function describeHolder(holder: ActionRequest, run: string): string {
  const { error, errorCause } = toKeyError(holder, run);
  if (isInFlight(holder.draft))
    return `${error} This step waits for its outcome, and only runs if that action ends without an effect.`;
  return errorCause.code === 'key_used'
    ? `${error} This step won't run. Unless you skip it, the plan only continues if that action was identical and succeeded.`
    : `${error} If that's still so when this step is reached, the plan stops here.`;
}
