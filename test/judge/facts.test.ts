import { describe, expect, it } from 'vitest';
import { lintRules } from '../../src/rules/lint/lint.ts';
import type { LoadedRules } from '../../src/judge/loaded-rules.ts';
import { judgeServerCall } from '../../src/integrations/coding-judge/server-call.ts';
import { refuseEdit } from '../../src/integrations/coding-judge/edit.ts';
import { explainToolDenial, isToolDenied, judgeTool, listFacts } from '../../src/judge/tool-rules.ts';
import { parseCodingAgentRules } from '../../src/rules/file.ts';
import { withVersion } from '../support/with-version.ts';

const load = (text: string): LoadedRules => ({ rules: parseCodingAgentRules('rules.yaml', withVersion(text)) });

describe('facts', () => {
  const SHOP = load(`deny:
  - { tool: refund, when: context.order.user != context.user.id, because: this is not the customer's order }
  - { tool: refund, when: 'context.limits[context.user.id] < input.amount' }
allow:
  - { tool: refund, when: context.order.status == "lost", budget: { sum: context.order.total, max: 500, per: 1d } }
  - { tool: note, when: context.ticket.isOpen }
`);
  const FACTS = { user: { id: 'u-7' }, order: { user: 'u-7', status: 'lost', total: 80 }, limits: { 'u-7': 100 } };
  const refund = (context?: Record<string, unknown>) =>
    judgeTool({ tool: 'refund', input: { amount: 5 }, context }, SHOP);

  it('decide conditions and the amount of a budget', () => {
    expect(refund(FACTS)).toMatchObject({ verdict: 'allow', budget: [{ amount: 80e6 }] });
    expect(explainToolDenial(refund({ ...FACTS, user: { id: 'u-8' } }))).toBe(
      "Denied by rule refund (line 2): this is not the customer's order. If the call has a mistake, correct it. Otherwise tell the user that it is not allowed, and do not try to do the same in another way.",
    );
  });

  it('never allow and always restrict if they are missing, whatever the arguments say', () => {
    expect(refund({ user: FACTS.user, limits: FACTS.limits })).toMatchObject({
      verdict: 'deny',
      because: expect.stringMatching(/context.order is missing.*not the customer's/),
    });
    expect(judgeTool({ tool: 'note', input: { context: { ticket: { isOpen: true } } } }, SHOP).verdict).toBe(
      'unmatched',
    );
    expect(refund({ ...FACTS, order: { user: 'u-7', status: 'lost' } }).verdict).toBe('ask');
  });

  it('make no call reversible if they are missing', () => {
    const rules = load('ask: [{ tool: send, when: context.isDraft, irreversible: false }]');
    const send = (context: Record<string, unknown>) => judgeTool({ tool: 'send', input: {}, context }, rules);

    expect(send({ isDraft: true }).isIrreversible).toBe(false);
    expect(send({}).isIrreversible).toBeUndefined();
  });

  it('are not quoted by an evaluation error', () => {
    const { fault, ...judgement } = refund({ ...FACTS, limits: {} });
    expect(judgement).toMatchObject({ verdict: 'deny', line: 3 });
    expect(fault).toContain('u-7');
    expect(JSON.stringify(judgement)).not.toContain('u-7');
  });

  it('count for an edit', () => {
    const call = { tool: 'refund', input: { amount: 5 }, context: FACTS };
    expect(refuseEdit(call, { amount: 50 }, SHOP)).toBeUndefined();
    expect(refuseEdit(call, { amount: 101 }, SHOP)?.reason).toContain('line 3');
  });

  it('are listed for a tool', () => {
    expect(listFacts(SHOP.rules, 'refund').map((path) => path.join('.'))).toEqual([
      'order.user',
      'user.id',
      'limits',
      'order.status',
      'order.total',
    ]);
  });

  it('are checked for typing errors', () => {
    const known = {
      tools: new Map(),
      facts: new Map([['refund', ['order.status', 'user.id']]]),
      people: [],
      groups: [],
    };
    const { rules } = load('deny: [{ tool: refund, when: context.order.stauts == context.usre.id || context.ticket }]');
    expect(lintRules(rules, known).map(({ message }) => message.replace(/.*; /, ''))).toEqual([
      'did you mean context.order.status?',
      'did you mean context.user?',
    ]);
  });
});

it('keeps a long condition from the model', () => {
  const when = Array.from({ length: 20 }, (_, index) => `input.amount + ${index} * 2`).join(' + ');
  const rules = load(`deny: [{ tool: pay, when: "${when} > input.limit" }]`);
  for (const limit of [0, 'none'])
    expect(explainToolDenial(judgeTool({ tool: 'pay', input: { amount: 1, limit } }, rules))).toMatch(
      /^Denied by rule pay \(line 1\).{50,300}$/,
    );
});

describe('a line', () => {
  const RULES = load(`allow:
  - { tool: note, irreversible: false }
  - { tool: refund, budget: { max: 1, per: 1d } }
ask:
  - tool: refund
    irreversible: true
    title: Refund {{ input.amount }} for order {{ input.order }}
  - { tool: login, title: '{{ tool }} with {{ input.password }}' }
`);
  const judge = (tool: string, input = {}) => judgeTool({ tool, input }, RULES);

  it('says whether a tool is irreversible, also of an MCP server', () => {
    expect(['note', 'refund', 'login'].map((tool) => judge(tool).isIrreversible)).toEqual([false, true, undefined]);
    const tool = { server: 'crm', name: 'note', isReading: false, folder: '/home/dev/shop' };
    const context = { project: tool.folder, home: '/home/dev', branch: 'main', isDirty: false };
    expect(judgeServerCall(tool, { given: {}, input: {} }, RULES, () => context).isIrreversible).toBe(false);
  });

  it('gives a title of one short line without secrets, or none', () => {
    expect(judge('refund', { amount: 20, order: 'A\n17' }).title).toBe('Refund 20 for order A 17');
    expect(judge('refund', { amount: 20, order: '\u001B'.repeat(500) }).title).toMatch(/^[ -~]{120}$/);
    expect(judge('login', { password: 'hunter2' }).title).toBe('login with [removed]');
    for (const input of [{ amount: 20 }, { amount: 20, order: null }])
      expect(judge('refund', input)).not.toHaveProperty('title');
  });

  it.each([
    ['ask:\n- tool: a\n  title: {{ input.order }} is refunded', /:3:.*in quotes/],
    ['ask:\n- tool: a\n  title: {{ input.order }}', /:3:.*in quotes/],
    ['ask:\n- { tool: a, title: Refund {{ input.order }} }', /:2:.*quote/],
    ['ask:\n- tool: a\n  title: For {{ context.user.name }}', /:3:.*cannot read context/],
    ['ask:\n- tool: a\n  title: For {{ inputs.name }}', /did you mean input\?/],
    ['ask:\n- tool: a\n  title: For {{ input.name', /never closed.*\{\{input\.amount\}\}/],
    ['ask:\n- tool: a\n  title: For {{ run.id }}', /\{\{run\.id\}\} is not defined/],
    ['deny: [{ tool: a, title: No }]', /only works in an ask or allow rule/],
    ['deny: [{ run: git push, when: context.isFrozen }]', /only a tool rule can read context/],
  ])('is refused: %j', (text, message) => expect(() => load(text)).toThrow(message));
});

it.each([
  ['deny: [{ tool: bank/* }]', true],
  ['deny: [close_account]', true],
  ['allow: [{ tool: bank/* }]\ndeny: [{ tool: bank/close_account }]', true],
  ['deny: [{ tool: bank/*, when: input.force }]', false],
  ['ask: [{ tool: bank/*, when: input.isEmpty }]\ndeny: [{ tool: bank/* }]', true],
  ['allow: [{ tool: bank/close_account }]\ndeny: [{ tool: bank/* }]', true],
])('%j denies a tool without a condition: %s', (text, isDenied) => {
  expect(isToolDenied('bank/close_account', load(text))).toBe(isDenied);
});
