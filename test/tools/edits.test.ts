import { expect, it } from 'vitest';
import { z } from 'zod';
import { checkEdits } from '../../packages/tools/edits.ts';

const check = (schema: unknown, input: unknown, edits: Record<string, unknown>) =>
  checkEdits({ tool: 'refund', schema, input }, edits);

it('refuses an edit that makes another argument invalid', async () => {
  const schema = z
    .object({ amount: z.number(), limit: z.number() })
    .refine(({ amount, limit }) => amount <= limit, { path: ['limit'], message: 'is exceeded' });

  expect(await check(schema, { amount: 450, limit: 500 }, { amount: 4000 })).toContain('is exceeded');
  expect(await check(schema, { amount: 450, limit: 500 }, { amount: 400 })).toBeUndefined();
});

it('accepts an edit although the schema would refuse another argument that it has transformed', async () => {
  const schema = z.object({ amount: z.number(), tags: z.string().transform((text) => text.split(',')) });

  expect(await check(schema, { amount: 450, tags: ['a', 'b'] }, { amount: 400 })).toBeUndefined();
});

it('refuses an invalid edit of an input that is no object', async () => {
  expect(await check(z.string().max(3), 'A-1', { input: 'A-1000' })).toContain('are invalid');
  expect(await check(z.string().max(3), 'A-1', { input: 'A-2' })).toBeUndefined();
});

it('refuses an edit if the schema throws', async () => {
  const schema = { '~standard': { validate: () => Promise.reject(new Error('the limit is unknown')) } };

  expect(await check(schema, { amount: 450 }, { amount: 400 })).toContain('the limit is unknown');
});

it.each([
  [{ type: 'number', maximum: 500 }, 400, 4000],
  [{ type: 'number', exclusiveMinimum: 0 }, 1, 0],
  [{ type: 'string', enum: ['EUR', 'USD'] }, 'USD', 'CHF'],
  [{ type: 'string', pattern: '^A-' }, 'A-2', 'B-2'],
])('checks an edit against %j in a plain JSON schema', async (property, valid, invalid) => {
  const schema = { type: 'object', properties: { value: property } };

  expect(await check(schema, { value: valid }, { value: valid })).toBeUndefined();
  expect(await check(schema, { value: valid }, { value: invalid })).toContain('are invalid');
});
