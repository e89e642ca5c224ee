import { expect, it } from 'vitest';
import type { AgentRecord } from '../../src/policy/agent/record.ts';
import type { ApprovedPlan } from '../../src/policy/plan/state.ts';
import { viewAppliedPlans } from '../../src/policy/run/applied-plan.ts';
import { findMissedWork } from '../../src/rules/display/missed-work.ts';

const agent = { spec: { stage: { name: 'work' } } } as AgentRecord;

function aFinishedPlan(number: number, titles: readonly string[], skip: readonly number[]): ApprovedPlan {
  const steps = titles.map((title) => ({ title, digest: title, action: { kind: 'revoke', target: {}, payload: {} } }));
  const progress = { requestId: `plan-${number}`, skip, lastDone: steps.length, actionIds: [] };
  return { ...progress, number, steps: steps as unknown as ApprovedPlan['steps'] };
}

it('names an unticked step, unless a later plan has run it after all', () => {
  const approved = [aFinishedPlan(1, ['Slack', 'Jira', 'Zoom'], [2, 3]), aFinishedPlan(2, ['Zoom'], [])];
  const plans = viewAppliedPlans(agent, approved, [], () => undefined);

  const { named } = findMissedWork({ endedAt: '2026-01-01T00:00:00Z', stages: [], effects: [], plans });
  expect(named).toMatchObject([{ step: { title: 'Jira' } }]);
});

it("doesn't name a step that a later plan has changed, even if the stage then fails", () => {
  const aPlan = (number: number, amounts: Record<string, number>, lastDone: number): ApprovedPlan => {
    const steps = Object.entries(amounts).map(([claim, amount]) => ({
      title: claim,
      digest: `${claim} ${amount}`,
      action: { kind: 'pay', target: { claim }, payload: { amount } },
    }));
    return { ...aFinishedPlan(number, [], []), lastDone, steps: steps as unknown as ApprovedPlan['steps'] };
  };
  const approved = [
    aPlan(1, { hotel: 640, taxi: 20, train: 80, dinner: 30 }, 0),
    aPlan(2, { hotel: 690, taxi: 20 }, 2),
    aPlan(3, { train: 85 }, 1),
  ];
  const plans = viewAppliedPlans(agent, approved, [], () => undefined);

  expect(plans[0]?.steps.map(({ changedIn, plannedAgainIn }) => ({ changedIn, plannedAgainIn }))).toEqual([
    { changedIn: 2 },
    { plannedAgainIn: 2 },
    { changedIn: 3 },
    {},
  ]);
  const { named } = findMissedWork({ endedAt: '2026-01-01T00:00:00Z', stages: [], effects: [], plans });
  expect(named).toMatchObject([{ step: { title: 'dinner' } }]);
});

it('says that a step was replaced, if the run only warns of steps that a later plan has changed', () => {
  const aPlan = (number: number, message: string, lastDone: number): ApprovedPlan => {
    const action = { kind: 'git/commit', target: {}, payload: { repository: 'shop', message } };
    const steps = [{ title: `Commit ${message}`, digest: message, action }];
    return { ...aFinishedPlan(number, [], []), lastDone, steps: steps as unknown as ApprovedPlan['steps'] };
  };
  const plans = viewAppliedPlans(
    agent,
    [aPlan(1, 'Raise prices', 0), aPlan(2, 'PRICE-7 Raise prices', 1)],
    [],
    () => undefined,
  );
  const warnings = [{ code: 'action_not_run', message: '', step: { planId: 'plan-1', number: 1 } }] as never;

  const missed = findMissedWork({ endedAt: '2026-01-01T00:00:00Z', stages: [], effects: [], plans, warnings });
  expect(missed).toMatchObject({
    heading: 'Replaced in a later plan',
    named: [{ step: { title: 'Commit Raise prices' } }],
  });
});
