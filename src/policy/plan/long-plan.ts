// A plan may be too large for a payload of Temporal or a webhook, which then only get its outline. Its `approval`
// workflow reads the request from the agent's record instead, and takes a copy of the plan before it ends, from which a
// restored database can rebuild the plan and its steps.
import { z } from 'zod';
import { Action } from '../../contract/action.ts';
import { isMarkedExact } from '../../contract/agent/exact-plan.ts';
import { JsonObject } from '../../contract/json.ts';
import { MAX_REQUEST_BYTES } from '../../contract/request-size.ts';
import { countJsonBytes } from '../../values/json-bytes.ts';
import { omitUndefined } from '../../values/omit-undefined.ts';

export function isLongPlan(action: Action): boolean {
  return isMarkedExact(action) && countJsonBytes(action) > MAX_REQUEST_BYTES;
}

/** Keeps what approvers can edit, and the number of steps. */
export function outlinePlan({ payload: { steps, skip, corrections }, ...action }: Action): Action {
  const stepCount = Array.isArray(steps) ? steps.length : 0;
  return { ...action, payload: { exact: true, stepCount, ...omitUndefined({ skip, corrections }) } };
}

/** A plan as it was proposed, and its payload as it was decided. No edit changes `steps`, so they're only in the first. */
export const PlanCopy = z.object({ proposed: Action, decided: JsonObject });
export type PlanCopy = z.infer<typeof PlanCopy>;

export function toPlanCopy(proposed: Action, { payload: { steps: _steps, ...decided } }: Action): PlanCopy {
  return { proposed, decided };
}

export function readDecidedPlan({ proposed, decided }: PlanCopy): Action {
  return { ...proposed, payload: { ...decided, ...omitUndefined({ steps: proposed.payload['steps'] }) } };
}
