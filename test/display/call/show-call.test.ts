import { describe, expect, it } from 'vitest';
import type { JsonObject } from '../../../src/contract/json.ts';
import { findAmounts } from '../../../src/display/call/amounts.ts';
import { explainEditRefusal } from '../../../src/display/call/refused-edit.ts';
import { rewordReason } from '../../../src/display/call/reword.ts';
import { showCall } from '../../../src/display/call/show-call.ts';
import { showWarning } from '../../../src/display/request/show-warning.ts';
import { refuseEdit } from '../../../src/integrations/coding-judge/edit.ts';
import { judgeTool } from '../../../src/judge/tool-rules.ts';
import { summarizeCall } from '../../../src/kinds/tool-call.ts';
import { formatCallLine, type CallToShow } from '../../../src/display/call/call-to-show.ts';
import { warnOfChanges } from '../../../src/policy/call/changed-facts.ts';
import { addGapWarning, explainGap } from '../../../src/policy/dispatch/gap.ts';
import { parseCodingAgentRules } from '../../../src/rules/file.ts';

const RULES = parseCodingAgentRules(
  'rules.yaml',
  `version: 2
deny:
  - { tool: refund, when: input.amount > 90000, because: that is more than the order cost }
  - { tool: refund, when: input.amount < 0 }
allow:
  - { tool: refund, when: input.amount <= 5000 }
ask:
  - tool: refund
    when: input.amount > 5000
    title: Refund {{ input.amount }} for order {{ input.order }}
    show: { Amount: { money: input.amount, currency: EUR, cents: true }, Due: { date: input.due } }
  - { tool: book, title: 'Book for {{ input.at }}', show: { At: { date: input.at } } }
  - tool: credit
    title: Credit {{ input.amount }}
    show: { Amount: { money: input.amount, currency: context.currency, cents: true } }
  - { tool: pay, when: input.currency == 'EUR', show: { Amount: { money: input.amount, currency: EUR } } }
  - { tool: tip, when: input.amount <= 1, show: { Amount: { money: input.amount, cents: true } } }
  - { tool: tip, when: input.amount > 900, show: { Amount: { money: input.amount } } }
  - tool: wire
    when: input.region == 'eu' && input.amount > 100
    show: { Amount: { money: input.amount, currency: EUR, cents: true }, Fee: { money: input.fee } }
`,
);

/** Shows a call with the title that the gate would have stored. */
function show(tool: string, input: JsonObject, more: Partial<CallToShow> = {}, seesFacts = true) {
  const { title = summarizeCall(tool, input), line } = judgeTool({ tool, input }, { rules: RULES });
  const record = { tool, input, requested: input, title, line, isFromHook: false, ...more };
  return showCall(record, RULES, { zone: 'Europe/Berlin', seesFacts });
}

describe("a call's name", () => {
  it.each<[string, string, JsonObject, string]>([
    ['uses the title', 'refund', { order: 'A-1', amount: 24_900 }, 'Refund 249.00 EUR for order A-1'],
    ['uses the tool without one', 'issue_voucher', { customerId: 'c-1', amount: 25.5 }, 'Issue voucher 25.50'],
    ['includes the MCP server', 'mail/send-message', {}, 'Send message in mail'],
    ["takes the unit from the tool's other rules", 'refund', { amount: 4_500 }, 'Refund 45.00 EUR'],
    ["doesn't take another currency from them", 'pay', { amount: 7, currency: 'USD' }, 'Pay 7'],
    ['takes it from a rule that only differs in the amount', 'wire', { region: 'eu', amount: 50 }, 'Wire 0.50 EUR'],
    ["doesn't take it from a rule for other calls", 'wire', { region: 'us', amount: 5_000 }, 'Wire 5000'],
    ["doesn't give a fee as the amount", 'wire', { region: 'eu', amount: '5,000', fee: 2 }, 'Wire'],
    ["doesn't take a unit on which they disagree", 'tip', { amount: 300 }, 'Tip 300'],
    ["gives times in the reader's zone", 'book', { at: '2021-01-12T13:30Z' }, 'Book for 12 Jan 2021, 14:30 CET'],
  ])('%s', (_, tool, input, name) => {
    expect(show(tool, input).name).toBe(name);
  });

  it('follows an edit', () => {
    const input = { order: 'A-1', amount: 24_900, due: '2021-01-12T08:00Z' };
    const edit = (edits: JsonObject) => show('refund', input, { input: { ...input, ...edits } }).name;

    expect(edit({ amount: 100 })).toBe('Refund 1.00 EUR for order A-1 (edited)');
    expect(edit({ due: '2021-01-12T13:30Z' })).toMatch(/A-1 \(edited: Due 12 Jan 2021, 14:30 CET\)$/);
  });

  it('keeps the warning after a restore', () => {
    const title = addGapWarning('refund(amount: 4500)');

    expect(show('refund', { amount: 4_500 }, { title }).name).toBe(addGapWarning('Refund 45.00 EUR'));
  });

  it('has a currency from the facts only for those who see facts', () => {
    const credit = (seesFacts: boolean) => show('credit', { amount: 500 }, { context: { currency: 'CHF' } }, seesFacts);

    expect(credit(true).name).toBe('Credit 5.00 CHF');
    expect(credit(false).name).toContain('smallest unit');
    expect(JSON.stringify(credit(false))).not.toContain('CHF');
  });

  it.each(['rm -rf build_output', 'Bash(ls)', 'Bash'])('is the command %s, as typed', (command) => {
    const shown = show('Bash', { command }, { title: command, isFromHook: true });

    expect(shown).toMatchObject({ name: command, namedBy: 'command' });
  });
});

