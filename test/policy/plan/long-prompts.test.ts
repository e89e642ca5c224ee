import { expect, it } from 'vitest';
import type { PlanStep } from '../../../src/contract/agent/exact-plan.ts';
import type { EarlierAction } from '../../../src/contract/agent/protocol.ts';
import { describeApprovedPlans, toListedLine } from '../../../src/policy/plan/history-prompt.ts';
import { listSteps, SHORTENED_NOTE } from '../../../src/policy/plan/prompt-lines.ts';
import type { ApprovedPlan } from '../../../src/policy/plan/state.ts';

const BODY = 'Your invoice is overdue. '.repeat(60);
const MAX_BYTES = 170_000;

function anEmail(to: string): PlanStep {
  const action = { kind: 'send', target: {}, payload: { body: BODY, to } };
  return { title: `Email ${to}`, action, digest: to, irreversible: false, warnings: [] };
}

function aPlan(number: number, progress: Partial<ApprovedPlan> = {}): ApprovedPlan {
  const actionIds = Array.from({ length: 500 }, (_, index) => `c${number}-${index + 1}`);
  const steps = actionIds.map(anEmail);
  return { number, requestId: `${number}`, steps, actionIds, skip: [], lastDone: 500, ...progress };
}

function listDone({ steps, actionIds, lastDone, missed = [] }: ApprovedPlan): EarlierAction[] {
  return steps.slice(0, lastDone).flatMap(({ action }, index) => {
    const actionId = actionIds[index] ?? '';
    return missed.includes(index + 1)
      ? []
      : { actionId, action, status: 'completed', receipt: { id: `m-${actionId}` } };
  });
}

function describe(...plans: ApprovedPlan[]): string {
  return describeApprovedPlans({ plans, actions: plans.flatMap(listDone), refusals: [] }).join('\n\n');
}

it('keeps an early failure and the rest of its item in full, and gives up old results', () => {
  const failure = { step: 7, cause: 'refused', reason: 'The address has bounced.' } as const;
  const prompt = describe(aPlan(1, { failures: [failure], missed: [7, 8] }), aPlan(2), aPlan(3));

  expect(Buffer.byteLength(prompt)).toBeLessThan(MAX_BYTES);
  expect(prompt).toContain(failure.reason);
  for (const to of ['c1-7', 'c1-8']) expect(prompt).toContain(JSON.stringify({ body: BODY, to }));
  expect(prompt).toContain('Done, and not listed for lack of room: 1–6, 9–500 ("Email c1-1" to "Email c1-500").');
  expect(prompt).toContain('m-c3-500');
});

it('keeps the next steps of a stopped plan in full, and names all the others', () => {
  const stop = { step: 301, cause: 'redirected', reason: 'An operator gave the agent new instructions.' } as const;
  const prompt = describe(aPlan(1, { lastDone: 300, stop }));

  expect(Buffer.byteLength(prompt)).toBeLessThan(MAX_BYTES);
  expect(prompt).toContain(JSON.stringify({ body: BODY, to: 'c1-302' }));
  expect(prompt.match(/^\d+\. Not started/gm)).toHaveLength(200);
  expect(prompt).toContain('m-c1-300');
  expect(prompt).toContain(SHORTENED_NOTE);
});

it('shows the recipient of every step that the agent has to list again', () => {
  const { steps, actionIds } = aPlan(1);
  const text = listSteps(steps.map((step) => toListedLine(step, ''))).join('\n');

  expect(Buffer.byteLength(text)).toBeLessThan(MAX_BYTES);
  expect(actionIds.filter((to) => !text.includes(`"${to}"`))).toEqual([]);
});
