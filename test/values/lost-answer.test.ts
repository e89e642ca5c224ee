import { expect, it } from 'vitest';
import { reportsLostAnswer } from '../../src/values/lost-answer.ts';

it.each([
  'EOF',
  'Post "https://bank.example/pay": context canceled',
  'TypeError: terminated',
  'This operation was aborted',
  'rpc error: code = Unavailable desc = transport is closing',
  'An existing connection was forcibly closed by the remote host',
  'Unexpected end of file from server',
  '500 Server Error: Internal Server Error for url: https://bank.example/pay',
])('the other system may still have acted after %j', (error) => {
  expect(reportsLostAnswer(error)).toBe(true);
});

it.each(['The employee was terminated', 'EOF while parsing a value', 'The limit is 500'])(
  '%j is an answer',
  (error) => {
    expect(reportsLostAnswer(error)).toBe(false);
  },
);
