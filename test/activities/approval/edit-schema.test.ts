import { expect, it } from 'vitest';
import { loadSchemaCheck } from '../../../src/activities/approval/edit-schema.ts';
import type { JsonObject } from '../../../src/contract/json.ts';

const SCHEMA = {
  type: 'object',
  properties: { to: { type: 'string' }, amount: { type: 'integer', maximum: 100 }, bank: { type: 'string' } },
  dependentRequired: { bank: ['to'] },
};

it.each<[string, JsonObject, JsonObject, string]>([
  ['accepts a valid value', { amount: 90 }, { amount: 9 }, 'accepted'],
  ['refuses another type', { amount: 90 }, { amount: '9' }, 'amount: must be integer'],
  ["refuses a value that's as invalid as the agent's", { amount: 900 }, { amount: 200 }, 'amount: must be <= 100'],
  ["refuses a field that the tool doesn't have", {}, { fee: 1 }, 'fee: unknown field'],
  ["accepts a field that the agent has passed and the schema doesn't forbid", { fee: 2 }, { fee: 1 }, 'accepted'],
  ['refuses a change that makes another field necessary', {}, { bank: 'N26' }, 'must have property to'],
  ["leaves the agent's own mistakes to the server", { to: 7, fee: 1, amount: 90 }, { amount: 9 }, 'accepted'],
])("the check of an edit against a tool's schema %s", async (_, given, edits, expected) => {
  const check = await loadSchemaCheck(SCHEMA);

  expect(check?.(given, { ...given, ...edits }) ?? 'accepted').toContain(expected);
});

it('only lets an approver accept the arguments as they are if the schema is invalid', async () => {
  const check = await loadSchemaCheck({ properties: { amount: { $ref: '#/missing' } } });

  expect(check?.({ amount: 9 }, { amount: 9 })).toBeUndefined();
  expect(check?.({ amount: 9 }, { amount: 1 })).toContain("can't be checked");
});
