import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import type { Json, JsonObject } from '../../../src/contract/json.ts';
import { parseShow } from '../../../src/rules/show.ts';
import { listShownChanges } from '../../../src/server/approval/changes.tsx';
import { digestUnits, listEditFields } from '../../../src/server/approval/edit-fields.ts';
import { readFormEdits } from '../../../src/server/approval/form-edits.ts';
import type { EditSetting } from '../../../src/server/approval/value-editors.ts';

const DOCK = { item: 'Dock', quantity: 1, price: 24_900 };
const CABLE = { item: 'Cable', quantity: 2, price: 990 };
const MOUSE = { item: 'Mouse', quantity: 2, price: 990 };
const LINES = [DOCK, CABLE, MOUSE];
const show = parseShow({ Price: { money: 'input.lines.0.price', currency: 'EUR', cents: true } }, 'tool');

const toAction = (lines: Json) => ({ kind: 'order', target: {}, payload: { lines } });

function toSetting(lines: Json = LINES, more: Partial<EditSetting['item']> = {}): EditSetting {
  return { item: { action: toAction(lines), editable: ['lines'], ...more }, show, zone: 'Europe/Berlin' };
}

/** Returns what a browser sends: every text with its own line ends, and only the ticked boxes. */
function fillForm(typed: Record<string, string>, setting: EditSetting) {
  const fields = listEditFields(setting)
    .filter(({ kind, name }) => kind !== 'row' || name in typed)
    .map(({ name, before }) => [
      `edit.${name}`,
      (typed[name] ?? before).replaceAll(/\r\n?|\n/g, '\r\n').replaceAll('\0', '\uFFFD'),
    ]);
  return { ...Object.fromEntries(fields), units: digestUnits(setting) };
}

const send = (typed: Record<string, string>, setting = toSetting()) => readFormEdits(fillForm(typed, setting), setting);
const listChanges = (old: Json, now: Json) => listShownChanges(toAction(old), toAction(now), toSetting(old));

describe('any list of records', () => {
  const key = fc.constantFrom('', '0', 'a', 'a.a', 'a[]', 'a\nb', 'a "b"', '__proto__', 'length', 'id', 'fee', 'größe');
  const toRecords = (values: fc.Arbitrary<Json>) =>
    fc.array(fc.tuple(key, values), { maxLength: 5 }).map((entries): JsonObject => Object.fromEntries(entries));
  const simple = fc.oneof(
    fc.constantFrom<Json>(null, true, 'true', 'null', '', ' a ', '007', '9.90', '1,500', '12345678901234567890'),
    fc.constantFrom<Json>('a\r\nb', 'a\nb\r', '\na', 'a\0', '2021-01-05T09:00:30.123+05:30', [], ['a', ' '], [1, 2]),
    fc.constantFrom<Json>(0, -1.125, 0.1 + 0.2, 2 ** 53 - 1, 2 ** 53 + 2, 1e21, 5e-324),
    fc.string({ unit: 'grapheme' }),
  );
  const value = fc.oneof(
    { arbitrary: simple, weight: 4 },
    toRecords(simple),
    fc.array(toRecords(simple), { maxLength: 2 }),
  );
  const row = fc.tuple(toRecords(value), fc.maxSafeNat()).map(([others, price]) => ({ ...others, price }));
  const rows = fc.array(row, { minLength: 1, maxLength: 5 });
  const cell = fc.constantFrom<[before: Json, typed: string, after: Json]>(
    [2, '2,5', 2.5],
    [2, '9 007 199 254 740 991', 2 ** 53 - 1],
    ['10115', '01067', '01067'],
    [true, 'no', false],
    [null, 'soon', 'soon'],
    ['a\r\nb', 'a\nc', 'a\r\nc'],
    ['a\nb', 'a\nc', 'a\nc'],
    ['2021-01-05', '2021-01-06', '2021-01-06'],
    [['a'], 'a\nb', ['a', 'b']],
  );

  it('has no edit while nothing is typed', () => {
    fc.assert(
      fc.property(rows, (lines) => {
        const { edits, problem } = send({}, toSetting(lines));

        expect(edits).toEqual({});
        expect(problem).toBeUndefined();
      }),
    );
  });

  it('keeps every other value when one cell is edited, and marks only that cell', () => {
    const column = fc.constantFrom('note', '__proto__', '', 'x.y', '7', 'a "b"');
    fc.assert(
      fc.property(rows, fc.nat(), column, cell, (others, place, name, [before, typed, after]) => {
        const index = place % others.length;
        const withCell = (each: Json) => others.with(index, { ...others[index]!, [name]: each });

        const { edits } = send({ [`lines.${index}.${name}`]: typed }, toSetting(withCell(before)));

        expect(JSON.stringify(edits)).toBe(JSON.stringify({ lines: withCell(after) }));
        expect(listChanges(withCell(before), withCell(after))).toMatchObject([
          { label: expect.stringContaining(`row ${index + 1}`) },
        ]);
      }),
    );
  });

  it('keeps every other value when rows are removed and an amount in cents is edited', () => {
    fc.assert(
      fc.property(rows, fc.subarray([0, 1, 2, 3, 4]), (others, removed) => {
        const lines = others.with(0, { ...others[0], price: 24_900 });
        const boxes = Object.fromEntries(removed.map((index) => [`lines.${index}`, 'remove']));

        const { edits } = send({ ...boxes, 'lines.0.price': '19,99' }, toSetting(lines));

        const kept = lines.with(0, { ...lines[0], price: 1_999 }).filter((_, index) => !removed.includes(index));
        expect(JSON.stringify(edits)).toBe(JSON.stringify({ lines: kept }));
      }),
    );
  });

  it('marks only the rows that were removed', () => {
    fc.assert(
      fc.property(
        fc.oneof(rows, fc.array(fc.constantFrom(DOCK, CABLE))),
        fc.subarray([0, 1, 2, 3, 4]),
        (lines, removed) => {
          const kept = lines.filter((_, index) => !removed.includes(index));

          expect(listChanges(lines, kept).map((change) => change.row)).toEqual(
            lines.slice(kept.length).map(() => 'removed'),
          );
        },
      ),
    );
  });
});

