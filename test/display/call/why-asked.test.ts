import { expect, it } from 'vitest';
import type { JsonObject } from '../../../src/contract/json.ts';
import { MAY_BE_DUPLICATE } from '../../../src/judge/grounds.ts';
import { findShow, judgeTool } from '../../../src/judge/tool-rules.ts';
import { explainAsking, type AskingCall } from '../../../src/display/call/why-asked.ts';
import { parseCodingAgentRules } from '../../../src/rules/file.ts';
import { withVersion } from '../../support/with-version.ts';

const SHOW = 'show: { Quote: { money: input.amount, currency: EUR, cents: true } }';
const ASK = `ask: [{ tool: quote, ${SHOW} }]`;
const ALLOW = 'allow: [{ tool: quote, when: input.amount <= 10000 }]';
const INPUT: JsonObject = { amount: 12_000, country: 'DE', rating: 2 };

function explain(lines: readonly string[], more: Partial<AskingCall> = {}): string | undefined {
  const rules = parseCodingAgentRules('rules.yaml', ['version: 2', ...lines].join('\n'));
  const call = { tool: 'quote', input: INPUT, context: { isNew: true } };
  const { because, grounds } = judgeTool(call, { rules });
  const show = findShow(call, rules);
  const asking = { call, rules, because, grounds, show, values: call };
  return explainAsking({ ...asking, isEdited: false, doLinesSuffice: true, ...more });
}

const UP_TO = 'The quote is 120.00 EUR; up to 100.00 EUR needs no approval';
const OVER = 'The quote is 120.00 EUR, which is more than the limit of 100.00 EUR.';
const PLAIN = 'The rules require an approval for this call.';

it.each<[string, string[], string | undefined]>([
  ['a limit under allow', [ALLOW, ASK], `${UP_TO}.`],
  [
    'a limit under ask',
    ['allow: [tool: quote]', `ask: [{ tool: quote, when: 10000 < input.amount, ${SHOW} }]`],
    `${UP_TO}.`,
  ],
  ['a denial of larger amounts', [ALLOW, ASK, 'deny: [{ tool: quote, when: input.amount > 90000 }]'], `${UP_TO}.`],
  [
    'a denial of amounts within the limit',
    [ALLOW, ASK, 'deny: [{ tool: quote, when: input.amount >= 10000 && input.amount < 11000 }]'],
    OVER,
  ],
  [
    'a budget',
    ['allow: [{ tool: quote, when: input.amount <= 10000, budget: { max: 5, per: 1d } }]', ASK],
    `${UP_TO} while the budget lasts.`,
  ],
  [
    'an excluded bound, without show or ask',
    ['allow: [{ tool: quote, when: input.amount > 0 && input.amount < 500 }]'],
    'The amount is 12000; less than 500 needs no approval.',
  ],
  [
    'a lower bound',
    ['allow: [{ tool: quote, when: input.rating >= 4 }]'],
    'The rating is 2; 4 or more needs no approval.',
  ],
  [
    'a further condition',
    [`allow: [{ tool: quote, when: "input.amount <= 10000 && input.country == 'DE'" }]`, ASK],
    OVER,
  ],
  [
    'a further condition that alone fails',
    [`allow: [{ tool: quote, when: "input.amount <= 20000 && input.country == 'AT'" }]`, ASK],
    PLAIN,
  ],
  ['a negative bound', ['allow: [{ tool: quote, when: input.amount >= -10000 && input.amount <= 10000 }]', ASK], OVER],
  ['two ranges', ['allow: [{ tool: quote, when: input.amount <= 10000 || input.amount > 50000 }]', ASK], PLAIN],
  [
    'an ask line that also reads a fact',
    ['allow: [tool: quote]', `ask: [{ tool: quote, when: input.amount > 10000 || !context.isNew, ${SHOW} }]`],
    'The quote is 120.00 EUR, which is more than 100.00 EUR.',
  ],
  ['a fact as the cause', [ALLOW, `ask: [{ tool: quote, when: input.amount > 50000 || context.isNew }]`], PLAIN],
  [
    'a reason of its own',
    [ALLOW, `ask: [{ tool: quote, because: sales checks these, ${SHOW} }]`],
    `Sales checks these. ${UP_TO}.`,
  ],
  ['only a reason of its own', ['ask: [{ tool: quote, because: sales checks these }]'], undefined],
  ['no allow line', [ASK], 'This tool always needs an approval.'],
  ['no line', ['allow: [tool: other]'], 'No rule allows this automatically.'],
  ['a condition that cannot be evaluated', ['ask: [{ tool: quote, when: input.sum > 5 }]'], undefined],
])('explains a request under rules with %s', (_, lines, sentence) => {
  expect(explain(lines)).toBe(sentence);
});

it('promises nothing about smaller amounts if approval rules may require people for them too', () => {
  expect(explain([ALLOW, ASK], { doLinesSuffice: false })).toBe(OVER);
});

it('keeps the recorded reason if the lines are not the cause', () => {
  expect(explain([ALLOW, ASK], MAY_BE_DUPLICATE)).toBeUndefined();
});

it('names a spent budget in words', () => {
  const allow =
    'allow: [{ tool: quote, budget: { sum: input.amount, max: 50000, per: 30d, by: context.customer.id } }]';
  const because = 'the call exceeds the budget of 50000 of input.amount per 30d for each context.customer.id';
  const show = parseCodingAgentRules('rules.yaml', withVersion(ASK)).lines[0]?.show ?? [];

  const grounds = { code: 'over_budget', budget: because.replace('the call exceeds the budget of ', '') } as const;

  expect(explain([allow], { because, grounds, show })).toBe(
    'The call exceeds the budget of 500.00 EUR per 30 days for each customer.',
  );
});
