// A plan may be too large for a payload of Temporal or a webhook, which then only get its outline. Its `approval`
// workflow reads the request from the agent's record instead, and takes a copy of the plan before it ends, from which a
// restored database can rebuild the plan and its steps.
import type { Action } from '../../contract/action.ts';
import { isMarkedExact } from '../../contract/agent/exact-plan.ts';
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

/** Returns the whole plan with the edits that an outline has. */
export function fillOutline({ payload: { stepCount: _stepCount, ...edits } }: Action, proposed: Action): Action {
  return { ...proposed, payload: { ...proposed.payload, ...edits } };
}
