import { expect, it } from 'vitest';
import { judgeCall } from '../../src/integrations/coding-judge/rule-set.ts';
import { judgeTool, listFacts } from '../../src/judge/tool-rules.ts';
import { loadRulesText } from '../../src/rules/file.ts';
import { withVersion } from '../support/with-version.ts';

const context = { project: '/home/dev/shop', home: '/home/dev', branch: 'main', isDirty: false };
const load = (rules: object) =>
  loadRulesText('rules.yaml', withVersion(JSON.stringify({ ...rules, allow: [{ tool: '*' }] })));

it('restricts a governed tool by the name that its framework shows', () => {
  const loaded = load({ deny: [{ tool: 'mcp__shop__refund|mcp__bank__*', when: 'context.isLate' }] });
  const judge = (tool: string): string => judgeTool({ tool, input: {}, context: { isLate: true } }, loaded).verdict;

  expect(['refund', 'shop/refund', 'cancel', 'other/refund'].map(judge)).toEqual(['deny', 'deny', 'allow', 'allow']);
  expect(listFacts(loaded.rules, 'refund')).toEqual([['isLate']]);
});

it('holds a restriction on optional facts where no facts are ever sent', () => {
  const when = 'input.amount > 100 && has(context.flag)';
  const [named, all] = [load({ deny: [{ tool: 'refund', when }] }), load({ deny: [{ tool: '*', when }] })];
  const call = (tool: string, amount = 200) => ({ tool, input: { amount } });

  expect(judgeTool(call('shop/refund'), named)).toMatchObject({
    verdict: 'deny',
    because: expect.stringContaining('context.flag is missing'),
  });
  expect(judgeCall(call('mcp__shop__refund'), context, named.rules).verdict).toBe('deny');
  expect(judgeTool(call('shop/refund', 5), named).verdict).toBe('allow');
  expect(judgeTool(call('refund'), named).verdict).toBe('allow');
  expect(judgeTool(call('shop/refund'), all).verdict).toBe('allow');
});
