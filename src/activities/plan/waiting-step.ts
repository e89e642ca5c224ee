import type { PlanStep } from '../../contract/agent/exact-plan.ts';
import type { DispatchInput } from '../../contract/dispatch/dispatch.ts';
import type { CurrentStep } from '../../policy/plan/progress.ts';
import type { Store } from '../../store/open.ts';
import type { ApprovalPath } from '../approval/request-deps.ts';
import type { Unjudged } from '../approval/rules-at-opening.ts';
import { getPlanExpiryMs } from './compare-with-list.ts';

/** People have approved the step, so it waits out an outage in which a new proposal would be refused. */
export async function postponeStep(
  unjudged: ApprovalPath & Pick<Unjudged, 'unavailable'>,
  { step, planId }: CurrentStep,
  input: DispatchInput,
  { requests }: Pick<Store, 'requests'>,
): Promise<ApprovalPath> {
  const { unavailable } = unjudged;
  // What the lookup needs may never exist, and the step's warning said that the plan would stop.
  const mayRecover = unavailable === 'rules' || (unavailable === 'facts' && !hasFailedLookup(step));
  if (!('reason' in unjudged) || (unjudged.kind !== 'postponed' && !mayRecover)) return unjudged;

  const plan = (await requests.get(planId))?.state.question?.approval;
  if (plan === undefined) return unjudged;
  return { ...unjudged, kind: 'postponed', planExpiresAtMs: getPlanExpiryMs(plan, { input }) };
}

/** The warnings of 0.7.0 have no cause, but a lookup that succeeded has left a digest. */
function hasFailedLookup({ warnings, ruling }: PlanStep): boolean {
  return warnings.some(({ code, cause }) =>
    cause === undefined ? code === 'checked_later' && ruling?.contextDigest === undefined : cause === 'lookup_failed',
  );
}
