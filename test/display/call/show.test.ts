import { describe, expect, it } from 'vitest';
import type { Json, JsonObject } from '../../../src/contract/json.ts';
import { refuseEditedValues } from '../../../src/judge/edited-values.ts';
import type { ShowField } from '../../../src/judge/rule-line.ts';
import { identifySeries, isSessionSeries } from '../../../src/judge/series.ts';
import { judgeTool } from '../../../src/judge/tool-rules.ts';
import { parseCodingAgentRules } from '../../../src/rules/file.ts';
import { quoteRuleLines } from '../../../src/server/approval/rule-line.ts';
import { listArgumentRows, listFactRows, type ShownValue } from '../../../src/display/call/shown-values.ts';
import { withVersion } from '../../support/with-version.ts';

const parse = (text: string) => parseCodingAgentRules('rules.yaml', withVersion(text));
const toFile = (...entries: string[]): string => `ask:\n  - tool: pay\n    show:\n      ${entries.join('\n      ')}\n`;
const toShow = (...entries: string[]): readonly ShowField[] => parse(toFile(...entries)).lines[0]?.show ?? [];
const toPairs = (rows: readonly ShownValue[]) => rows.map(({ label, text, value }) => [label, text ?? value]);

describe('show', () => {
  const showOne = (entry: string, input: JsonObject): ShownValue | undefined =>
    listArgumentRows({ input }, toShow(`A: ${entry}`), { zone: 'Europe/Berlin' })[0];

  it.each<[string, Json, string | undefined]>([
    ['', 129.9, '129.90'],
    [', currency: eur', '1250', '1,250.00 EUR'],
    [', currency: EUR', -0.125, '-0.125 EUR'],
    [', currency: EUR', '12345678901234567.89', '12,345,678,901,234,567.89 EUR'],
    [', currency: JPY', 500, '500 JPY'],
    [', currency: input.currency, cents: true', 5, '0.05 USD'],
    [', currency: JPY, cents: true', 12_990, '12,990 JPY'],
    [', currency: HUF, cents: true', 12_990, '129.90 HUF'],
    [', currency: KWD, cents: true', 12_990, '12.990 KWD'],
    [', currency: input.other', 5, '5.00'],
    [', currency: input.other, cents: true', 500, "500 (in the currency's smallest unit)"],
    [', cents: true', 129.9, "129.9 (in the currency's smallest unit)"],
    ['', '1,250', undefined],
    ['', [5], undefined],
    ['', 1e21, undefined],
  ])('formats { money%s } of %j as %s', (more, x, text) => {
    expect(showOne(`{ money: input.x${more} }`, { x, currency: 'usd' })).toMatchObject({ text, value: x });
  });

  it.each<[Json, string | undefined]>([
    ['2020-06-03', '3 Jun 2020'],
    ['2020-06-03T23:05:00Z', '4 Jun 2020, 01:05 CEST'],
    ['2020-06-03 23:05', '3 Jun 2020, 23:05'],
    [1_591_225_500, '4 Jun 2020, 01:05 CEST'],
    [1_591_225_500_000, '4 Jun 2020, 01:05 CEST'],
    ['2020-02-31', undefined],
    ['2020-06-03T25:00Z', undefined],
    ['next Friday', undefined],
    [20_200_603, undefined],
  ])('formats the date %j as %s', (x, text) => {
    expect(showOne('{ date: input.x }', { x })?.text).toBe(text);
  });

  it.each<[string, Json, string | undefined]>([
    ["'https://shop.test/o/{{ input.x }}'", 'a/../b?c#d', 'https://shop.test/o/a%2F..%2Fb%3Fc%23d'],
    ["'https://shop.test/o/{{ input.x }}'", '..', undefined],
    ["'https://shop.test/o/{{ input.x }}'", '\uD83D', undefined],
    ["'https://shop.test/o/{{ input.x }}'", { id: 7 }, undefined],
    ['input.x', 'https://sh\u043Ep.test/a', 'https://xn--shp-ted.test/a'],
    ['input.x', 'javascript:alert(1)', undefined],
    ['input.x', 'https://shop.test@evil.test', undefined],
    ['input.x', '/stop', undefined],
  ])('links %s with %j to %s', (link, x, href) => {
    const row = showOne(`{ link: ${link} }`, { x });
    expect(row?.value).toEqual(x);
    expect(row?.link?.href).toEqual(href);
  });

  it('hides no argument that it does not name, and lets none take a label', () => {
    const show = toShow('Amount: { money: input.a.sum, currency: input.unit }', 'Note: input.note', 'Payee: context.n');
    const input = { payee: 'Eve', a: { sum: 5, to: 'x' }, 'a.sum': 6, unit: 'EUR', dryRun: false, dry_run: true };

    expect(toPairs(listArgumentRows({ input }, show))).toEqual([
      ['Amount', '5.00 EUR'],
      ['input.payee', 'Eve'],
      ['A', { to: 'x' }],
      ['a.sum', 6],
      ['Dry run', false],
      ['input.dry_run', true],
    ]);
    expect(toPairs(listArgumentRows({ input }, show, { editable: ['a', 'unit'] }))).toEqual(
      expect.arrayContaining([
        ['A', input.a],
        ['Unit', 'EUR'],
      ]),
    );
    expect(toPairs(listArgumentRows({ input: { unit: 'gold' } }, show))).toEqual([
      ['Amount', undefined],
      ['Unit', 'gold'],
    ]);
  });

  it('shows names and each id once if it names no fact', () => {
    const context = { customer: { id: 'c_5', name: 'Mia', plan: 'pro' }, order: { customer: 'c_5', total: 129.9 } };
    const read = ['customer.id', 'order.customer', 'order.total', 'order.status'];
    const list = (show: readonly ShowField[]) => toPairs(listFactRows({ input: {}, context }, read, show, 'UTC'));

    expect(list([])).toEqual([
      ['Customer name', 'Mia'],
      ['Customer ID', 'c_5'],
      ['Order total', '129.90'],
      ['Order status', undefined],
    ]);
    expect(list(toShow('Plan: context.customer.plan'))).toEqual([
      ['Plan', 'pro'],
      ['Order status', undefined],
    ]);
  });

  it.each([
    ['Pay {{ input.x }}', '{ money: input.x, currency: USD, cents: true }', 12_990, 'Pay 129.90 USD'],
    ['Pay {{ input.x }} USD.', '{ money: input.x, currency: USD }', 5, 'Pay 5.00 USD.'],
    ['Pay {{ input.x }}', '{ money: input.x, currency: context.currency }', 5, 'Pay 5.00'],
    ['Pay on {{ input.x }}', '{ date: input.x }', 1_591_225_500, 'Pay on 3 Jun 2020, 23:05 UTC'],
    ['Pay ${{ input.x }}', 'input.x', 129.9, 'Pay $129.90'],
    ['Pay for {{ input.x }} hours', 'input.x', 1.5, 'Pay for 1.5 hours'],
  ])('fills in the title %s by %s, without facts', (title, entry, x, expected) => {
    const rules = parse(`${toFile(`A: ${entry}`)}  - { tool: pay, when: input.x > 0, title: '${title}' }`);

    expect(judgeTool({ tool: 'pay', input: { x }, context: { currency: 'CHF' } }, { rules }).title).toBe(expected);
  });

  it('titles a call by its amount if no line has a title', () => {
    const rules = parse(toFile('A: { money: input.x, currency: USD, cents: true }').replace('pay', 'bank/send_money'));
    const getTitle = (x: Json) => judgeTool({ tool: 'bank/send_money', input: { x } }, { rules }).title;

    expect(getTitle(482_050)).toBe('Send money 4,820.50 USD in bank');
    expect(getTitle('a lot')).toBeUndefined();
  });

  it.each([
    [toFile('A: amount'), /:4:7: in "A" of "show", the value must be an argument or a fact/],
    [toFile('A: { mony: input.x }'), /:4:12: .*did you mean money/],
    [toFile('A: { money: input.x, date: input.x }'), /:4:7: .*one of text, money and date/],
    [toFile('A: { money: input.x * 100 }'), /"money" must be an argument or a fact/],
    [toFile('A: { money: input.x, currency: euro }'), /:4:28: .*a code such as EUR/],
    [toFile('A: { money: input.x, cents: 100 }'), /true or false/],
    [toFile('A: { text: input.x, currency: EUR }'), /only works with "money"/],
    [toFile("A: { link: 'javascript:{{ input.x }}' }"), /must be a web address/],
    [toFile("A: { link: 'https://shop.test{{ input.x }}' }"), /host of "link" must be fixed/],
    [toFile("A: { link: 'https://shop.test/{{ order }}' }"), /\{\{ order \}\} must be an argument/],
    [toFile("A: { link: 'https://shop.test/{{ input.x' }"), /must be a web address/],
    ['ask: [{ tool: pay, show: [input.x] }]', /labels with values/],
    ['deny: [{ tool: pay, show: { A: input.x } }]', /only works in an ask or allow rule/],
    ['ask: [{ run: make, show: { A: context.x } }]', /only a tool rule can read context/],
  ])('refuses %j', (text, message) => {
    expect(() => parse(text)).toThrow(message);
  });
});

