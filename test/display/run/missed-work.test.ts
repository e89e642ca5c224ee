import { expect, it } from 'vitest';
import type { JsonObject } from '../../../src/contract/json.ts';
import type { AgentRecord } from '../../../src/policy/agent/record.ts';
import type { ApprovedPlan } from '../../../src/policy/plan/state.ts';
import { shortenReason } from '../../../src/policy/plan/step-name.ts';
import { viewAppliedPlans } from '../../../src/policy/run/applied-plan.ts';
import { findMissedWork } from '../../../src/display/run/missed-work.ts';
import { readRecording } from '../../support/recorded-plans.ts';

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

function anUnfinishedPlan(number: number, step: JsonObject): ApprovedPlan {
  const plan = aFinishedPlan(number, [`Step of plan ${number}`], []);
  return { ...plan, lastDone: 0, steps: plan.steps.map((each) => ({ ...each, ...step })) };
}

it.each([
  ['the same key', 'invoice-17', 2],
  ['another key', 'invoice-18', undefined],
])('whether a later step with %s replaces one', (_, keyDigest, replacedIn) => {
  const approved = [anUnfinishedPlan(1, { keyDigest: 'invoice-17' }), anUnfinishedPlan(2, { keyDigest })];

  expect(viewAppliedPlans(agent, approved, [], () => undefined)[0]?.steps[0]?.replacedIn).toBe(replacedIn);
});

it.each([140, 180])("redacts the agent's sentence before it's cut after %i characters and a token", (length) => {
  const reason = `${'x'.repeat(length)} ghp_${'a1B2'.repeat(9)} and more words than fit into a line`;
  const [plan] = viewAppliedPlans(agent, [anUnfinishedPlan(1, { reason })], [], () => undefined);

  expect(`${plan?.steps[0]?.reason} ${shortenReason(reason)}`).not.toContain('ghp_');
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

it('still names a step if a later plan only has a similar one', () => {
  const aPlan = (number: number, sql: string, lastDone: number): ApprovedPlan => {
    const action = { kind: 'db/execute_sql', target: {}, payload: { sql } };
    const steps = [{ title: 'Execute SQL', digest: sql, action }];
    return { ...aFinishedPlan(number, [], []), lastDone, steps: steps as unknown as ApprovedPlan['steps'] };
  };
  const plans = viewAppliedPlans(
    agent,
    [aPlan(1, 'DELETE FROM a', 0), aPlan(2, 'DELETE FROM b', 1)],
    [],
    () => undefined,
  );
  const warnings = [{ code: 'action_not_run', message: '', step: { planId: 'plan-1', number: 1 } }] as never;

  const missed = findMissedWork({ endedAt: '2026-01-01T00:00:00Z', stages: [], effects: [], plans, warnings });
  expect(missed).toMatchObject({
    heading: 'Not done as first planned',
    named: [{ step: { title: 'Execute SQL', changedIn: 2 } }],
  });
});

function aToolPlan(
  number: number,
  payloads: readonly JsonObject[],
  progress: Partial<ApprovedPlan> = {},
): ApprovedPlan {
  const steps = payloads.map((payload) => ({
    title: 'Call the tool',
    digest: JSON.stringify(payload),
    action: { kind: 'shop/tool', target: {}, payload },
  }));
  const plan = { ...aFinishedPlan(number, [], []), lastDone: steps.length, ...progress };
  return { ...plan, steps: steps as unknown as ApprovedPlan['steps'] };
}

function listMissedNumbers(approved: readonly ApprovedPlan[]): string[] {
  const plans = viewAppliedPlans(agent, approved, [], () => undefined);
  const { named } = findMissedWork({ endedAt: '2026-01-01T00:00:00Z', stages: [], effects: [], plans });
  return named.flatMap((item) => ('step' in item ? `${item.plan.number}.${item.step.number}` : []));
}

const release = (body: string) => ({ tag: 'v1.4', body });
const payment = (invoice: string) => ({ invoice, amount: 900 });

it.each([
  ['never reached', { lastDone: 0 }],
  ['unticked', { skip: [1, 2] }],
])('of two steps that were %s, only names the one that no later step stands in for', (_, progress) => {
  const first = aToolPlan(1, [release('Fixes #1'), payment('A')], progress);

  expect(listMissedNumbers([first, aToolPlan(2, [release('A faster checkout'), payment('B')])])).toEqual(['1.2']);
});

it("names only the latest version of a step that didn't run in any plan", () => {
  const plans = [aToolPlan(1, [release('One')], { lastDone: 0 }), aToolPlan(2, [release('Two')], { lastDone: 0 })];

  expect(listMissedNumbers(plans)).toEqual(['2.1']);
});

it('names nothing of a withdrawn plan on Gitea, whose release the next plan has published with other notes', () => {
  const [first, next] = [readRecording('triage').plan.steps, readRecording('release').plan.steps];
  const withdrawn = { ...aToolPlan(1, []), steps: first };

  expect(listMissedNumbers([withdrawn, { ...aToolPlan(2, []), steps: next, lastDone: next.length }])).toEqual([]);
});

it('lets a later step stand in for only one', () => {
  const first = aToolPlan(1, [release('One'), release('Two')], { lastDone: 0 });

  expect(listMissedNumbers([first, aToolPlan(2, [release('Three')])])).toEqual(['1.2']);
});

it('names a step with an unknown outcome first, even if a later plan has run it', () => {
  const stop = { step: 2, cause: 'lost', reason: 'A backup was restored.' } as const;
  const first = aToolPlan(1, [payment('A'), release('One')], { skip: [1], lastDone: 0, stop });

  expect(listMissedNumbers([first, aToolPlan(2, [release('Two')])])).toEqual(['1.2', '1.1']);
});
