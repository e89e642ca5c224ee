import { Ajv2020 } from 'ajv/dist/2020.js';
import { expect, it } from 'vitest';
import { z } from 'zod';
import { BuiltInKind } from '../../src/contract/dispatch/kinds.ts';
import { createToolSchemas, readToolArguments } from '../../src/integrations/mcp/kinds/arguments.ts';
import { toArgumentsSchema, toInputSchema } from '../../src/kinds/input-schema.ts';
import { describeKindForModel } from '../../src/kinds/table.ts';

it.each([
  ['says that a free-form field takes any value', z.unknown(), { description: 'Any JSON value' }],
  ['keeps a portable pattern', z.string().regex(/^\w+$/), { type: 'string', pattern: '^\\w+$' }],
  ['drops a pattern with Unicode properties', z.string().regex(/^\p{L}+$/u), { type: 'string' }],
  [
    'marks an object without fields as open',
    z.unknown().meta({ type: 'object' }),
    { type: 'object', additionalProperties: {} },
  ],
  ['drops a lookahead', z.string().regex(/^(?!-).+/), { type: 'string' }],
  ['drops a lookbehind', z.string().regex(/.+(?<!-)$/), { type: 'string' }],
  ['drops a named group', z.string().regex(/(?<year>\d+)/), { type: 'string' }],
  ['drops a backreference', z.string().regex(/(.)\1/), { type: 'string' }],
  ['drops a code point escape', z.string().regex(/\u{1f600}/u), { type: 'string' }],
  ['drops a range that starts with a class', z.string().regex(/[\w-.]+/), { type: 'string' }],
  [
    'keeps hyphens that are no range',
    z.string().regex(/(?:\d-\d)[\w-]/),
    { type: 'string', pattern: '(?:\\d-\\d)[\\w-]' },
  ],
  [
    'offers a tuple as a list, and describes its order',
    z.tuple([z.string(), z.number()]).describe('A price.'),
    {
      type: 'array',
      items: { anyOf: [{ type: 'string' }, { type: 'number' }] },
      minItems: 2,
      maxItems: 2,
      description: 'A price.\nThe items, in order: [{"type":"string"},{"type":"number"}]',
    },
  ],
  [
    'gives every list an item schema',
    z.unknown().meta({ type: 'array' }),
    { type: 'array', items: { description: 'Any JSON value' } },
  ],
  [
    "describes a record's keys",
    z.partialRecord(z.enum(['eu', 'us']), z.number()),
    {
      type: 'object',
      additionalProperties: { type: 'number' },
      description: 'Each key: {"type":"string","enum":["eu","us"]}',
    },
  ],
  ['leaves data alone', z.unknown().default({ type: 'object', $ref: '#' }), { default: { type: 'object', $ref: '#' } }],
])('%s', (_, field, expected) => {
  expect(toInputSchema({ payload: z.object({ field }) })).toHaveProperty(
    'properties.payload.properties.field',
    expected,
  );
});

const REJECTED_BY_OPENAI = /(?:"pattern":|"patternProperties":\{)"[^"]*\(\?[=!<]|"propertyNames"/;
const ajv = new Ajv2020({ strict: false, validateFormats: false });

it.each([
  ['an email address', z.email(), 'ana@example.org'],
  ['a duration', z.iso.duration(), 'P1D'],
  ['nested tuples', z.array(z.tuple([z.tuple([z.number(), z.number()]), z.hostname()])), [[[1, 2], 'example.org']]],
  ['a tuple with a rest', z.tuple([z.string()], z.number()), ['sum', 1, 2]],
  ['an empty tuple', z.tuple([]), []],
  ['keys with a pattern', z.looseRecord(z.string().regex(/^(?!_)/), z.number()), { eu: 1 }],
])('offers a portable schema for %s, which accepts valid input', (_, field, value) => {
  const schema = toInputSchema({ payload: z.object({ field }) });

  expect(schema).toHaveProperty('properties.payload.properties.field');
  expect(JSON.stringify(schema)).not.toMatch(REJECTED_BY_OPENAI);
  expect(ajv.validate(schema, { target: {}, payload: { field: value } })).toBe(true);
});

it.each(BuiltInKind.options)('offers a portable schema for %s', (kind) => {
  const { schema } = describeKindForModel(kind);

  expect(JSON.stringify(schema)).not.toMatch(REJECTED_BY_OPENAI);
  expect(ajv.validateSchema(schema)).toBe(true);
});

it.each(['$defs', 'definitions'])('leaves out the %s that a tool never refers to', (section) => {
  const to = (name: string) => ({ $ref: `#/${section}/${name}` });
  const definitions = {
    page: { type: 'object', properties: { parent: to('page'), title: to('rich~1text/properties/plain') } },
    'rich/text': { type: 'object', properties: { plain: { type: 'string' } } },
    comment: { type: 'object', properties: { author: to('user') } },
    user: { type: 'string' },
  };
  const offer = (properties: object) =>
    createToolSchemas(readToolArguments({ type: 'object', properties, [section]: definitions } as never), []);
  const { payload } = offer({ page: to('page') });

  expect(Object.keys(toArgumentsSchema(payload)[section] ?? {})).toEqual(['page', 'rich/text']);
  expect(JSON.stringify(toInputSchema({ payload }))).not.toMatch(/comment|user/);
  expect(new Ajv2020({ strict: false }).validate(toArgumentsSchema(payload), { page: { title: 1 } })).toBe(false);
  expect(toArgumentsSchema(offer({ id: { type: 'string' } }).payload)).not.toHaveProperty([section]);
});
