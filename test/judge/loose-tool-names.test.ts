import { describe, expect, it } from 'vitest';
import { createLocalContext } from '../../src/integrations/coding-judge/local-context.ts';
import { judgeCall } from '../../src/integrations/coding-judge/rule-set.ts';
import { judgeTool } from '../../src/judge/tool-rules.ts';
import { parseCodingAgentRules } from '../../src/rules/file.ts';
import { withVersion } from '../support/with-version.ts';
import { createFolder } from '../integrations/coding-judge/project.ts';

const parse = (text: string) => parseCodingAgentRules('rules.yaml', withVersion(text));
const judge = (text: string, tool: string): string => judgeTool({ tool, input: {} }, { rules: parse(text) }).verdict;

describe.each(['deny', 'ask'])('a rule under %s', (verdict) => {
  it.each([
    ['stripe', 'stripe/refund'],
    ['Stripe', 'mcp__stripe__refund'],
    ['my_bank', 'mcp_my_bank_pay'],
    ['pay refund', 'refund'],
    ['pay refund', 'mcp__bank__pay'],
    ['stripe github', 'github/delete_repo'],
    ['send email', 'send email'],
  ])('for %s applies to %s, at the gate and in a hook', (pattern, tool) => {
    const text = `${verdict}: [{ tool: ${pattern} }]`;

    expect(judge(text, tool)).toBe(verdict);
    expect(judgeCall({ tool, input: {} }, createLocalContext(createFolder()), parse(text)).verdict).toBe(verdict);
  });

  it.each([
    ['{ tool: refund }', 'refund_status'],
    ['{ tool: refund }', 'mcp_shop_refund_status'],
    ['{ tool: Bash }', 'bash/list'],
    ['{ tool: delete * }', 'refund'],
    ['git', 'git/status'],
  ])("%s doesn't apply to %s", (rule, tool) => {
    expect(judge(`${verdict}: [${rule}]`, tool)).toBe('unmatched');
  });
});

it('reads an allow rule only as it is written', () => {
  expect(judge('allow: [{ tool: stripe }, { tool: pay refund }]', 'stripe/refund')).toBe('unmatched');
});

it("lets an allow rule for one tool override an ask rule with its server's name", () => {
  expect(judge('ask: [{ tool: stripe }]\nallow: [{ tool: stripe/list }]', 'stripe/list')).toBe('allow');
});

it('still needs approval for a tool that has the name of an allowed server', () => {
  expect(judge('ask: [{ tool: fetch }]\nallow: [{ tool: fetch/* }]', 'fetch/fetch')).toBe('ask');
});
