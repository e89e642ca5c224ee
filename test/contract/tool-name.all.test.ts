import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { parseCodingAgentRules } from '../../src/rules/file.ts';
import { Limits } from '../../src/contract/dispatch/limits.ts';
import { toToolSubject } from '../../src/contract/dispatch/subject.ts';
import { judgeCall } from '../../src/integrations/coding-judge/rule-set.ts';
import { judgeTool } from '../../src/judge/tool-rules.ts';
import { MinimumApprovalRules, minimumRuleForCall } from '../../src/policy/approval/approval-rules.ts';
import { cooldownSeconds, selectHookLimits } from '../../src/policy/dispatch/limits.ts';
import { findToolPauses, pauseKey } from '../../src/policy/pause.ts';
import { withVersion } from '../support/with-version.ts';

const context = { project: '/home/dev/shop', home: '/home/dev', branch: 'main', isDirty: false };

function names(servers: readonly string[], tools: readonly string[]): fc.Arbitrary<string> {
  return fc
    .tuple(fc.constantFrom(...servers), fc.constantFrom(...tools))
    .chain(([server, tool]) => fc.constantFrom(tool, `${server}/${tool}`, `mcp__${server}__${tool}`));
}

const tools = names(['bank', 'my_shop'], ['pay', 'Pay', 'pay_out', 'refund', 'a__b']);
const patterns = fc
  .tuple(
    fc.array(names(['bank', 'my_shop', '*', 'b*'], ['pay', 'refund', 'a__b', '*', 'pay*', '*_out', 'p?y', '[pP]ay']), {
      minLength: 1,
      maxLength: 3,
    }),
    fc.constantFrom('|', ' | ', ', '),
  )
  .map(([parts, separator]) => parts.join(separator));

it('a name that allows a tool also restricts it', () => {
  const property = fc.property(patterns, tools, (pattern, tool) => {
    const load = (list: string) =>
      parseCodingAgentRules('rules.yaml', withVersion(JSON.stringify({ [list]: [{ tool: pattern }] })));
    const call = { tool, input: {} };
    fc.pre(judgeTool(call, { rules: load('allow') }).verdict === 'allow');
    const [name, subject] = [`tool:${pattern}`, toToolSubject(tool)];

    expect(judgeTool(call, { rules: load('deny') }).verdict).toBe('deny');
    expect(judgeCall(call, context, load('deny')).verdict).toBe('deny');
    const approvalRules = MinimumApprovalRules.parse({ [name]: { quorum: 2 } });
    for (const target of [{ tool }, { tool, client: 'claude' }] as Record<string, string>[])
      expect(minimumRuleForCall(approvalRules, { kind: 'tool_call', target }).quorum).toBe(2);
    const limits = Limits.parse({ cooldown: { seconds: 0, byTool: { [name]: 60 } } });
    expect([limits, selectHookLimits(limits, subject)].map((each) => cooldownSeconds(each, subject))).toEqual([60, 60]);
    for (const paused of [pattern, name, toToolSubject(pattern)])
      expect(findToolPauses([pauseKey({ scope: 'tool', tool: paused })], subject, 'support')).toHaveLength(1);
  });
  fc.assert(property, { numRuns: 500 });
});

it.each([
  [{ 'tool:pay': 0 }, 30, 0],
  [{ 'tool:pay': 60, 'tool:bank/*': 0 }, 60, 60],
  [{ 'tool:pay': 60, 'tool:bank/pay': 5 }, 5, 5],
  [{ 'tool:*': 60, 'tool:bank/*': 5 }, 5, 5],
])('shortens the cooldown of bank/pay only by its spelled-out name: %j', (byTool, seconds, forHooks) => {
  const limits = Limits.parse({ cooldown: { seconds: 30, byTool } });
  expect(cooldownSeconds(limits, 'tool:bank/pay')).toBe(seconds);
  expect(cooldownSeconds(selectHookLimits(limits, 'tool:bank/pay'), 'tool:bank/pay')).toBe(forHooks);
});

it('does not waive an approval because another name has allowNone', () => {
  const rules = MinimumApprovalRules.parse({ tool_call: {}, 'tool:pay': { allowNone: true } });
  expect(minimumRuleForCall(rules, { kind: 'tool_call', target: { tool: 'bank/pay' } }).allowNone).toBe(false);
});

it('applies the pause of a kind to a tool with its name', () => {
  expect(findToolPauses([pauseKey({ scope: 'tool', tool: 'webhook' })], 'tool:crm/webhook', 'support')).toHaveLength(1);
});

it.each([
  ['pay', 'mcp_my_bank_pay', true],
  ['my_bank/pay', 'mcp_my_bank_pay', true],
  ['mcp__my_bank', 'mcp_my_bank_pay', true],
  ['bank/pay', 'MCP:pay', true],
  ['mcp__bank__p*', 'MCP:pay', true],
  ['bank/pay', 'bank_pay', true],
  ['bank/*', 'bank-pay', true],
  ['bank/*', 'MCP:pay', false],
  ['bank/pay', 'MCP:refund', false],
  ['bank/pay', 'pay', false],
  ['bank/*', 'shop/bank_pay', false],
  ['pay', 'mcp__bank__pre_pay', false],
])('never allows by %s the ambiguous %s, and restricts it: %s', (pattern, tool, isHeld) => {
  const load = (list: string) =>
    parseCodingAgentRules('rules.yaml', withVersion(JSON.stringify({ [list]: [{ tool: pattern }] })));
  const call = { tool, input: {} };
  const pauses = findToolPauses([pauseKey({ scope: 'tool', tool: pattern })], toToolSubject(tool), 'support');

  expect(judgeTool(call, { rules: load('allow') }).verdict).toBe('unmatched');
  expect(judgeCall(call, context, load('deny')).verdict === 'deny').toEqual(isHeld);
  expect(pauses.length > 0).toEqual(isHeld);
});

it.each(['stripe.refund', 'stripe:refund', 'stripe.rückgabe'])('restricts a tool by the single word %s', (tool) => {
  const rules = parseCodingAgentRules(
    'rules.yaml',
    withVersion(JSON.stringify({ deny: [tool], allow: [{ tool: 'stripe*' }] })),
  );
  const call = { tool, input: {} };
  expect(judgeTool(call, { rules }).verdict).toBe('deny');
  expect(judgeCall(call, context, rules).verdict).toBe('deny');
});
