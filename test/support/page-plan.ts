import type { ExactPlan, PlanStep } from '../../src/contract/agent/exact-plan.ts';
import type { ApprovalRequestInput } from '../../src/contract/approval/request.ts';
import { digestOf } from '../../src/contract/canonical.ts';
import type { JsonObject } from '../../src/contract/json.ts';
import { agentWorkflowId } from '../../src/contract/ids.ts';
import { AgentLifecycle } from '../../src/policy/agent/agent-lifecycle.ts';
import { compareLists } from '../../src/policy/plan/compare-steps.ts';
import { describeEarlierPlans, traceLeftovers } from '../../src/policy/plan/earlier-steps.ts';
import { numberPlanTitle } from '../../src/policy/plan/request.ts';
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

function listOffboardingSteps(): PlanStep[] {
  return [
    aPlanStep("Transfer Jonas's files to Mira", 'transfer_files', { to: 'Mira Novak' }),
    ...['Slack', 'GitHub', 'Payroll'].map((system) =>
      aPlanStep(`Revoke Jonas's access to ${system}`, 'revoke_access', { system }),
    ),
    aPlanStep("Delete Jonas's mailbox", 'delete_mailbox', {}, { irreversible: true, details: '18,342 messages' }),
  ];
}

/** The plan after the default one has failed at its third step. */
export function aSecondPlan(): Partial<ExactPlan> {
  const steps = listOffboardingSteps();
  const stop = { step: 3, cause: 'failed', reason: 'It failed: Jonas is the only owner of 2 repositories.' } as const;
  const first = { requestId: '', number: 1, steps, actionIds: [], skip: [], lastDone: 2, stop };
  const next = [
    aPlanStep("Transfer Jonas's repositories to Mira", 'transfer_repositories', { to: 'Mira Novak' }),
    ...steps.slice(2),
  ];
  const { changes } = compareLists(traceLeftovers([first]).unfinished, next);
  return {
    number: 2,
    objective: 'Offboard Jonas Weber',
    plan: { text: 'Mira takes over his two repositories first. After that, his GitHub access can be revoked.' },
    steps: next.map((step, index) => Object.assign({}, step, changes[index])),
    before: describeEarlierPlans([first], new Map(), next),
  };
}

/** Stores an agent that waits for an exact plan's request, and returns that request. No run would apply it. */
export async function preparePlanRequest(
  store: Store,
  requestId: string,
  overrides: Partial<ExactPlan> = {},
  run = `run-${requestId}`,
): Promise<ApprovalRequestInput> {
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
    steps: listOffboardingSteps(),
    skip: [],
    earlier: [],
    ...overrides,
  };
  return {
    title: numberPlanTitle('Plan: Offboard Jonas Weber', payload.number),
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
