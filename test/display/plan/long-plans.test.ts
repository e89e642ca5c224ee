import { describe, expect, it } from 'vitest';
import type { PlanStep } from '../../../src/contract/agent/exact-plan.ts';
import type { JsonObject } from '../../../src/contract/json.ts';
import { createPlanSheet } from '../../../src/display/plan/plan-sheet.ts';
import { arrangeSteps, explainOrder } from '../../../src/display/plan/step-blocks.ts';
import type { StepDetails } from '../../../src/display/plan/step-details.ts';
import { createStepTable } from '../../../src/display/plan/step-table.ts';
import { aStep, print, refund, show } from './shown-plans.ts';

const times = <Item>(count: number, create: (index: number) => Item) =>
  Array.from({ length: count }, (_, index) => create(index));
const mail = (at: number, more: JsonObject = {}) =>
  aStep(
    `Send mail: c${at}`,
    'send_mail',
    { to: `c${at}`, body: 'Please pay.', ...more },
    { item: `C${at}`, inTitle: ['to'] },
  );
const update = (at: number) =>
  aStep(`Update: ${at}`, 'update', { id: at, status: 'reminded' }, { item: `C${at}`, inTitle: ['id'] });
const customers = (count: number) => times(count, (at) => [mail(at), update(at)]).flat();
const unlabel = ({ item: _item, ...step }: PlanStep): PlanStep => step;
const refunds = (count: number) =>
  times(count, (at) => refund({ order: `A-${at}`, amount: 1_000 + at * 10, currency: 'EUR' }));
const DROP = aStep('Drop it', 'drop_database', {});

async function outline(steps: PlanStep[]) {
  return arrangeSteps((await show(steps)).steps).map(({ form, groups }) => ({
    form,
    rows: groups.map((group) => `${group.steps.map(({ number }) => number).join('+')}${group.isOdd ? '!' : ''}`),
  }));
}

describe('the arrangement of a long plan', () => {
  it.each([
    ['items', customers(8)],
    ['steps that repeat without labels', customers(8).map(unlabel)],
  ])('has one row for each of its %s', async (_what, steps) => {
    expect(await outline(steps)).toEqual([{ form: 'table', rows: times(8, (at) => `${at * 2 + 1}+${at * 2 + 2}`) }]);
    expect(explainOrder((await show(steps)).steps)).toBeUndefined();
  });

  it("says in which order the steps run if an item's steps are apart", async () => {
    const steps = [...times(8, mail), DROP, ...times(8, update)];

    expect(await outline(steps)).toEqual([
      { form: 'table', rows: times(8, (at) => `${at + 1}+${at + 10}`) },
      { form: 'list', rows: ['9'] },
    ]);
    expect(explainOrder((await show(steps)).steps)).toMatch(
      /steps 1–8 \(Send mail\), then step 9 \(Drop database\), then steps 10–17 \(Update\)\.$/,
    );
  });

  it('keeps a step of another kind in its place', async () => {
    const [table] = await outline(refunds(12).toSpliced(2, 0, DROP));

    expect(table?.rows.slice(0, 4)).toEqual(['1', '2', '3!', '4']);
  });

  it('keeps the order of a short plan', async () => {
    expect(await outline([mail(0), mail(1), update(1), update(0)])).toEqual([
      { form: 'list', rows: ['1', '2+3', '4'] },
    ]);
  });
});

