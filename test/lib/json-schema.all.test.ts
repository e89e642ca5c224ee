import { describe, expect, it } from 'vitest';
import { z } from 'zod';
import type { Json, JsonObject } from '../../src/contract/json.ts';
import { compilePattern } from '../../src/lib/json-schema/patterns.ts';
import { readJsonSchema } from '../../src/lib/json-schema/read.ts';

const read = (schema: JsonObject) => readJsonSchema(schema, { name: 'payload', mode: 'strict' });
const readField = (field: JsonObject) => read({ properties: { field } });
const readLeniently = (schema: JsonObject) => readJsonSchema(schema, { name: 'payload', mode: 'lenient' });
const text = (format: string) => ({ type: 'string', format });
const NUMBERS = [{ type: 'integer' }, { type: 'number' }];

describe('a strict schema', () => {
  it.for<[JsonObject, Json, Json]>([
    [text('uuid4'), '9b1deb4d-3b7d-4bad-9bdd-2b0d7b3dcb6d', 'c232ab00-9414-11ec-b3c8-9f6bdeced846'],
    [text('time'), '09:30', '25:00'],
    [text('date-time'), '2020-01-31T09:30:00', '2020-02-31T09:30:00'],
    [text('date-time'), '2020-01-31T09:30+02:00', '2020-01-31'],
    [{ ...text('date-time'), formatMinimum: '2020-01-01T00:00:00Z' }, '2021-01-01T00:00:00Z', '2021-01-01T00:00:00'],
    [text('duration'), '-P1DT1.5S', 'PT'],
    [text('uri'), 'https://example.com/Köln?ids[]=1', 'https://ｅxample.com/'],
    [text('ipvanyaddress'), '::1', 'localhost'],
    [{ type: 'integer', format: 'uint8' }, 255, 256],
    [{ type: 'string', pattern: '^\\d\\-\\d$' }, '1-2', '12'],
    [{ type: 'integer', example: 1, 'x-order': 2, xml: { name: 'n' } }, 1, '1'],
    [{ type: 'integer', gt: 0 }, 1, 0],
    [{ anyOf: NUMBERS, le: 10 }, 10, 10.5],
    [{ enum: ['a', 'bb'], maxLength: 1 }, 'a', 'bb'],
    [{ nullable: true, allOf: [{ type: 'string' }] }, null, 1],
    [{ type: 'object', properties: { example: {}, 'x-id': { type: 'string' } } }, { example: 1 }, { 'x-id': 1 }],
    [{ const: { example: 1 } }, { example: 1 }, {}],
  ])('%j accepts %j unchanged, and refuses %j', ([field, valid, invalid]) => {
    const { parse, warnings } = readField(field);

    expect(parse({ field: valid })).toEqual({ value: { field: valid } });
    expect(parse({ field: invalid })).toHaveProperty('issues');
    expect(warnings).toEqual([]);
  });

  it.for(['draft-2020-12', 'draft-07', 'draft-04', 'openapi-3.0'])('agrees with zod in %s', (target) => {
    const Order = z.object({
      id: z.ulid().optional(),
      price: z.number().positive().optional(),
      size: z.tuple([z.number(), z.number()]).optional(),
      wrapping: z.object({ colour: z.string().default('red') }).nullish(),
      get parts() {
        return z.array(Order).optional();
      },
    });
    const { parse, warnings } = read(z.toJSONSchema(Order, { target, io: 'input' }) as JsonObject);
    const values: JsonObject[] = [
      { id: '01ARZ3NDEKTSV4RRFFQ69G5FAV', price: 0.5, size: [1, 2], wrapping: null },
      { parts: [{ wrapping: {} }] },
      { id: '1' },
      { price: 0 },
      { size: [1, 'a'] },
      { size: [1, 2, 3] },
      { parts: [{ price: -1 }] },
    ];

    for (const value of values) expect((parse(value) as { value?: Json }).value).toEqual(Order.safeParse(value).data);
    expect(warnings).toEqual([]);
  });

  it("doesn't let the defaults of one model in a union fail another", () => {
    const $defs = {
      Card: { type: 'object', properties: { by: { const: 'card' }, instalments: { default: 1 } } },
      Cash: { type: 'object', properties: { by: { const: 'cash' }, currency: { default: 'EUR' } } },
    };
    const pay = { oneOf: [{ $ref: '#/$defs/Card' }, { $ref: '#/$defs/Cash' }] };
    const { parse } = read({ $id: 'https://example.com/pay', $defs, properties: { pay, memo: { default: '' } } });
    const value = { pay: { by: 'cash' } };

    expect(parse(value)).toEqual({ value: { pay: { by: 'cash', currency: 'EUR' }, memo: '' } });
    expect(value).toEqual({ pay: { by: 'cash' } });
  });

  it.for<[JsonObject, string]>([
    [{ type: 'number', maximun: 5 }, 'unknown keyword "maximun"; did you mean maximum?'],
    [{ type: 'number', currency: 'EUR' }, 'call it x-currency'],
    [{ anyOf: [{ type: 'number' }, {}], maximum: 5 }, 'missing type'],
    [{ type: 'string', le: 5 }, 'missing type'],
    [{ type: 'number', exclusiveMinimum: true }, 'exclusiveMinimum must be number'],
    [{ type: 'string', pattern: '[a-z&&[^b]]' }, 'the pattern [a-z&&[^b]] is invalid'],
  ])('refuses %j', ([field, cause]) => {
    expect(() => readField(field)).toThrow(cause);
  });

  it.for<[JsonObject, string]>([
    [text('iban'), 'payload.field has the format "iban", which Mandate can\'t check'],
    [{ ...text('iban'), pattern: '^DE' }, '"iban"'],
    [text('datetime'), 'The nearest format is "date-time"'],
    [{ ...text('date'), gt: '2020-01-01' }, 'the restriction "gt"'],
    [{ type: 'string', contentSchema: { type: 'array' } }, 'the restriction "contentSchema"'],
    [{ anyOf: [...NUMBERS, { type: 'string' }], le: 5 }, 'can be text, which "maximum" doesn\'t limit'],
    [{ anyOf: [{ type: 'string' }, { type: 'array' }], maxLength: 5 }, 'Add "maxItems"'],
    [{ type: 'integer', default: '5' }, 'the default "5", which its own schema refuses (must be integer), so the'],
    [{ type: 'object', properties: { 'a/b %': { enum: [1], default: 2 } } }, 'payload.field.a/b % has the default 2'],
  ])('warns of %j', ([field, warning]) => {
    expect(readField(field).warnings).toEqual([expect.stringContaining(warning)]);
  });

  it('checks a default against a definition, which it refers to by an ID', () => {
    const $id = 'https://example.com/order';
    const properties = { size: { $ref: `${$id}#/$defs/Size`, default: 'XL' } };

    expect(read({ $id, $defs: { Size: { enum: ['S'] } }, properties }).warnings).toHaveLength(1);
  });

  it("accepts a default that its fields' defaults complete", () => {
    const field = { type: 'object', properties: { count: { default: 1 } }, required: ['count'], default: {} };

    expect(readField(field).warnings).toEqual([]);
  });
});

