import { expect, it } from 'vitest';
import type { JsonObject } from '../../../src/contract/json.ts';
import { refuseEditedValues } from '../../../src/judge/edited-values.ts';
import { parseCodingAgentRules } from '../../../src/rules/file.ts';
import { digestUnits, listEditFields } from '../../../src/server/approval/edit-fields.ts';
import { readFormEdits, type FormEdits } from '../../../src/server/approval/form-edits.ts';
import type { EditSetting } from '../../../src/server/approval/value-editors.ts';
import { withVersion } from '../../support/with-version.ts';

const RULES = `
ask:
  - tool: pay
    show:
      Amount: { money: input.amount, currency: input.currency, cents: true }
      Price: { money: input.items.0.price, currency: context.currency, cents: true }
      Due: { date: input.due }
      Until: input.until
      Total: input.total
      Pay on: { date: input.on }
`;
const show = parseCodingAgentRules('rules.yaml', withVersion(RULES)).lines[0]?.show ?? [];
const payload = {
  amount: 12_000,
  currency: 'eur',
  items: [{ price: 1_500 }],
  due: '2021-01-05T09:00:30Z',
  fee: 1.5,
  total: '9.90',
  until: '2021-02-01',
  on: '05.01.2021',
  balance: '130',
  count: 3,
  isUrgent: false,
};

function toSetting(editable = Object.keys(payload)): EditSetting {
  const facts = { context: { currency: 'KWD' }, read: [], time: '' };
  const item = { action: { kind: 'tool_call', target: {}, payload }, editable, facts };
  return { item, show, zone: 'Europe/Berlin' };
}

/** Sends all fields, as a browser does. */
function send(typed: Readonly<Record<string, string>>, setting = toSetting()): FormEdits {
  const fields = listEditFields(setting).map(({ name, before }) => [`edit.${name}`, typed[name] ?? before] as const);
  return readFormEdits({ ...Object.fromEntries(fields), units: digestUnits(setting) }, setting);
}

it('starts each field with the value as it is shown', () => {
  expect(listEditFields(toSetting(['amount', 'items', 'due', 'fee']))).toMatchObject([
    { name: 'amount', before: '120.00', unit: 'EUR' },
    { name: 'items', hint: expect.stringContaining('smallest unit') },
    { name: 'items.0.price', before: '1.500', unit: 'KWD' },
    { name: 'items.0', kind: 'row' },
    { name: 'due', picker: 'datetime-local', before: '2021-01-05T10:00', unit: 'Europe/Berlin' },
    { name: 'fee', before: '1.50' },
  ]);
});

it.each<[Record<string, string>, JsonObject]>([
  [{}, {}],
  [{ amount: '120 €', count: '3,0', currency: 'EUR' }, {}],
  [{ amount: '19,99' }, { amount: 1_999 }],
  [{ currency: 'JPY' }, { currency: 'jpy', amount: 120 }],
  [
    { currency: 'JPY', amount: '19,500' },
    { currency: 'jpy', amount: 19_500 },
  ],
  [{ currency: 'usd' }, { currency: 'usd' }],
  [
    { on: '12.01.2021', balance: '99,90' },
    { on: '12.01.2021', balance: '99.9' },
  ],
  [{ 'items.0.price': '2.25' }, { items: [{ price: 2_250 }] }],
  [{ items: '[{"price": 900}]' }, { items: [{ price: 900 }] }],
  [{ items: '[{"price": 1500, "n": 2}]', 'items.0.price': '2' }, { items: [{ price: 2_000, n: 2 }] }],
  [
    { fee: '0,799 €', total: '12,5' },
    { fee: 0.799, total: '12.50' },
  ],
  [
    { until: '2021-02-12', count: '1 500', isUrgent: 'ja' },
    { until: '2021-02-12', count: 1_500, isUrgent: true },
  ],
])('reads %j as the edits %j', (typed, edits) => {
  const read = send(typed);

  expect(read.problem).toBeUndefined();
  expect(read.edits).toEqual(edits);
});

it.each<[Record<string, string>, RegExp]>([
  [{ amount: '1,500' }, /^Not approved\. 1,500 is ambiguous/],
  [{ count: '1,500' }, /1,500 is ambiguous/],
  [{ amount: '99.90', currency: 'JPY' }, /JPY is a whole number/],
  [{ currency: 'XYZ' }, /not a known currency/],
  [{ items: '[{"price": 1.25}]' }, /items.0.price: 1.25 is a fraction of a cent/],
  [{ 'items.0.price': '2', items: '[]' }, /also changed this value in the JSON/],
  [{ items: '[{price: 1}]' }, /not valid JSON/],
  [{ on: '12 Jan' }, /Type it like 05.01.2021/],
  [{ due: '' }, /Choose a date and a time/],
  [{ isUrgent: 'maybe' }, /neither true nor false/],
])('refuses %j', (typed, problem) => {
  expect(send(typed).problem).toEqual({ field: `edit.${Object.keys(typed)[0]}`, text: expect.stringMatching(problem) });
});

it('says what an amount in a list will be, if the list is edited as a whole', () => {
  expect(send({ items: '[{"price": 2}]' }).notes.get('items')?.text).toBe('Price will be 0.002 KWD');
});

it('says that a value stays, if other words for it were typed', () => {
  expect(send({ amount: '120 €' }).notes.get('amount')?.text).toBe('Stays 120.00 EUR');
});

it("leaves a date alone that its picker can't show", () => {
  const setting = toSetting(['due']);
  const action = { kind: 'tool_call', target: {}, payload: { due: '9999-12-31T23:59:59Z' } };
  const { edits, problem } = send({ due: '' }, { ...setting, item: { ...setting.item, action } });

  expect({ edits, problem }).toEqual({ edits: {}, problem: undefined });
});

it('keeps an untouched amount in a new currency, and promises no amount that it refuses', () => {
  const inDinars = toSetting();
  const action = { kind: 'tool_call', target: {}, payload: { ...payload, amount: 12_500, currency: 'KWD' } };
  const setting = { ...inDinars, item: { ...inDinars.item, action } };

  expect(send({ currency: 'EUR' }, setting).edits).toEqual({ currency: 'EUR', amount: 1_250 });
  expect(send({ currency: 'JPY' }, setting).notes.get('currency')?.text).not.toContain('Amount');
});

it('keeps a currency that is a fact out of a refusal, which the ledger records', () => {
  const values = { input: payload, context: { currency: 'KWD' } };
  const refusal = refuseEditedValues(show, values, { ...values, input: { ...payload, items: [{ price: 1.25 }] } });

  expect(refusal).toContain('fraction of a cent');
  expect(refusal).not.toContain('KWD');
});

it('refuses a currency that would multiply an amount that cannot be edited', () => {
  expect(send({ currency: 'JPY' }, toSetting(['currency'])).problem).toMatchObject({
    text: expect.stringContaining('120.00 EUR would become 12,000 JPY'),
  });
});

it('refuses a form that was shown in other units, and drops its text', () => {
  const read = readFormEdits({ 'edit.amount': '12000', units: digestUnits({ ...toSetting(), show: [] }) }, toSetting());

  expect(read).toMatchObject({ edits: {}, typed: new Map(), problem: expect.stringContaining('has changed') });
});
