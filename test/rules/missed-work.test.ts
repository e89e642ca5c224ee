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
