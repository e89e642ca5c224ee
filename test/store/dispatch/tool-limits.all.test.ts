import { expect, it } from 'vitest';
import { loadRulesText } from '../../../src/rules/file.ts';
import { Limits } from '../../../src/contract/dispatch/limits.ts';
import type { JsonObject } from '../../../src/contract/json.ts';
import type { BudgetUse, BudgetUses } from '../../../src/judge/budget.ts';
import { judgeTool } from '../../../src/judge/tool-rules.ts';
import type { ClaimRequest } from '../../../src/store/dispatch/claim.ts';
import type { Store } from '../../../src/store/open.ts';
import { claimDraft, settleDraft } from '../../support/claims.ts';
import { describeOnEachDatabase, openFresh } from '../../support/databases.ts';
import { withVersion } from '../../support/with-version.ts';

const time = '2021-03-01T09:00:00.000Z';
const ORDER = { by: 'ada', reason: 'test', time };
const BASH = { tool: 'Bash', folder: '/shop', client: 'claude' };

/** Claims calls at the same moment. Each answer is `claimed`, or what has held the call. */
function createCaller(store: Store, limits?: Limits) {
  let count = 0;
  const terms = { limits, perAgent: undefined };
  return async (
    target: JsonObject,
    outcome: 'completed' | 'completed_with_error' = 'completed',
    budget: BudgetUse | BudgetUses = [],
  ): Promise<string> => {
    const draftId = `call-${(count += 1)}`;
    const names = { kind: 'tool_call', run: 'run-1', agent: 'support', digest: 'sha256:0' };
    const signed = { draft: { id: draftId, ...names, target, payload: {} }, signature: '' } as ClaimRequest['signed'];
    const claim = { draftId, ...names, worker: 'test', time, dueAt: time, signed };
    const charges = await store.budgets.toCharges([budget].flat());
    const result = await claimDraft(store, claim, { ...terms, attestations: [], charges });
    if (result === 'changed') return result;
    if (!result.claimed) return result.why === 'limited' ? result.answer.kind : result.why;
    await settleDraft(store, { draftId, outcome, by: 'test', time }, terms);
    return 'claimed';
  };
}

describeOnEachDatabase('limits of tools', (fresh) => {
  it('counts the cooldown for each tool, by its most specific name', async () => {
    const byTool = { 'tool:github/*': 0, 'tool:github/merge': 60 };
    const call = createCaller(await openFresh(fresh), Limits.parse({ cooldown: { byTool }, hourlyCap: null }));
    const answers = [];
    for (const tool of ['refund', 'email', 'refund', 'github/tag', 'github/tag', 'github/merge', 'github/merge'])
      answers.push(await call({ tool }));

    expect(answers).toEqual(['claimed', 'claimed', 'debounced', 'claimed', 'claimed', 'claimed', 'debounced']);
  });

  it('opens, shows and resets the breaker of one tool', async () => {
    const store = await openFresh(fresh);
    const limits = Limits.parse({ cooldown: null, breaker: { threshold: 1 } });
    const call = createCaller(store, limits);
    await call({ tool: 'refund' }, 'completed_with_error');

    expect(await call({ tool: 'refund' })).toBe('circuit_open');
    expect(await call({ tool: 'email' })).toBe('claimed');
    const layers = await store.limits.listActiveLimits({
      limits,
      perAgent: undefined,
      tools: ['tool_call'],
      now: time,
    });
    expect(layers.filter(({ layer }) => layer === 'breaker')).toMatchObject([
      { tool: 'tool:refund', state: 'open' },
      { tool: 'tool:email', state: 'closed' },
    ]);
    await store.limits.resetLimits({ tool: 'tool:refund', by: 'ada', reason: 'fixed', now: time });
    expect(await call({ tool: 'refund' })).toBe('claimed');
  });

  it('pauses one tool, under both names of a tool of an MCP server', async () => {
    const store = await openFresh(fresh);
    const call = createCaller(store);
    const target = { scope: 'tool', tool: 'tool:files/agent/run', agent: 'support' } as const;
    await store.pauses.pause(target, ORDER);

    expect(await store.pauses.list()).toMatchObject([target]);
    expect(await call({ tool: 'files/agent/run' })).toBe('stopped');
    expect(await call({ ...BASH, tool: 'mcp__files__agent/run' })).toBe('stopped');
    expect(await call({ tool: 'files/read' })).toBe('claimed');
    await store.pauses.pause({ scope: 'tool', tool: 'files/read' }, ORDER);
    expect(await call({ tool: 'files/read' })).toBe('stopped');
  });

  it.each(['tool:pay', 'pay', 'tool:bank/*', 'tool:mcp__bank__pay', 'tool:refund|PAY'])(
    'holds the tool of an MCP server while %s is paused',
    async (tool) => {
      const store = await openFresh(fresh);
      const call = createCaller(store);
      const isPaused = async (agent: string) =>
        (await store.agentSessions.getStatus('a/1', { agent, tool: 'bank/pay' })).pause !== undefined;
      await store.pauses.pause({ scope: 'tool', tool, agent: 'other' }, ORDER);
      expect(await isPaused('other')).toBe(true);
      expect(await isPaused('support')).toBe(false);
      expect(await call({ tool: 'bank/pay' })).toBe('claimed');
      await store.pauses.pause({ scope: 'tool', tool }, ORDER);

      expect(await call({ tool: 'bank/pay' })).toBe('stopped');
      expect(await call({ ...BASH, tool: 'mcp__bank__pay' })).toBe('stopped');
      expect(await call({ tool: 'shop/repay' })).toBe('claimed');
    },
  );

  it('keeps the uses of a budget whose condition is written anew', async () => {
    const store = await openFresh(fresh);
    const stored = {
      name: 'tool pay when input.amount <= 100: input.amount',
      amount: 90e6,
      max: 100e6,
      seconds: 3_600,
      text: '',
    };
    const pay = (when: string): Promise<string> => {
      const loaded = loadRulesText(
        'rules.yaml',
        withVersion(`allow: [{ tool: pay, when: '${when}', budget: { sum: input.amount, max: 100, per: 1h } }]`),
      );
      return call({ tool: 'pay' }, 'completed', judgeTool({ tool: 'pay', input: { amount: 20 } }, loaded).budget);
    };
    const call = createCaller(store);
    await call({ tool: 'pay' }, 'completed', stored);

    expect(await pay('(input.amount<=100.0)')).toBe('not_covered');
    expect(await pay('input.amount <= 50')).toBe('not_covered');
  });

  it('reaches the calls of hooks only by the name of their tool', async () => {
    const store = await openFresh(fresh);
    const call = createCaller(store, Limits.parse({ hourlyCap: 1, cooldown: { byTool: { 'tool:Write': 60 } } }));
    for (const target of [{ scope: 'executors' }, { scope: 'tool' }, { scope: 'tool', tool: 'tool_call' }] as const)
      await store.pauses.pause(target, ORDER);

    expect(await call({ tool: 'refund' })).toBe('stopped');
    expect(await call(BASH)).toBe('claimed');
    expect(await call(BASH)).toBe('claimed');
    const write = { ...BASH, tool: 'Write' };
    expect(await call(write)).toBe('claimed');
    expect(await call(write)).toBe('debounced');
    await store.pauses.pause({ scope: 'tool', tool: 'tool:Bash' }, ORDER);
    expect(await call(BASH)).toBe('stopped');
  });
});
