import { z } from 'zod';
import type { ApprovalRequestInput } from '../../contract/approval/request.ts';
import type { NextAgentStep } from '../../contract/agent/next.ts';
import { getNextAgentStep } from '../../agent-runtime/agent-record.ts';
import { agentWorkflowId } from '../../contract/ids.ts';
import { createFailure } from '../../failures.ts';
import { isLongPlan, outlinePlan } from '../../policy/plan/long-plan.ts';
import type { Store } from '../../store/open.ts';
import { redactSecretsIn } from '../../values/secrets.ts';

// A worker that doesn't know this mark refuses the request, and so never asks about a plan without its steps.
const OutlinedRequest = z.object({ isOutline: z.literal(true), run: z.string(), stage: z.string() });

/** Returns the step as `agentRun` gets it. */
export function outlineRequest(next: NextAgentStep): NextAgentStep {
  if (next.do !== 'ask' || !isLongPlan(next.request.action)) return next;
  return { ...next, request: { ...next.request, action: outlinePlan(next.request.action), isOutline: true } };
}

/** Returns the whole request that an outline stands for, and any other input as it is. */
export async function fillRequest(input: unknown, requestId: string, store: Store): Promise<unknown> {
  const { data: outline } = OutlinedRequest.safeParse(input);
  if (outline === undefined) return input;
  const id = agentWorkflowId(outline.run, outline.stage);
  const agent = await store.agents.get(id);
  const next = agent && (await getNextAgentStep(id, agent, store));
  if (next?.do === 'ask' && next.requestId === requestId) return redactSecretsIn<ApprovalRequestInput>(next.request);
  throw createFailure('InvalidRequest', `Agent ${id} no longer waits for a decision about this plan.`);
}
