import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import type { AgentLifecycle } from '../../../src/policy/agent/agent-lifecycle.ts';
import { addUsage, applyReportedUsage, findSpentBudget, usageOf } from '../../../src/policy/agent/budget.ts';
import { sumCost } from '../../../src/policy/agent/cost.ts';
import { countModelCall, releaseModelCall, reserveModelCall } from '../../../src/policy/agent/model-budget.ts';
import { applyTurnResult } from '../../../src/policy/agent/turn-result.ts';
import { beginWorkflowTurn } from '../../../src/policy/agent/workflow-turn.ts';
import { anAgentInput, openedAgent } from '../../support/agent-record.ts';

function inTurn(budget: object = {}): AgentLifecycle {
  const changing = openedAgent(
    anAgentInput({ agent: { id: 'clerk', workflow: 'built-in', objective: 'Pay.', budget } }),
  );
  changing.enterPhase('PREFLIGHT');
  changing.beginWork();
  changing.agent = beginWorkflowTurn(changing.agent, 1, 'secret', 0);
  return changing;
}

function reserve(changing: AgentLifecycle, eventKey: string, { nowMs = 0, modelMaxTokens = 1e6, attempt = 1 } = {}) {
  const reservation = { eventKey, attempt, tokens: 1_000, usd: 1, untilMs: nowMs + 60_000 };
  return reserveModelCall(changing, { turnNumber: 1, reservation, modelMaxTokens }, nowMs).is;
}

function count(changing: AgentLifecycle, eventKey: string, given: Partial<Parameters<typeof countModelCall>[1]> = {}) {
  const tokens = { input: 1_000, cacheRead: 700, cacheWrite: 200, output: 100 };
  countModelCall(changing, { eventKey, attempt: 1, model: 'large', tokens, usd: 0.1, ...given });
}

const listUsageEntries = ({ facts }: AgentLifecycle) => facts.filter(({ body }) => body['event'] === 'usage');

describe('the usage of a stage', () => {
  it('has each attempt once, and leaves cache hits out of its total', () => {
    const changing = inTurn();

    for (const attempt of [1, 1, 2, 3, 1]) count(changing, 'a', { attempt });

    expect(usageOf(changing.agent)).toEqual({
      usd: 0.3,
      tokens: 1_200,
      calls: 0,
      models: [{ model: 'large', calls: 3, input: 3_000, cacheRead: 2_100, cacheWrite: 600, output: 300, usd: 0.3 }],
    });
  });

  it.each([true, false])("has no total price with a workflow's own tokens (reported first: %s)", (isFirst) => {
    const changing = inTurn();
    const report = () => applyReportedUsage(changing, { type: 'usage', inputTokens: 40, outputTokens: 10 });

    if (isFirst) report();
    count(changing, 'a');
    if (!isFirst) report();
    count(changing, 'b');

    const cost = sumCost([changing.agent]);
    expect(cost).toMatchObject({ partialUsd: 0.2, tokens: 850, unpricedTokens: 50 });
    expect(cost).not.toHaveProperty('usd');
  });

  it("takes a coding agent's price for the tokens that came before it", () => {
    const changing = openedAgent();

    addUsage(changing, { tokens: 500 });
    expect(sumCost([changing.agent])).toEqual({ tokens: 500, unpricedTokens: 500, models: [] });
    addUsage(changing, { usd: 0.5 });
    expect(sumCost([changing.agent])).toEqual({ usd: 0.5, tokens: 500, unpricedTokens: 0, models: [] });
    addUsage(changing, { tokens: 70 });
    expect(sumCost([changing.agent])).toEqual({ partialUsd: 0.5, tokens: 570, unpricedTokens: 70, models: [] });
  });

  it('stays small if each reply names another model', () => {
    const changing = inTurn();

    for (let call = 0; call < 500; call++) count(changing, `call-${call}`, { model: `model-${call}` });

    expect(usageOf(changing.agent).models).toHaveLength(21);
    expect(usageOf(changing.agent).models?.at(-1)).toMatchObject({ model: 'others', calls: 480, usd: 48 });
  });

  it('reaches the ledger when the turn closes, and again after a late call', () => {
    const changing = inTurn();
    for (const key of ['a', 'b']) count(changing, key);
    expect(listUsageEntries(changing)).toEqual([]);

    applyTurnResult(changing, 1, {});
    count(changing, 'late');

    expect(listUsageEntries(changing)).toMatchObject([{ body: { tokens: 800 } }, { body: { tokens: 1_200 } }]);
  });
});

