import { runInNewContext } from 'node:vm';
import { expect, test } from 'vitest';
import { Action } from '../../src/contract/action.ts';
import { summarizeIssues } from '../../src/contract/issues.ts';
import { JsonObject } from '../../src/contract/json.ts';

test('data from another realm is accepted, as some test runners pass it', () => {
  expect(JsonObject.safeParse(runInNewContext('({ a: [{ b: 1 }] })')).success).toBe(true);
  expect(JsonObject.safeParse(runInNewContext('({ a: new Map() })')).success).toBe(false);
});

const cycle: { [name: string]: unknown } = { a: 1 };
cycle['again'] = { cycle };
const deep: unknown = JSON.parse(`${'['.repeat(150)}${']'.repeat(150)}`);

test.each([
  [{ note: undefined }, 'payload.note: undefined is not JSON data; leave out the field'],
  [{ list: [1, undefined] }, 'payload.list[1]: undefined is not JSON data; write null, or leave out the entry'],
  // oxlint-disable-next-line no-sparse-arrays
  [{ list: [1, , 3] }, 'payload.list[1]: undefined is not JSON data; write null, or leave out the entry'],
  [{ a: { b: () => 1 } }, 'payload.a.b: a function is not JSON data; leave out the function'],
  [{ share: Number.NaN }, 'payload.share: NaN is not JSON data; write null or a string'],
  [{ share: -Infinity }, 'payload.share: -Infinity is not JSON data; write null or a string'],
  [{ on: new Date(0) }, 'payload.on: an instance of Date is not JSON data; write the date as text, with toISOString()'],
  [{ id: 10n }, 'payload.id: a BigInt is not JSON data; write the number as text'],
  [{ id: Symbol('x') }, 'payload.id: a symbol is not JSON data; write the symbol as text'],
  [
    { all: new Map() },
    'payload.all: an instance of Map is not JSON data; write the map as an object, with Object.fromEntries()',
  ],
  [{ all: new Set() }, 'payload.all: an instance of Set is not JSON data; write the set as a list, with [...set]'],
  [
    { file: Buffer.from('x') },
    'payload.file: an instance of Buffer is not JSON data; write the bytes as text, such as base64',
  ],
  [{ page: new URL('https://example.org') }, 'payload.page: an instance of URL is not JSON data; write a plain object'],
  [{ text: 'a\uD800' }, 'payload.text: the text contains half a character (a lone surrogate); correct the text'],
  [cycle, 'payload.again.cycle: the value contains itself; leave out the inner reference'],
  [
    { deep },
    'payload.deep[0][0]: the data is nested deeper than 100 levels; flatten the data, or pass the data as an artifact',
  ],
  ['text', 'payload: must be an object of JSON data, given "text"'],
  [undefined, 'payload: is missing; must be an object of JSON data'],
])('names the invalid part and how to correct it: %#', (payload, fault) => {
  const action = { kind: 'webhook', target: {}, payload };

  const { error } = Action.safeParse(action);

  expect(error && summarizeIssues(error, action)).toBe(fault);
});
