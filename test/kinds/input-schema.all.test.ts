import { expect, it } from 'vitest';
import { z } from 'zod';
import { toInputSchema } from '../../src/kinds/input-schema.ts';

it.each([
  ['says that a free-form field takes any value', z.unknown(), { description: 'Any JSON value' }],
  ['keeps a portable pattern', z.string().regex(/^\w+$/), { type: 'string', pattern: '^\\w+$' }],
  ['drops a pattern with Unicode properties', z.string().regex(/^\p{L}+$/u), { type: 'string' }],
  [
    'marks an object without fields as open',
    z.unknown().meta({ type: 'object' }),
    { type: 'object', additionalProperties: {} },
  ],
  ['leaves data alone', z.unknown().default({ type: 'object', $ref: '#' }), { default: { type: 'object', $ref: '#' } }],
])('%s', (_, field, expected) => {
  expect(toInputSchema({ payload: z.object({ field }) })).toHaveProperty(
    'properties.payload.properties.field',
    expected,
  );
});
