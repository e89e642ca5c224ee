import type { ExactPlan, PlanStep } from '../../src/contract/agent/exact-plan.ts';
import type { ApprovalRequestInput } from '../../src/contract/approval/request.ts';
import { digestOf } from '../../src/contract/canonical.ts';
import type { JsonObject } from '../../src/contract/json.ts';

export function aPlanStep(
  title: string,
  kind: string,
  payload: JsonObject = {},
  more: Partial<PlanStep> = {},
): PlanStep {
  const action = { kind, target: { employee: 'Jonas Weber' }, payload };
  return { title, action, digest: digestOf(action), irreversible: false, warnings: [], ...more };
}

/** The request of an exact plan, without a run that would apply it. */
export function aPlanRequest(overrides: Partial<ExactPlan> = {}): ApprovalRequestInput {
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
    action: { kind: 'plan', target: {}, payload },
    editable: ['skip'],
    irreversible: payload.steps.some(({ irreversible }) => irreversible),
    requester: 'gus',
    actingAgent: 'offboarder',
    approvers: [{ id: 'ana' }],
  };
}
