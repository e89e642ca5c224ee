import type { PlanStep } from '../../contract/agent/exact-plan.ts';
import type { Action } from '../../contract/action.ts';
import { MAX_REQUEST_BYTES } from '../../contract/request-size.ts';
import { countJsonBytes } from '../../values/json-bytes.ts';

const MIB = 1_024 * 1_024;

export const MAX_STEPS = 500;
// A customer's email of 400 words and an update take about 5 KiB together, or 8 KiB in Cyrillic.
export const MAX_STEPS_MIB = 3;
const MAX_STEPS_BYTES = MAX_STEPS_MIB * MIB;
/** The steps with their marks, and the earlier actions that they resemble. */
export const MAX_LIST_BYTES = MAX_STEPS_BYTES + MIB;
// Adds the agent's explanation and the approvers' corrections.
const MAX_PLAN_BYTES = MAX_LIST_BYTES + 2 * MAX_REQUEST_BYTES;

export const PLAN_LIMIT = `A plan can have at most ${MAX_STEPS} actions and ${MAX_STEPS_MIB} MiB.`;

export function isTooLarge(steps: readonly PlanStep[]): boolean {
  return steps.length > MAX_STEPS || countJsonBytes(steps) > MAX_STEPS_BYTES;
}

/** Takes the action of an exact plan's request. */
export function validatePlanSize(action: Action): string | undefined {
  const size = countJsonBytes(action);
  return size <= MAX_PLAN_BYTES ? undefined : `The plan has ${size} bytes; at most ${MAX_PLAN_BYTES} are allowed.`;
}
