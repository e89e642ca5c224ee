import { describe, expect, it } from 'vitest';
import type { JsonObject } from '../../../../src/contract/json.ts';
import { findUnsafeChange } from '../../../../src/integrations/mcp/runs/schema-change.ts';

const object = (properties: JsonObject, more: JsonObject = {}): JsonObject => ({ type: 'object', properties, ...more });
const says = (description: string, type = 'string'): JsonObject => ({ type, description });
const TEXT = { type: 'string' };

describe('a change is harmless', () => {
  it.each<[string, JsonObject, JsonObject]>([
    ['a reworded text', object({ to: says('Who') }), object({ to: { ...says('The payee'), title: 'To' } })],
    [
      'a reworded number that is left out',
      object({ to: TEXT, fee: says('Cents') }),
      object({ to: TEXT, fee: says('Euros') }),
    ],
    ['a new optional argument', object({ to: TEXT }), object({ fee: { type: 'number' }, to: TEXT })],
    [
      'a new definition for it',
      object({ to: TEXT }),
      object({ to: TEXT, fee: { $ref: '#/$defs/Fee' } }, { $defs: { Fee: TEXT } }),
    ],
    [
      'another order',
      object({ to: { enum: ['ana', 'ben'] } }, { required: ['a', 'b'] }),
      object({ to: { enum: ['ben', 'ana'] } }, { required: ['b', 'a'] }),
    ],
    ['an empty list of required arguments', object({ to: TEXT }), object({ to: TEXT }, { required: [] })],
    ['a header', object({ to: TEXT }), object({ to: { ...TEXT, 'x-mcp-header': 'To' } })],
    ['a closed top level', object({ to: TEXT }), object({ to: TEXT }, { additionalProperties: false })],
  ])('with %s', (_, pinned, live) => {
    expect(findUnsafeChange(pinned, live, { to: 'ana' })).toBeUndefined();
  });

  it('with a reworded text beside a number in a list', () => {
    const lines = (note: string) =>
      object({ lines: { items: object({ note: says(note), amount: { type: 'number' } }) } });

    expect(
      findUnsafeChange(lines('A note'), lines('A remark'), { lines: [{ note: 'Rent', amount: 5 }] }),
    ).toBeUndefined();
  });
});

describe('a rewording stops a call', () => {
  it.each<[string, (unit: string) => JsonObject, JsonObject]>([
    ['its number', (unit) => object({ amount: says(unit, 'number') }), { amount: 500 }],
    ['its zero', (unit) => object({ amount: says(unit, 'number') }), { amount: 0 }],
    ['its number in a text', (unit) => object({ amount: says(unit) }), { amount: '1,250.00' }],
    ['its number before a currency', (unit) => object({ amount: says(unit) }), { amount: '500 EUR' }],
    ['its number before a unit', (unit) => object({ amount: says(unit) }), { amount: '30d' }],
    ['its number joined to a currency', (unit) => object({ amount: says(unit) }), { amount: 'EUR500' }],
    ['its number after a currency', (unit) => object({ amount: says(unit) }), { amount: 'CHF 1’250' }],
    ['the title of its number', (title) => object({ amount: { title } }), { amount: 500 }],
    ['the examples of its number', (unit) => object({ amount: { examples: [unit] } }), { amount: 500 }],
    ['the object around its number', (unit) => object({ price: says(unit, 'object') }), { price: { value: 500 } }],
    ['all of its arguments', (description) => object({ amount: {} }, { description }), { amount: 500 }],
    ['the items of its list', (unit) => object({ amounts: { items: says(unit) } }), { amounts: [500] }],
    ['the values of its map', (unit) => object({ by: { additionalProperties: says(unit) } }), { by: { ana: 500 } }],
    ['a branch of a union', (unit) => object({ amount: { anyOf: [says(unit), { type: 'null' }] } }), { amount: 500 }],
    [
      'a definition',
      (unit) => object({ amount: { $ref: '#/$defs/Money' } }, { $defs: { Money: says(unit) } }),
      { amount: 500 },
    ],
    [
      'an argument that its own refers to',
      (unit) => object({ fee: says(unit), amount: { $ref: '#/properties/fee' } }),
      { amount: 500 },
    ],
    [
      'an anchor that its argument refers to',
      (unit) => object({ fee: { ...says(unit), $anchor: 'money' }, amount: { $ref: '#money' } }),
      { amount: 500 },
    ],
  ])('if it is about %s', (_, schema, input) => {
    expect(findUnsafeChange(schema('Cents'), schema('Euros'), input)?.is).toBe('reworded_number');
  });
});

describe('any other change stops every call', () => {
  it.each<[string, JsonObject, unknown]>([
    ['a new required argument', object({}), object({ fee: TEXT }, { required: ['fee'] })],
    ['a removed argument', object({ fee: TEXT }), object({})],
    ['a removed argument named like a keyword', object({ description: TEXT }), object({})],
    ['a new type', object({ title: TEXT }), object({ title: { type: 'number' } })],
    ['a new default', object({ mode: { default: 'draft' } }), object({ mode: { default: 'send' } })],
    [
      'a default that looks like wording',
      object({ a: { default: { title: 'x' } } }),
      object({ a: { default: { title: 'y' } } }),
    ],
    ['a new choice', object({ mode: { enum: ['delete'] } }), object({ mode: { enum: ['delete', 'archive'] } })],
    ['a new limit', object({ fee: {} }), object({ fee: { maximum: 5 } })],
    ['a new branch', object({ fee: { anyOf: [TEXT] } }), object({ fee: { anyOf: [TEXT, {}] } })],
    ['an unknown keyword', object({ fee: { 'x-unit': 'cent' } }), object({ fee: { 'x-unit': 'euro' } })],
    ['an opened top level', object({}), object({}, { additionalProperties: true })],
    [
      'a closed inner object',
      object({ tags: object({}) }),
      object({ tags: object({}, { additionalProperties: false }) }),
    ],
    ['a closed top level that took anything', { type: 'object' }, { type: 'object', additionalProperties: false }],
    ['a missing schema', object({}), undefined],
  ])('such as %s', (_, pinned, live) => {
    expect(findUnsafeChange(pinned, live, {})?.is).toBe('other');
  });

  it('such as a new field that the call already passes in an open object', () => {
    const [pinned, live] = [object({ options: { type: 'object' } }), object({ options: object({ force: TEXT }) })];

    expect(findUnsafeChange(pinned, live, { options: { Force: 'yes' } })?.is).toBe('other');
  });
});
