import { afterAll, beforeAll, expect, it } from 'vitest';
import { proveDecision } from '../../../src/client.ts';
import type { JsonObject } from '../../../src/contract/json.ts';
import { combineTerms } from '../../../src/judge/terms.ts';
import { auditDatabase } from '../../../src/server/record/audit.ts';
import { openSharedStore } from '../../support/databases.ts';
import { openOn } from '../../support/requests.ts';
import { tokenFor } from '../../support/tokens.ts';

const fields = { stage: 'open', seats: 9_007_199_254_740_991, note: 'a\r\nb\nc' };
const won = { fields: { ...fields, stage: 'won' } };
const WIN = { 'fields.stage': 'won' };

let shared: Awaited<ReturnType<typeof openSharedStore>>;
let token: string;
beforeAll(async () => {
  shared = await openSharedStore();
  token = await tokenFor(shared.store, 'ana');
});
afterAll(() => shared.close());

async function approve(payload: JsonObject, editable: string[], edits: JsonObject) {
  const action = { kind: 'update_account', target: {}, payload };
  const request = await openOn(shared.store, { action, editable }, { trustNamespace: false });
  const { digest } = await request.item();
  const answer = await request.decide(proveDecision(token, request.requestId, { verdict: 'approve', digest, edits }));
  return { answer, item: await request.item() };
}

it.each<[string, JsonObject, string[], JsonObject, JsonObject]>([
  ['an editable path', { fields }, ['fields.stage'], WIN, won],
  ['a part of an editable record', { fields }, ['fields'], WIN, won],
  ['nothing if the value is the same', won, ['fields.stage'], WIN, won],
  ['a field that was left out', { fields: {} }, ['fields.stage'], WIN, { fields: { stage: 'won' } }],
  ['two fields', { a: { b: 1, c: 1 } }, ['a'], { 'a.b': 2, 'a.c': '2' }, { a: { b: 2, c: '2' } }],
  ['an item of a list', { a: [{ b: 1 }, { b: 1 }] }, ['a'], { 'a.1.b': 2 }, { a: [{ b: 1 }, { b: 2 }] }],
  ['an argument with a dot in its name', { 'token.js': 1 }, ['token.js'], { 'token.js': 2 }, { 'token.js': 2 }],
  ['a field with a dot in its name', { a: { 'b.c': 1 } }, ['a'], { 'a.b.c': 2 }, { a: { 'b.c': 2 } }],
])('changes %s, and the ledger verifies', async (_name, payload, editable, edits, expected) => {
  const { item } = await approve(payload, editable, edits);

  expect(item.status).toBe('approved');
  expect(item.action.payload).toEqual(expected);
  const { length: valid } = await shared.store.ledger.listEntries({ type: 'approval.decision' });
  expect(await auditDatabase(shared.store)).toMatchObject({ ok: true, signatures: { valid } });
});

it.each<[string, JsonObject, string[], JsonObject, string]>([
  ['a neighbour of the path', { fields }, ['fields.stage'], { 'fields.seats': 1 }, 'cannot be edited'],
  ['the record around the path', { fields }, ['fields.stage'], won, 'cannot be edited'],
  ['an argument that only looks like a part', { 'fields.stage': '' }, ['fields'], WIN, 'cannot be edited'],
  ['an ambiguous path', { fields, 'fields.stage': '' }, ['fields.stage'], WIN, 'is ambiguous'],
  ['a path that could also be a new field', { fields: {}, 'fields.stage': '' }, ['fields.stage'], WIN, 'is ambiguous'],
  ['a misspelt path', { fields }, ['fields'], { 'fields.stgae': 'won' }, "doesn't exist"],
  ['a path into text', { fields: '{}' }, ['fields'], WIN, "doesn't exist"],
  ['a path beyond the end of a list', { to: ['a'] }, ['to'], { 'to.1': 'b' }, "doesn't exist"],
  ['a field together with its record', { fields }, ['fields'], { 'fields.seats': 1, ...won }, 'overlap'],
  ['a record together with its field', { fields }, ['fields'], { ...won, 'fields.seats': 1 }, 'overlap'],
])('refuses %s', async (_name, payload, editable, edits, cause) => {
  const { answer, item } = await approve(payload, editable, edits);

  expect(answer).toMatchObject({ outcome: 'Invalid', message: expect.stringContaining(cause) });
  expect(item).toMatchObject({ status: 'pending', action: { payload } });
});

it('keeps a credential that is edited by path out of the ledger', async () => {
  const { item } = await approve({ credentials: { pin: 'old' } }, ['credentials'], { 'credentials.pin': 'sesame' });

  expect(item.status).toBe('approved');
  expect(JSON.stringify(await shared.store.ledger.listEntries())).not.toContain('sesame');
  expect(await auditDatabase(shared.store)).toMatchObject({ ok: true });
});

it('keeps the narrower path of two rules, in either order', () => {
  const rules = [{ editable: ['fields', 'to'] }, { editable: ['fields.stage', 'topic'] }];

  for (const each of [rules, rules.toReversed()]) expect(combineTerms(each).editable).toEqual(['fields.stage']);
});
