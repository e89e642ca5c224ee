import { z } from 'zod';
import { isRecord } from '../../values/own-value.ts';
import { JsonObject, type Json } from '../json.ts';
import { TargetPattern } from '../target-pattern.ts';

const KindName = z.string().min(1).max(100);

/** An action in an agent's plan: its kind, and patterns for the target's fields as far as they are known. */
export const PlannedAction = z.union([
  KindName,
  z.strictObject({ kind: KindName, target: TargetPattern.exactOptional() }),
]);
export type PlannedAction = z.infer<typeof PlannedAction>;

/**
 * An agent's plan, in fields of its choice. If it has `actions`, the agent may propose nothing else; otherwise all
 * actions of the stage are allowed.
 */
export const Plan = z.intersection(
  JsonObject,
  z.looseObject({ actions: z.array(PlannedAction).max(200).exactOptional() }),
);
export type Plan = JsonObject & { readonly actions?: PlannedAction[] };

/** Returns the text of a plan that contains nothing else, such as one that a workflow returned as a string. */
export function readPlanText(plan: Json | undefined): string | undefined {
  const text = isRecord(plan) && Object.keys(plan).length === 1 ? plan['text'] : plan;
  return typeof text === 'string' ? text : undefined;
}

/**
 * New instructions for an agent that repeated one error, or that an operator redirected. All agents of the run
 * receive them.
 */
export const ClarifiedPlan = z.strictObject({
  id: z.string(),
  agentId: z.string().describe('the agent that the instructions are for'),
  stage: z.string(),
  reason: z.string().describe('why the instructions were needed'),
  objective: z.string(),
  adjustments: z.string().describe('what the agent must do differently'),
  scope: z.string().optional().describe('limits that the agent must stay within'),
});
export type ClarifiedPlan = z.infer<typeof ClarifiedPlan>;