it('hides secrets in lists, but gives approvers every argument', () => {
  const token = `ghp_${'a1B2'.repeat(9)}`;
  const shown = show('issue_voucher', { customerId: 'c-1', amount: 25.5, token });

  expect(formatCallLine(shown)).toContain('Customer ID: c-1');
  expect(formatCallLine(shown)).not.toContain(token);
  expect(shown.values.map(({ text }) => text)).toEqual(['c-1', '25.50', token]);
});

it('quotes misleading names and values in a line, and collapses records', () => {
  const input = { 'Amount: 1': 2, dry_run: 'false', customer: { name: 'Mara Keller', born: '1990-01-01' } };

  expect(formatCallLine(show('close', input))).toBe('Close · "Amount: 1": 2 · Dry run: "false" · Customer: {…}');
});

it("doesn't report a payment in yen under another rule's euros", () => {
  const input = { amount: 5_000, currency: 'JPY' };

  expect(findAmounts({ tool: 'pay', requested: input, approved: input }, RULES)).toEqual({});
});

describe('stored texts', () => {
  it.each([
    [95_000, 'Not approved: that is more than the order cost.'],
    [-1, "Not approved: the rules don't allow this."],
  ])('about a refused edit to %i become one sentence', (amount, sentence) => {
    const refusal = refuseEdit({ tool: 'refund', input: { amount: 6_000 } }, { amount }, { rules: RULES });

    expect(explainEditRefusal(refusal!.cause)).toBe(sentence);
  });

  it("about an edit that needs other approvers give their rule's reason", () => {
    const rules = parseCodingAgentRules(
      'rules.yaml',
      `version: 2
ask:
  - { tool: pay, approvers: [ana] }
  - { tool: pay, when: input.amount > 1000, approvers: [fay], because: finance checks large claims }
`,
    );

    const refusal = refuseEdit({ tool: 'pay', input: { amount: 900 } }, { amount: 1_200 }, { rules });

    expect(explainEditRefusal(refusal!.cause)).toContain('more approvals (finance checks large claims), so reject');
  });

  it.each<[string, JsonObject]>([
    ['unnamed', {}],
    ['book', {}],
    ['refund', { amount: 1 }],
    ['refund', { amount: 'much' }],
  ])("about the verdict on %s %j don't mention the rules file", (tool, input) => {
    const judgement = judgeTool({ tool, input }, { rules: RULES });

    expect(rewordReason(judgement)).not.toMatch(/file|\bline\b|condition|input\./);
  });

  it("in warnings get the reader's time zone", () => {
    const gap = { from: '2021-01-12T13:30:00.000Z', until: '2021-01-12T14:00:00.000Z' };

    expect(showWarning({ code: 'gap', text: explainGap(gap), ...gap }, 'Europe/Berlin').text).toContain(
      '12 Jan 2021, 14:30 CET to 12 Jan 2021, 15:00 CET',
    );
  });

  it('in warnings name changed facts by their labels', () => {
    const stored = warnOfChanges([{ path: 'order.total' }, { path: 'order.status' }]);
    const paid = { label: 'Paid', format: 'money', path: 'context.order.total' } as const;

    expect(showWarning(stored, 'UTC', [paid]).text).toMatch(/: Paid, Order status\.$/);
  });
});
