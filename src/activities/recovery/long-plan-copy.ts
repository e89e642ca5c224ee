import type { WorkflowClient } from '@temporalio/client';
import { ApprovalResult } from '../../contract/approval/request.ts';
import { digestOf } from '../../contract/canonical.ts';
import { isPackedPart, type PackedPart } from '../../contract/parts.ts';
import { unpackParts } from '../../lib/pack-parts.ts';
import { readPayload } from '../../lib/read-payload.ts';
import { PlanCopy, readDecidedPlan } from '../../policy/plan/long-plan.ts';
import { hasFields } from '../../values/omit-null-fields.ts';
import type { CompletedWorkflow } from './recovery-deps.ts';

/** Puts a long plan back into the input and the result of its workflow. Returns undefined if there's no copy of it. */
export async function fillFromCopy(
  workflow: CompletedWorkflow,
  runId: string,
  workflows: WorkflowClient,
): Promise<CompletedWorkflow | undefined> {
  if (!hasFields(workflow.input) || workflow.input['isOutline'] !== true) return workflow;
  const { isOutline: _isOutline, ...request } = workflow.input;
  const parts = await readCopy(workflow.workflowId, runId, workflows);
  if (parts.length !== parts[0]?.count) return undefined;

  const copy = PlanCopy.parse(await unpackParts(parts));
  const result = ApprovalResult.parse(workflow.result);
  const action = readDecidedPlan(copy);
  if (digestOf(action) !== result.digest) return undefined;
  return { ...workflow, input: { ...request, action: copy.proposed }, result: { ...result, action } };
}

async function readCopy(workflowId: string, runId: string, workflows: WorkflowClient): Promise<PackedPart[]> {
  const { events } = await workflows.getHandle(workflowId, runId).fetchHistory();
  const parts: PackedPart[] = [];
  for (const { activityTaskCompletedEventAttributes: completed } of events ?? []) {
    const result = await readPayload(workflows, completed?.result?.payloads?.[0]);
    if (isPackedPart(result)) parts.push(result);
  }
  // The workflow may have started over.
  return parts.slice(-(parts.at(-1)?.count ?? 0));
}