describe('a pattern', () => {
  it.for([
    ['^[\\w-.]+\\@x\\_{$', 'a-b.c@x_{', 'a b@x_{'],
    ['(?i)^eur$', 'EUR', 'usd'],
    ['\\Aab\\z', 'ab', 'Aabz'],
    ['(?m)\\Aab\\Z', 'ab', 'ab\nab'],
    ['^(?P<digit>\\d)(?P=digit)x{,2}$', '11x', '12x'],
    ['^[[:alpha:][:punct:]]+$', 'a!', 'a1'],
    ['^\\pL\\p{Greek}\\x{41}$', 'üαA', 'üaA'],
    ['^\\p{Digit}\\p{IsAlphabetic}\\Q.*\\E$', '1ü.*', '1üab'],
    ['^[]a]+$', ']a', 'b'],
    ['(?x) ^ a \\  b $ # two letters', 'a b', 'ab'],
  ] as const)('%s matches %j, but not %j', ([pattern, valid, invalid]) => {
    expect([valid, invalid].map((value) => compilePattern(pattern)?.test(value))).toEqual([true, false]);
  });

  it.for(['(', '[a', '[a[0-9]]', '[a&&b]\\-', '[[:^alpha:]]', 'a++', '\\h'])("%s isn't guessed at", (pattern) => {
    expect(compilePattern(pattern)).toBeUndefined();
  });
});

describe('a lenient schema', () => {
  const properties = {
    body: { type: 'string', format: 'json', widget: 'editor', required: true },
    page: { type: 'string', format: 'uuid', pattern: 'a++' },
    labels: { type: 'object', patternProperties: { 'a++': {} }, additionalProperties: false },
    inputs: { type: 'object', properties: {} },
    limit: { maximum: 100, default: 30 },
  };

  it('leaves formats, unknown keywords, nested fields and defaults to the server', () => {
    const value = { body: '{', page: 'home', labels: { a: 1 }, inputs: { region: 'eu' } };

    expect(readLeniently({ properties }).parse(structuredClone(value))).toEqual({ value });
  });

  it.for<JsonObject>([
    { properties },
    { $ref: '#/definitions/Input', definitions: { Input: { type: 'object', properties } } },
    { properties: { other: {} }, allOf: [{ properties }] },
  ])('closes the top level, and enforces limits (%#)', (schema) => {
    const { parse } = readLeniently(schema);

    expect(parse({ limit: 100 })).toEqual({ value: { limit: 100 } });
    expect(parse({ limit: 101 })).toHaveProperty('issues.0.path', ['limit']);
    expect(parse({ Limit: 101 })).toEqual({ issues: [{ path: ['Limit'], message: 'unknown field' }] });
  });

  it.for<JsonObject>([{}, { properties, additionalProperties: true }])('stays open if it says so (%#)', (schema) => {
    expect(readLeniently(schema).parse({ other: 1 })).toEqual({ value: { other: 1 } });
  });
});
