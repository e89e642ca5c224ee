import type { PlanStep } from '../../../src/contract/agent/exact-plan.ts';
import type { InboxItem } from '../../../src/contract/approval/request.ts';
import { digestOf } from '../../../src/contract/canonical.ts';
import type { JsonObject } from '../../../src/contract/json.ts';
import { listPlanLines } from '../../../src/display/plan/list-text.ts';
import { displayPlan } from '../../../src/display/plan/display-plan.ts';
import { showPlan, type PlanStore, type ShownPlan } from '../../../src/display/plan/show-plan.ts';

const RULES = `version: 2
ask:
  - tool: refund
    show:
      Amount: { money: input.amount, currency: input.currency, cents: true }
      Fee: { money: input.fee, currency: EUR }
      Paid: { money: context.paid, currency: EUR }
`;
const store = {
  rules: { mapTexts: async () => ({ v1: RULES }) },
  callLog: { mapFacts: async () => new Map([['facts', { paid: 500 }]]) },
  agents: { get: async () => undefined },
  claims: { mapKeyHolders: async () => new Map() },
} as unknown as PlanStore;

export function aStep(title: string, kind: string, payload: JsonObject, more: Partial<PlanStep> = {}): PlanStep {
  const action = { kind, target: {}, payload };
  return { title, action, digest: digestOf(action), irreversible: false, warnings: [], ...more };
}

const ruling = { rulesVersion: 'v1', line: 3, converted: {}, shownFacts: ['paid'], contextDigest: 'facts' };
export const refund = (payload: JsonObject) => aStep('Refund', 'refund', payload, { ruling });
export const remove = (user: string, payload = {}, more = {}) =>
  aStep(`Delete user ${user}`, 'delete_account', { user, ...payload }, { irreversible: true, ...more });
export const removeMany = (count: number, payload = {}) =>
  Array.from({ length: count }, (_, at) => remove(`u${at}`, payload));

function toRequest(steps: PlanStep[], skip: number[]): InboxItem {
  const payload = {
    exact: true,
    objective: 'Tidy up',
    plan: { text: 'Nothing is deleted.' },
    steps,
    skip,
    earlier: [],
  };
  return {
    requestId: 'plan',
    workflowId: 'approval/plan',
    title: 'Plan: Tidy up',
    status: 'pending',
    createdAt: '2020-01-01T00:00:00.000Z',
    sharesComments: true,
    action: { kind: 'plan', target: {}, payload },
  } as unknown as InboxItem;
}

const AUDIENCE = { seesFacts: true, zone: 'UTC' };

export async function show(steps: PlanStep[], skip: number[] = []): Promise<ShownPlan> {
  return (await showPlan(toRequest(steps, skip), store, AUDIENCE))!;
}

export async function print(steps: PlanStep[], skip: number[] = []) {
  const item = toRequest(steps, skip);
  const text = listPlanLines((await displayPlan(item, store, AUDIENCE))!, item).join('\n');
  const [summary = '', ...rest] = text.split('\n\n');
  return { text, summary: summary.split('\n'), rows: rest.at(-1)!.split('\n').slice(1) };
}