describe('the rows of an order', () => {
  it('ignore what was typed into a removed row', () => {
    const { edits, problem } = send({ 'lines.1': 'remove', 'lines.1.quantity': 'none', 'lines.2.quantity': '5' });

    expect(edits).toEqual({ lines: [DOCK, { ...MOUSE, quantity: 5 }] });
    expect(problem).toBeUndefined();
  });

  it('can be removed from a list inside another', () => {
    const setting = toSetting([{ parts: LINES }, { parts: LINES }]);

    const { edits } = send({ 'lines.0': 'remove', 'lines.0.parts.1': 'remove', 'lines.1.parts.0': 'remove' }, setting);

    expect(edits).toEqual({ lines: [{ parts: [CABLE, MOUSE] }] });
  });

  it('can be removed while another is added as JSON', () => {
    const { edits } = send({ lines: JSON.stringify([...LINES, { item: 'Bag' }]), 'lines.1': 'remove' });

    expect(edits).toEqual({ lines: [DOCK, MOUSE, { item: 'Bag' }] });
  });

  it.each([
    ['lines.1', 'remove'],
    ['lines.1.quantity', '5'],
  ])('refuse %s if the JSON has put another row there', (name, text) => {
    expect(send({ lines: JSON.stringify([DOCK, MOUSE]), [name]: text }).problem).toMatchObject({
      field: `edit.${name}`,
    });
  });

  it.each(['lines.1', 'lines.1.quantity'])("can't be removed if only %s is editable", (name) => {
    expect(listEditFields(toSetting(LINES, { editable: [name] })).map(({ kind }) => kind)).not.toContain('row');
  });

  it("don't take the fields of a page from before another approver's edit", () => {
    const form = { ...fillForm({ 'lines.1': 'remove' }, toSetting()), digest: 'old' };

    expect(readFormEdits(form, toSetting([CABLE, MOUSE], { digest: 'new' })).typed.size).toBe(0);
  });

  it.each([
    ['fills in and converts values', LINES.map((line) => ({ ...line, price: line.price * 100, tax: 19 })), 3],
    ['swaps two', [DOCK, MOUSE, CABLE], 1],
    ['filters them', [CABLE, MOUSE], 0],
  ])('only have fields where they are shown in place, if a schema %s', (_, lines, count) => {
    const fields = listEditFields(toSetting(LINES, { converted: { lines } }));

    expect(fields.filter(({ isPart }) => isPart)).toHaveLength(count * 4);
  });

  it('read an amount in the unit that `show` gives to the same field of another row', () => {
    expect(send({ 'lines.0.price': '25', 'lines.1.price': '25' }).edits).toEqual({
      lines: [{ ...DOCK, price: 2500 }, { ...CABLE, price: 2500 }, MOUSE],
    });
  });

  it('read an amount in the currency of its own row', () => {
    const lines = ['EUR', 'JPY'].map((currency) => ({ price: 990, currency }));
    const price = { money: 'input.lines.0.price', currency: 'input.lines.0.currency', cents: true };
    const setting = { ...toSetting(lines), show: parseShow({ Price: price }, 'tool') };

    expect(send({ 'lines.1.price': '25' }, setting).edits).toEqual({
      lines: [lines[0], { price: 25, currency: 'JPY' }],
    });
  });

  it('keep the format that `show` gives to their own field', () => {
    const setting = { ...toSetting(), show: [...show, ...parseShow({ Points: 'input.lines.1.price' }, 'tool')] };

    expect(send({ 'lines.1.price': '25' }, setting).edits).toEqual({ lines: [DOCK, { ...CABLE, price: 25 }, MOUSE] });
  });

  it("refuse a form that showed a row's amount in the tool's units", () => {
    const setting = toSetting(LINES, { editable: ['lines.1.price'] });

    expect(readFormEdits({ 'edit.lines.1.price': '990', units: '' }, setting).problem).toMatch(/unit or currency/);
  });

  it.each<[string, Json, object[]]>([
    [
      'an edit next to a removed row',
      [DOCK, { ...MOUSE, quantity: 1 }],
      [
        { label: 'Lines, row 3 (“Mouse”): Quantity', was: '2', willBe: '1' },
        { label: 'Lines, row 2', row: 'removed', was: 'Item: Cable\nQuantity: 2\nPrice: 990' },
      ],
    ],
    ['a new row', [{ item: 'Bag' }, ...LINES], [{ label: 'Lines, row 1', row: 'added', willBe: 'Item: Bag' }]],
    ['a moved row', [CABLE, MOUSE, DOCK], [{ row: 'removed' }, { row: 'added' }]],
    ['a new field', [DOCK, { ...CABLE, gift: true }], [{ label: 'Lines', willBe: expect.stringContaining('gift') }]],
  ])('show %s', (_, lines, changes) => {
    expect(listChanges(LINES, lines)).toMatchObject(changes);
  });
});
