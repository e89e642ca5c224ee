import { expect, it } from 'vitest';
import type { JsonObject } from '../../../src/contract/json.ts';
import { hasSameSubject } from '../../../src/policy/run/same-subject.ts';
import { REDACTED } from '../../../src/values/secrets.ts';

const RELEASE = { owner: 'ana', repo: 'shop', tag_name: 'v1.4', title: '1.4', body: 'Fixes #1 and #2' };
const PAYMENT = { vendor: 'acme', invoice: 'A-17', amount: 900 };
const TRANSFER = { account_id: 'acme', amount: 900, memo: 'Invoice 17' };

it.each<[string, JsonObject, JsonObject, boolean]>([
  ['a release with other notes', RELEASE, { body: 'A faster checkout' }, true],
  ['another release', RELEASE, { tag_name: 'v1.5' }, false],
  ['a file with other content', { path: 'a.md', content: 'one', sha: '1' }, { content: 'two', sha: '2' }, true],
  ['a comment on the same issue', { repo: 'shop', index: 3, body: 'In 1.4' }, { body: 'In 1.5' }, true],
  ['a comment on another issue', { repo: 'shop', index: 3, body: 'Fixed' }, { index: 4 }, false],
  ['a nested text', { page: { id: 7, description: 'Old' } }, { page: { id: 7, description: 'New' } }, true],
  ['a longer message', { repo: 'shop', message: 'Raise prices' }, { message: 'PRICE-7 Raise prices' }, true],
  ['another message to a channel', { channel_id: 'C1', text: 'Anna has left' }, { text: 'Bert has left' }, false],
  ['another task on a list', { list_id: 'L1', content: 'Call Anna' }, { content: 'Call Bert' }, false],
  ['another job for a queue', { queue_name: 'jobs', body: 'Ship order 17' }, { body: 'Ship order 18' }, false],
  ['another note on a customer', { customerId: 'c1', note: 'Has moved' }, { note: 'Pays late' }, false],
  ['a page with another text', { page_id: 7, content: 'Old' }, { content: 'New' }, true],
  ['a release that only has a tag', { tag_name: 'v1.4', body: 'Old' }, { body: 'New' }, true],
  ['another statement', { database: 'shop', sql: 'DELETE FROM a' }, { sql: 'DELETE FROM b' }, false],
  ['a text without a subject', { text: 'Hello' }, { text: 'Hello again' }, false],
  ['another amount', PAYMENT, { amount: 850 }, true],
  ['a payment of another invoice', PAYMENT, { invoice: 'A-18' }, false],
  ['a payment whose memo names another invoice', TRANSFER, { memo: 'Invoice 18' }, false],
  ['a subject that was redacted', { key: REDACTED, value: 'one' }, { value: 'two' }, false],
])('whether %s stands in for a step', (_, payload, changes, standsIn) => {
  const first = { kind: 'tool', target: {}, payload };

  expect(hasSameSubject(first, { ...first, payload: { ...payload, ...changes } })).toBe(standsIn);
});