describe('the budget for model calls', () => {
  it.each([
    [{ maxTokens: 400 }, 1e6, 'used 400 tokens, and its budget is 400 tokens. Raise budget.maxTokens in the pipeline'],
    [{ maxTokens: 1e9 }, 300, "its budget is 300 tokens. Raise the model's maxTokens in the configuration file"],
    [{ maxUsd: 0.015 }, 1e6, 'its budget is $0.015.'],
    [{ maxUsd: 0.004 }, 1e6, 'used about $0.10, and its budget is $0.004. Raise budget.maxUsd in the pipeline'],
  ])('fails the stage at %j, and asks nobody', (budget, modelMaxTokens, message) => {
    const changing = inTurn(budget);
    count(changing, 'a');

    expect(reserve(changing, 'b', { modelMaxTokens })).toBe('spent');
    expect(changing.agent.error).toContain(message);
    expect(findSpentBudget(changing.agent)).toBeUndefined();
  });

  it('lets calls overlap while it has room for their worst cases', () => {
    const changing = inTurn({ maxTokens: 1_500 });

    expect(['a', 'b', 'c'].map((key) => reserve(changing, key))).toEqual(['reserved', 'reserved', 'taken_by_others']);
    releaseModelCall(changing, { eventKey: 'a', attempt: 1 });
    expect(reserve(changing, 'c')).toBe('reserved');
  });

  it("gives a dead attempt's room to its retry, and to others after a while", () => {
    const changing = inTurn({ maxUsd: 1 });
    reserve(changing, 'a');

    expect(reserve(changing, 'a', { attempt: 2 })).toBe('reserved');
    releaseModelCall(changing, { eventKey: 'a', attempt: 1 });
    expect(reserve(changing, 'b')).toBe('taken_by_others');
    expect(reserve(changing, 'b', { nowMs: 60_000 })).toBe('reserved');
  });

  it('is exceeded by at most one call, however the calls overlap', () => {
    const steps = fc.array(fc.record({ caller: fc.nat(4), output: fc.integer({ min: 1, max: 1_000 }) }), {
      size: 'large',
    });
    fc.assert(
      fc.property(fc.integer({ min: 1, max: 5_000 }), steps, (maxTokens, all) => {
        const changing = inTurn({ maxTokens });
        const underWay = new Map<number, { key: string; output: number }>();
        let lastOutput = 0;
        const finish = ({ key, output }: { key: string; output: number }) =>
          count(changing, key, { tokens: { input: 0, cacheRead: 0, cacheWrite: 0, output } });

        for (const [index, { caller, output }] of all.entries()) {
          const call = underWay.get(caller);
          if (call !== undefined) {
            underWay.delete(caller);
            finish(call);
          } else if (reserve(changing, `call-${index}`) === 'reserved') {
            underWay.set(caller, { key: `call-${index}`, output });
            lastOutput = output;
          }
        }
        underWay.forEach(finish);

        expect(usageOf(changing.agent).tokens - lastOutput).toBeLessThan(maxTokens);
      }),
    );
  });

  it('still has people raise the rounds of a workflow, and warns of other agents at 80%', () => {
    const workflow = inTurn({ maxRounds: 1 });
    const agent = { id: 'coder', adapter: 'claude', objective: 'Fix it.', budget: { maxTokens: 100 } } as const;
    const coder = openedAgent(anAgentInput({ agent }));

    addUsage(coder, { tokens: 100 });

    expect(findSpentBudget({ ...workflow.agent, round: 2 })).toMatchObject({ budget: 'maxRounds' });
    expect(findSpentBudget(coder.agent)).toMatchObject({ budget: 'maxTokens', newLimit: 200 });
    expect(coder.facts.at(-1)).toMatchObject({ type: 'limit.near' });
  });
});
