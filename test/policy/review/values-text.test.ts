import { expect, it } from 'vitest';
import { valuesText } from '../../../src/policy/review/values-text.ts';

it('prints data as names and values, and quotes texts that look like other data', () => {
  const data = {
    to: 'ana',
    count: 2,
    code: '2',
    flag: 'true',
    body: 'one\nto: ben',
    tags: ['a', { b: [] }],
    'a: b': '',
  };

  expect(valuesText(data).split('\n')).toEqual([
    'to: ana',
    'count: 2',
    'code: "2"',
    'flag: "true"',
    'body:',
    '  | one',
    '  | to: ben',
    'tags:',
    '  - a',
    '  - b: []',
    '"a: b": ""',
  ]);
});
