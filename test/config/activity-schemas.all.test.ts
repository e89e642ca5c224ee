import { describe, expect, it } from 'vitest';
import { loadActivityKind } from '../../src/activity-kinds/define.ts';
import { ActivityKind } from '../../src/contract/dispatch/activity-kind.ts';
import type { JsonObject } from '../../src/contract/json.ts';
import { toInputSchema } from '../../src/kinds/input-schema.ts';
import { createValuesParser } from '../../src/kinds/read-with.ts';

const load = (settings: object) =>
  loadActivityKind(ActivityKind.parse({ name: 'pay', activity: 'Pay', taskQueue: 'bank', ...settings }));
const parse = (settings: object, payload: JsonObject, target: JsonObject = {}) =>
  createValuesParser('pay', load(settings).definition)({ target, payload });

describe("a schema whose root is a reference, as Go's generators write it", () => {
  const Payment = { type: 'object', properties: { invoice: { type: 'string' }, tenant: { type: 'string' } } };
  const schema = { $id: 'https://example.com/payment', $ref: '#/$defs/Payment', $defs: { Payment } };

  it('provides the arguments', () => {
    expect(parse({ payload: schema, args: ['invoice', 'tenant'] }, { invoice: 'A' }).ok).toBe(true);
  });

  it('provides the target', () => {
    expect(parse({ target: schema }, {}, { invoice: 'A' }).ok).toBe(true);
  });

  it('shows a model its fields directly', () => {
    expect(toInputSchema(load({ payload: schema }).definition)).toHaveProperty('properties.payload', {
      ...Payment,
      additionalProperties: false,
    });
  });

  it('loads with a warning if it repeats an input, which the agent still may not set', () => {
    const settings = { payload: schema, inputs: ['tenant'] };

    expect(load(settings).warnings).toEqual([expect.stringContaining('the field tenant must only appear once')]);
    expect(parse(settings, { invoice: 'A' }).ok).toBe(true);
    expect(parse(settings, { tenant: 'other' }).ok).toBe(false);
  });
});

it('shows a model a tuple as a list, whose references work', () => {
  const pair = { type: 'array', prefixItems: [{ $ref: '#/$defs/Size' }], items: false };
  const { definition } = load({ payload: { $defs: { Size: { type: 'number' } }, properties: { pair } } });

  expect(toInputSchema(definition)).toHaveProperty('properties.payload.properties.pair', {
    type: 'array',
    items: { $ref: '#/properties/payload/$defs/Size' },
    maxItems: 1,
  });
});

it('names the kind and the part in a warning about a schema', () => {
  const { warnings } = load({ target: { properties: { account: { type: 'string', format: 'iban' } } } });

  expect(warnings).toEqual([expect.stringMatching(/^In the kind pay, target\.account .*\.$/)]);
});

describe('an optional argument', () => {
  const toPayload = (memo: JsonObject) => ({ properties: { price: {}, memo }, required: ['price'] });

  it.for([
    [['price', 'memo'], 'ignores all of its type hints'],
    [['memo', 'price'], 'gets None instead of its own default'],
  ] as const)('gets a warning without a default, and can still be left out of %j', ([args, effect]) => {
    const settings = { payload: toPayload({}), args };

    expect(load(settings).warnings).toEqual([expect.stringMatching(`the argument memo .*${effect}`)]);
    expect(parse(settings, { price: '10' })).toEqual({ ok: true, value: { target: {}, payload: { price: '10' } } });
  });

  it.for<object>([
    { payload: toPayload({ anyOf: [{ type: 'string' }, { type: 'null' }], default: null }) },
    { payload: toPayload({}), key: ['memo'] },
    { payload: { properties: { price: { default: 1 } } }, inputs: ['memo'] },
    { payload: toPayload({}), args: undefined },
    {},
  ])('gets no warning with %j', (settings) => {
    expect(load({ args: ['price', 'memo'], ...settings }).warnings).toEqual([]);
  });
});
