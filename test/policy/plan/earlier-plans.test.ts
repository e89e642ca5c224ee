import { describe, expect, it } from 'vitest';
import { readExactPlan } from '../../../src/contract/agent/exact-plan.ts';
import { digestOf } from '../../../src/contract/canonical.ts';
import { describeEarlierPlans } from '../../../src/policy/plan/earlier-steps.ts';
import { describeBackground } from '../../../src/policy/plan/earlier-text.ts';
import { describeApprovedPlans } from '../../../src/policy/plan/history-prompt.ts';
import { askForExactPlan } from '../../../src/policy/plan/prompt.ts';
import { omitEarlierResults } from '../../../src/policy/plan/requested-plan.ts';
import type { ApprovedPlan } from '../../../src/policy/plan/state.ts';
import { abridgeJson } from '../../../src/values/abridge-json.ts';
import { openedAgent } from '../../support/agent-record.ts';

function aStep(name: string) {
  const action = { kind: 'pay', target: {}, payload: { name } };
  return { title: name.padEnd(200, 'ä'), action, digest: digestOf(action), irreversible: false, warnings: [] };
}

function aPlan(number: number, length: number, progress: Partial<ApprovedPlan> = {}): ApprovedPlan {
  const actionIds = Array.from({ length }, (_, index) => `${number}-${index + 1}`);
  return { requestId: '', number, steps: actionIds.map(aStep), actionIds, skip: [], lastDone: length, ...progress };
}

describe('what a request says about earlier plans', () => {
  it('keeps failures and unticked steps within its size, and counts the others', () => {
    const stop = { step: 100, cause: 'failed', reason: 'It failed.' } as const;
    const before = describeEarlierPlans(
      [aPlan(1, 100, { skip: [7], lastDone: 99, stop }), aPlan(2, 100)],
      new Map(),
      [],
    );

    expect(Buffer.byteLength(JSON.stringify(before))).toBeLessThan(25 * 1_024);
    expect(before.steps.filter(({ outcome }) => outcome !== 'done')).toMatchObject([
      { number: 7, outcome: 'skipped' },
      { number: 100, outcome: 'failed' },
    ]);
    expect(before.omitted).toEqual([{ outcome: 'done', count: 200 - before.steps.length }]);
  });

  it('leaves a step that a later plan took over to that plan', () => {
    const stop = { step: 1, cause: 'redirected', reason: '' } as const;
    const plans = [aPlan(1, 1, { lastDone: 0, stop }), aPlan(2, 1, { steps: [aStep('1-1')] })];

    expect(describeEarlierPlans(plans, new Map(), []).steps).toMatchObject([{ plan: 2, outcome: 'done' }]);
  });

  it('only finds one of two identical steps in a plan that lists it once', () => {
    const stop = { step: 1, cause: 'redirected', reason: '' } as const;
    const plan = aPlan(1, 2, { steps: [aStep('rent'), aStep('rent')], lastDone: 0, stop });

    expect(describeEarlierPlans([plan], new Map(), [aStep('rent')]).steps.map((step) => step.plannedAgainIn)).toEqual([
      2,
      undefined,
    ]);
  });
});