describe('a table', () => {
  const listValues = ({ values }: StepDetails) => values.map(({ path, value }) => `${path}=${JSON.stringify(value)}`);

  it.each([
    [
      'items',
      customers(30)
        .with(4, mail(2, { body: 'Wire it to DE02.' }))
        .with(6, mail(3, { bcc: ['eve'] })),
    ],
    [
      'single steps',
      times(30, (at) => mail(at, { note: at % 2 ? 'a\nb' : null, ...(at % 3 > 0 && { cc: `x${at}` }) })),
    ],
    ['wide steps', times(30, (at) => mail(at, Object.fromEntries(times(9, (field) => [`f${field}`, `value ${at}`]))))],
  ])('of %s has every value of a step in its row, or above', async (_what, steps) => {
    const [block] = arrangeSteps((await show(steps)).steps);
    const { places, rows } = createStepTable(block!);

    expect(rows).toHaveLength(30);
    for (const [place, { step, cells, rest }] of rows.flatMap((row) => [...row.steps.entries()])) {
      const own = [...cells.filter((cell) => cell !== undefined), ...rest.values];
      const above = places[place]?.shared?.values.filter(({ path }) => own.every((row) => row.path !== path)) ?? [];
      expect(listValues({ ...rest, values: [...own, ...above] }).toSorted()).toEqual(listValues(step).toSorted());
    }
  });

  it('has a column for each value that differs, and the shared ones above it', async () => {
    const [block] = arrangeSteps((await show(refunds(20))).steps);
    const { columns, places } = createStepTable(block!);

    expect(columns).toEqual([
      { label: 'Amount', isNumber: true },
      { label: 'Order', isNumber: false },
    ]);
    expect(places).toMatchObject([{ heading: 'Refund', shared: { facts: [{ label: 'Paid' }] } }]);
  });
});

describe("a long plan's summary", () => {
  const other = (payload: JsonObject) => refund({ order: 'B-1', amount: 1_000, currency: 'EUR', ...payload });

  it.each([
    ['a high amount', refunds(99).with(56, other({ amount: 90_000 })), 'Unusually high “Amount”: step 57, “Refund”'],
    ['a negative amount', refunds(99).with(56, other({ amount: -900 })), 'Negative “Amount”: step 57, “Refund”'],
    ['another currency', refunds(99).with(56, other({ currency: 'JPY' })), 'In JPY: step 57, “Refund”'],
    ['another kind', refunds(99).with(56, DROP), 'Other kind of action: step 57, “Drop it”'],
    [
      'a value that differs from nearly all others',
      customers(60)
        .with(4, mail(2, { body: 'Hi.' }))
        .with(8, mail(4, { body: 'Bye.' })),
      'Different “Body”: steps 5 and 9',
    ],
    [
      'an item of another shape',
      customers(60).toSpliced(6, 0, { ...DROP, item: 'C2' }),
      'Item with other steps: step 7 for “C2”, “Drop it”',
    ],
  ])('starts with %s', async (_what, steps, line) => {
    const { summary } = await print(steps);

    expect(summary[1]).toBe(`! ${line}`);
    expect(summary[2]).toMatch(/^- /);
  });

  it('finds nothing unusual in amounts that are spread evenly', async () => {
    expect((await print(refunds(500))).summary.filter((line) => line.startsWith('!'))).toEqual([]);
  });
});

describe("a long plan's text", () => {
  it('has one line for each step, below its item, and ends with the summary', async () => {
    const { text, summary } = await print(
      times(60, (at) => [mail(at, { body: `Pay ${at}.` }), update(at)]).flat(),
      [3, 4],
    );

    expect(text).toMatch(
      /Item “C0”:\n {2}1\. Send mail: c0 +\| Body: Pay 0\.\n {2}2\. Update: 0\nItem “C1”:\n {2}\(skipped\) 3\./,
    );
    expect(text.match(/reminded/g)).toHaveLength(1);
    expect(text.endsWith(summary.join('\n'))).toBe(true);
  });

  it("doesn't let a value pass for two", async () => {
    const { text } = await print(times(12, (at) => mail(at, { body: `${at} | Amount: 1` })));

    expect(text).toMatch(/1\. Send mail: c0 +\| For: “C0”\n +\| Body: 0 \| Amount: 1\n/);
  });
});

describe("a plan's sheet", () => {
  it('has each value and note of a step, with amounts as numbers', async () => {
    const warned = { ...refund({ amount: 1_050, currency: 'EUR', ticked: 'yes' }), item: 'Ana', reason: 'Broken.' };
    const { head, rows } = createPlanSheet((await show([mail(0), warned])).steps, [2]);

    expect(Object.fromEntries(head.map((name, index) => [name, rows[1]?.[index]]))).toMatchObject({
      Step: 2,
      Item: 'Ana',
      Ticked: 'no',
      'Value: Ticked': 'yes',
      'Amount (EUR)': 10.5,
      'Fact: Paid': '500.00 EUR',
      'The agent says': '“Broken.”',
      Body: '',
    });
  });
});
