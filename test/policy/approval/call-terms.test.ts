import { expect, it } from 'vitest';
import { MinimumApprovalRules, minimumRuleForCall } from '../../../src/policy/approval/approval-rules.ts';
import { tightenTerms } from '../../../src/policy/approval/call-terms.ts';

const [ana, bo, cy] = [{ id: 'ana' }, { id: 'bo' }, { id: 'cy' }];

function ruleFor(rules: object, tool: string, client?: string) {
  const target = { tool, ...(client !== undefined && { client }) };
  return minimumRuleForCall(MinimumApprovalRules.parse(rules), { kind: 'tool_call', target });
}

it('requires nothing of a call unless a rule is configured', () => {
  expect(ruleFor({ 'tool:refund': {}, webhook: {} }, 'email')).toMatchObject({ allowNone: true, where: [] });
});

it('combines the rules of a tool, its server, all tools and irreversible actions', () => {
  const rules = {
    'tool:bank/pay': { quorum: 2 },
    'tool:bank/*': { approvers: [ana, bo] },
    tool_call: { maxSeconds: 600 },
    irreversible: { needsReason: true },
  };

  const expected = { quorum: 2, approvers: [ana, bo], maxSeconds: 600, needsReason: true, allowNone: false };
  expect(ruleFor(rules, 'bank/pay')).toMatchObject(expected);
  expect(ruleFor(rules, 'mcp__bank__pay', 'claude')).toMatchObject({ quorum: 2, needsReason: false });
  expect(ruleFor(rules, 'Bash', 'claude')).toMatchObject({ allowNone: true, where: [] });
});

it.each(['tool:', 'tool:*a*b*c*d*e*', 'Refund'])('rejects a rule with the name %s', (name) => {
  expect(MinimumApprovalRules.safeParse({ [name]: {} }).success).toBe(false);
});

it.each([
  [{}, [ana, bo, cy]],
  [{ approvers: [ana, bo] }, [ana, bo]],
  [{ approvers: [ana] }, [ana, bo, cy]],
  [{ approvers: [ana, { id: 'eve' }] }, [ana, bo, cy]],
])('tightens the terms %j of a line to the rule', (terms, approvers) => {
  const rule = ruleFor({ 'tool:pay': { approvers: [ana, bo, cy], quorum: 2, maxSeconds: 600 } }, 'pay');
  expect(tightenTerms(terms, rule)).toEqual({ approvers, quorum: 2, timeoutSeconds: 600 });
});