it('quotes each line of the rules with all its lines of YAML', () => {
  const text = `ask:\r\n  - tool: a\r\n\r\n    # why\r\n    because: >\r\n      b\r\n  - {\r\n    tool: c\r\n    }\r\n\r\n  # next\r\n  - d # e\r\nallow: [f, g]`;

  expect(quoteRuleLines(text, [2, 7, 12, 13, 99]).map((line) => line.text)).toEqual([
    '- tool: a\n\n  # why\n  because: >\n    b',
    '- {\n  tool: c\n  }',
    '- d # e',
    'allow: [f, g]',
  ]);
});

it("groups a tool's calls by the customer of its budget, or else by session", () => {
  const rules = parse('allow: [{ tool: pay|tip, when: input.x < 5, budget: { max: 1, per: 1d, by: context.user } }]');
  const call = { agent: 'a', session: 's', folder: '', tool: 'pay', input: { x: 9 }, context: { user: 'Mia' } };
  const identify = (more: object = {}): string => identifySeries({ ...call, ...more }, rules);

  expect(identify({ session: 't', context: { user: 'mia ' } })).toBe(identify());
  for (const other of [{ agent: 'b' }, { tool: 'tip' }, { context: { user: 'Tom' } }])
    expect(identify(other)).not.toBe(identify());
  expect([identify(), identify({ context: {} })].map(isSessionSeries)).toEqual([false, true]);
  expect(identify({ context: {} })).not.toBe(identify({ context: {}, session: 't' }));
});

describe("a program's edit", () => {
  const show = toShow('Due: { date: input.due }', 'Sum: { money: input.sum, currency: context.currency }');
  const before = { input: { due: '2020-06-03', sum: 5 }, context: { currency: 'JPY' } };
  const refuse = (edits: JsonObject): string | undefined =>
    refuseEditedValues(show, before, { ...before, input: { ...before.input, ...edits } });

  it('must keep a date a date', () => {
    expect(refuse({ due: '12 Jan' })).toBe('due: "12 Jan" is not a date. Write it like "2020-06-03".');
    expect(refuse({ due: '2021-01-12' })).toBeUndefined();
  });

  it('is checked in a currency from the facts, which the refusal does not name', () => {
    expect(refuse({ sum: 4.5 })).toBe('sum: 4.5 has decimals. The amount is a whole number.');
  });
});
