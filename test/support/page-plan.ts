import type { ExactPlan, PlanStep } from '../../src/contract/agent/exact-plan.ts';
import type { ApprovalRequestInput } from '../../src/contract/approval/request.ts';
import { digestOf } from '../../src/contract/canonical.ts';
import type { JsonObject } from '../../src/contract/json.ts';
import { agentWorkflowId } from '../../src/contract/ids.ts';
import { AgentLifecycle } from '../../src/policy/agent/agent-lifecycle.ts';
import type { Store } from '../../src/store/open.ts';
import { anAgentInput } from './agent-record.ts';

export function aPlanStep(
  title: string,
  kind: string,
  payload: JsonObject = {},
  more: Partial<PlanStep> = {},
): PlanStep {
  const action = { kind, target: { employee: 'Jonas Weber' }, payload };
  return { title, action, digest: digestOf(action), irreversible: false, warnings: [], ...more };
}

/** Stores an agent that waits for an exact plan's request, and returns that request. No run would apply it. */
export async function preparePlanRequest(
  store: Store,
  requestId: string,
  overrides: Partial<ExactPlan> = {},
): Promise<ApprovalRequestInput> {
  const run = `run-${requestId}`;
  const input = anAgentInput();
  const spec = { ...input, runId: run, stage: { ...input.stage, plan: { agent: true as const, exact: true } } };
  await store.agents.getOrCreate(agentWorkflowId(run, 'work'), { run, agent: 'offboarder' }, () => {
    const created = AgentLifecycle.createForNewAgent(spec, requestId, []);
    created.agent = { ...created.agent, asking: { about: 'plan', plan: {} } };
    return created;
  });
  const payload: ExactPlan = {
    exact: true,
    objective: 'Jonas leaves on Friday. Hand over his work and close his accounts.',
    plan: { text: 'His files go to Mira first, because they would be locked once he loses access.' },
    steps: [
      aPlanStep("Transfer Jonas's files to Mira", 'transfer_files', { to: 'Mira Novak' }),
      ...['Slack', 'GitHub', 'Payroll'].map((system) =>
        aPlanStep(`Revoke Jonas's access to ${system}`, 'revoke_access', { system }),
      ),
      aPlanStep("Delete Jonas's mailbox", 'delete_mailbox', {}, { irreversible: true, details: '18,342 messages' }),
    ],
    skip: [],
    earlier: [],
    ...overrides,
  };
  return {
    title: 'Plan: Offboard Jonas Weber',
    action: { kind: 'plan', target: { run, stage: 'work' }, payload },
    run,
    stage: 'work',
    editable: ['skip'],
    irreversible: payload.steps.some(({ irreversible }) => irreversible),
    requester: 'gus',
    actingAgent: 'offboarder',
    approvers: [{ id: 'ana' }],
  };
}
