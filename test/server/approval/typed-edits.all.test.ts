import { describe, expect, it } from 'vitest';
import { parseCentsEdits } from '../../../src/cli/approval/cents.ts';
import { parseEditOptions } from '../../../src/cli/approval/edits.ts';
import type { JsonObject } from '../../../src/contract/json.ts';
import { listShownChanges } from '../../../src/server/approval/changes.tsx';
import { listEditFields } from '../../../src/server/approval/edit-fields.ts';
import { readFormEdits } from '../../../src/server/approval/form-edits.ts';

const [ANNA, BEN] = ['anna@example.org', 'ben@example.org'];
const fields = { value: 48_000, renews: true, zip: '10115', note: 'a\r\nb\nc', owner: { seats: 2 ** 53 - 1 } };
const payload = { to: [ANNA], subject: 'Renewal', tags: ['a'], ids: [1], none: [], count: 1, fields };
const action = { kind: 'tool_call', target: {}, payload };

function toSetting(editable = [...Object.keys(payload), 'cc', 'limit']) {
  return { item: { action, editable }, show: [], zone: 'UTC' };
}

/** Sends all fields, as a browser does. */
function send(typed: Record<string, string>, setting = toSetting()) {
  const all = listEditFields(setting).map(({ name, before }) => [`edit.${name}`, typed[name] ?? before]);
  return readFormEdits(Object.fromEntries(all), setting);
}

describe('the web UI and --edit', () => {
  it.each([
    ['to', BEN, [BEN]],
    ['to', `${ANNA}\r\n\r\n ${BEN}\n`, [ANNA, BEN]],
    ['to', `${ANNA}, ${BEN};`, [ANNA, BEN]],
    ['to', `["${BEN}"]`, [BEN]],
    ['to', '', []],
    ['cc', BEN, [BEN]],
    ['ids', '1\n20', [1, 20]],
    ['subject', '[Action needed] Renewal', '[Action needed] Renewal'],
    ['limit', '5', 5],
    ['fields.value', '52 000', 52_000],
    ['fields.renews', 'no', false],
    ['fields.zip', '20095', '20095'],
    ['fields.owner.seats', '3', 3],
  ])('read %s=%j as the type that it replaces', (name, text, value) => {
    expect(send({ [name]: text }, toSetting([name])).edits).toEqual({ [name]: value });
    expect(parseEditOptions([`${name}=${text}`], payload)).toEqual({ [name]: value });
  });

  it.each([
    ['fields.value', '52.000', 'is ambiguous'],
    ['fields.renews', 'maybe', 'neither true nor false'],
    ['to', `Anna <${ANNA}>, Ben <${BEN}>`, 'several addresses'],
    ['to', `[${ANNA}, ${BEN}]`, 'valid JSON'],
    ['ids', '1,2', 'several numbers'],
    ['none', '1\n2', 'a number or text'],
  ])('refuse %s=%j', (name, text, cause) => {
    expect(send({ [name]: text }).problem).toEqual({ field: `edit.${name}`, text: expect.stringContaining(cause) });
    expect(() => parseEditOptions([`${name}=${text}`], payload)).toThrow(cause);
  });
});

describe('the web UI', () => {
  it('leaves every other value exactly as it was', () => {
    expect(send({}).edits).toEqual({});
    expect(send({ 'fields.renews': 'no' }).edits).toEqual({ fields: { ...fields, renews: false } });
  });

  it("doesn't choose between a field and the JSON around it", () => {
    expect(send({ fields: '{}', 'fields.owner.seats': '3' }).problem).toMatchObject({
      field: 'edit.fields.owner.seats',
    });
  });

  it('reads a nested amount in the currency next to it', () => {
    const nested = { ...action, payload: { currency: 'EUR', fee: { amount: 1.5, currency: 'USD' } } };
    const setting = { ...toSetting(), item: { action: nested, editable: ['fee.amount'] } };

    expect(readFormEdits({ 'edit.fee.amount': '2 USD' }, setting).edits).toEqual({ 'fee.amount': 2 });
    expect(readFormEdits({ 'edit.fee.amount': '€2' }, setting).problem).toBeDefined();
  });

  it.each<[JsonObject, object]>([
    [{ renews: false }, { label: 'Fields: Renews', willBe: 'false' }],
    [{ renews: 'false' }, { label: 'Fields: Renews', willBe: '"false"' }],
    [
      { renews: false, added: 1 },
      { label: 'Fields', willBe: expect.stringContaining('"added": 1') },
    ],
  ])('shows the change %j', (change, shown) => {
    const after = { ...action, payload: { ...payload, fields: { ...fields, ...change } } };

    expect(listShownChanges(action, after, toSetting())).toMatchObject([shown]);
  });
});

describe('--edit', () => {
  it('still reads valid JSON as JSON', () => {
    const options = ['count=52.000', 'to=null', 'subject=["a"]'];

    expect(parseEditOptions(options, payload)).toEqual({ count: 52, to: null, subject: ['a'] });
  });

  it.each(['tags=a,b', 'fields=won', 'tags=["a",'])('refuses %s', (option) => {
    expect(() => parseEditOptions([option], payload)).toThrow('JSON');
  });

  it.each(['100,00', '100,-', '1,200.00'])('refuses %s for an amount in cents', (text) => {
    const request = { action: { kind: 'pay', target: {}, payload }, inCents: ['fields.value'] };

    expect(() => parseCentsEdits([`fields.value=${text}`], request)).toThrow('has decimals');
  });
});