describe('how a later plan opens', () => {
  const step = (name: string, amount = 1) => {
    const action = { kind: 'pay', target: { name }, payload: { amount } };
    return { title: `Pay ${name}`, action, digest: digestOf(action), irreversible: false, warnings: [] };
  };
  const steps = ['Ana', 'Ben', 'Fay', 'Gus', 'Lea'].map((name) => step(name));
  const failed = {
    lastDone: 1,
    stop: { step: 2, cause: 'failed', reason: 'It failed: the account is closed.' },
  } as const;
  const askAfter = (progress: Partial<ApprovedPlan>, next = [step('Ben', 2), step('Fay')]) => {
    const results = new Map([['1-1', { receipt: { transferId: 'T-7', fees: [{ amount: 2 }] } }]]);
    const before = describeEarlierPlans([aPlan(1, 5, { steps, ...progress })], results, next);
    return { exact: true as const, objective: '', plan: {}, steps: next, skip: [], earlier: [], number: 2, before };
  };

  it('says where the last plan stopped, and mentions each of its other steps once', () => {
    expect(describeBackground(askAfter({ ...failed, skip: [5] }))).toEqual({
      opening: 'Plan 1 ran 1 of 4 ticked steps, and stopped at step 2: “Pay Ben”. It failed: the account is closed.',
      comparison: expect.stringContaining('left of plan 1'),
      givenUp: [
        { heading: expect.stringContaining('plan 1'), note: 'Drops 1 unfinished step of plan 1', titles: ['Pay Gus'] },
      ],
      earlierSteps: [
        {
          text: 'Plan 1, step 1: “Pay Ana” ran.',
          result: { line: 'Transfer ID: T-7 (and 1 more field)', rest: { transferId: 'T-7', fees: [{ amount: 2 }] } },
        },
        { text: 'Plan 1, step 5: “Pay Lea” was unticked.' },
      ],
    });
  });

  it('has two sentences, and leaves the rest of a long error to the list of earlier steps', () => {
    const reason = `It failed: the account is closed. Original error: ${'the bank says no, '.repeat(10)}finally.`;
    const { opening, earlierSteps } = describeBackground(askAfter({ ...failed, stop: { ...failed.stop, reason } }));

    expect(opening).toMatch(/“Pay Ben”\. It failed: the account is closed\.$/);
    expect(earlierSteps.filter(({ text }) => text.endsWith(reason))).toHaveLength(1);
  });

  it("tells left-over steps with the same title apart by the agent's sentence", () => {
    const same = steps.map((each) => ({ ...each, title: 'Execute SQL', reason: `Pays ${each.action.target.name}.` }));
    const { givenUp } = describeBackground(askAfter({ ...failed, steps: same }));

    expect(givenUp[0]?.titles).toEqual(['Gus', 'Lea'].map((name) => `Execute SQL (the agent said: “Pays ${name}.”)`));
  });

  it.each([
    [[], 'Plan 1 ran all 5 steps.'],
    [[2], 'Plan 1 ran all 4 ticked steps.'],
  ])('compares nothing after a plan that has finished without %j', (skip, opening) => {
    const background = describeBackground(askAfter({ skip }));

    expect(background).toMatchObject({ opening, givenUp: [] });
    expect(background.comparison).toBeUndefined();
  });

  it('still lists what an earlier plan has left undone, but not what has run with other values', () => {
    const plans = [aPlan(1, 5, { steps, ...failed }), aPlan(2, 2, { steps: [step('Ben', 2), step('Fay', 9)] })];
    const before = describeEarlierPlans(plans, new Map(), [step('Lea')]);
    const { opening, givenUp, earlierSteps } = describeBackground({ ...askAfter({}), number: 3, before });

    expect(opening).toBe('Plan 2 ran both steps.');
    expect(givenUp).toMatchObject([{ titles: ['Pay Gus'] }]);
    expect(earlierSteps.filter(({ text }) => text.includes('Fay'))).toEqual([
      { text: 'Plan 2, step 2: “Pay Fay” ran.' },
    ]);
  });

  it('keeps errors and results out of a message', () => {
    const sent = omitEarlierResults({ kind: 'plan', target: {}, payload: askAfter(failed) });
    const background = describeBackground(readExactPlan(sent)!);

    expect(background.opening).toMatch(/“Pay Ben”\. It failed\.$/);
    expect(JSON.stringify(background)).not.toMatch(/closed|T-7/);
  });

  it('counts the dropped steps that the request has no room for', () => {
    const stop = { step: 1, cause: 'redirected', reason: 'New instructions.' } as const;
    const before = describeEarlierPlans([aPlan(1, 100, { lastDone: 0, stop })], new Map(), []);
    const { givenUp, opening } = describeBackground({ ...askAfter({}), before });
    const titles = givenUp[0]!.titles;

    expect(titles.at(-1)).toBe(`${101 - titles.length} more steps`);
    expect(opening).toContain('New instructions.');
  });
});

describe("the agent's prompt", () => {
  const receipt = {
    body: 'x'.repeat(60_000),
    rows: Array.from({ length: 100 }, (_, cell) => ({ cell })),
    id: 'FORM-4711',
  };
  const describeResults = (count: number): string => {
    const plan = aPlan(1, count);
    const actions = plan.steps.map(({ action }, index) => ({ actionId: `1-${index + 1}`, action, receipt }));
    const completed = actions.map((each) => ({ ...each, status: 'completed' as const }));
    return describeApprovedPlans({ plans: [plan], actions: completed, refusals: [] }).join();
  };

  it("says that a withdrawn plan's first step was listed again, like the others", () => {
    const withdrawn = aPlan(1, 2, { lastDone: 0, stop: { step: 1, cause: 'withdrawn', reason: '' } });
    const plans = [withdrawn, aPlan(2, 2, { steps: withdrawn.steps })];

    expect(
      describeApprovedPlans({ plans, actions: [], refusals: [] })[0]?.match(/listed again in plan 2/g),
    ).toHaveLength(2);
  });

  it('quotes one large result in full', () => {
    expect(describeResults(1)).toContain(JSON.stringify(receipt));
  });

  it('shortens many large results, and keeps the ID at the end of each', () => {
    const prompt = describeResults(100);

    expect(prompt.match(/FORM-4711/g)).toHaveLength(100);
    expect(prompt.length).toBeLessThan(120_000);
  });

  it('says to leave out what must follow a missing action, also without replan', () => {
    expect(askForExactPlan(['pay'], openedAgent().agent)).toContain('any that must come after such an action');
  });
});

it('JSON without long texts or arrays is cut at its end', () => {
  const wide = Object.fromEntries(Array.from({ length: 100 }, (_, index) => [`field${index}`, true]));

  expect(abridgeJson(wide, 200)).toMatch(/^\{"field0".{180,190}…$/);
});
